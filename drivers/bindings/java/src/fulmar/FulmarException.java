package fulmar;

/** Something has failed for which Java has no exception of its own. Most often a gateway has ended, or cannot open. */
public class FulmarException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String reason;

    FulmarException(String message, String reason) {
        super(message);
        this.reason = reason;
    }

    /**
     * Returns why a gateway has ended or cannot open, such as {@code FENCED}, {@code HALTED} or {@code TIMED_OUT}. It
     * is {@code NONE} for other failures. Later releases may add reasons.
     */
    public String reason() {
        return reason;
    }
}
