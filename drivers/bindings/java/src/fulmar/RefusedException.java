package fulmar;

/** A message is not in the order and never will be, so it is safe to repeat. */
public final class RefusedException extends FulmarException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
        super(message, "NONE");
    }
}
