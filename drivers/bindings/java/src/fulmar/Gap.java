package fulmar;

/**
 * Messages of a publisher are or may be missing.
 *
 * @param cause {@code PURGED}, {@code NOT_RECORDED}, {@code BROKEN_OFF}, {@code DAMAGED}, {@code OVERRUN}, {@code MISSED} or
 *     {@code OUTAGE}; later releases may add others
 * @param source the publisher's session id, or 0 if it is not known
 * @param position where the gap begins in that publisher's stream
 * @param length in bytes of the stream, or for {@code OVERRUN} and {@code MISSED} in datagrams; 0 if it is not known
 * @param text one line for a log
 */
public record Gap(String cause, int source, long position, long length, String text) {
    /**
     * Counts what a raw subscription has lost. For {@code MISSED} it is an upper bound.
     *
     * @return the number of datagrams, or 0 for any other cause
     */
    public long datagrams() {
        return cause.equals("OVERRUN") || cause.equals("MISSED") ? length : 0;
    }
}
