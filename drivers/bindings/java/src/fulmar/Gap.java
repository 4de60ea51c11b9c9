package fulmar;

/**
 * Messages of a publisher are or may be missing.
 *
 * @param cause {@code PURGED}, {@code NOT_RECORDED}, {@code BROKEN_OFF}, {@code DAMAGED}, {@code OVERRUN} or
 *     {@code OUTAGE}; later releases may add others
 * @param source the publisher's session id, or 0 if it is not known
 * @param position where the gap begins in that publisher's stream
 * @param length in bytes of the stream, or for {@code OVERRUN} in datagrams; 0 if it is not known
 * @param text one line for a log
 */
public record Gap(String cause, int source, long position, long length, String text) {
    /**
     * Counts what an overrun of a raw subscription has lost.
     *
     * @return the number of datagrams, or 0 for any other cause
     */
    public long datagrams() {
        return cause.equals("OVERRUN") ? length : 0;
    }
}
