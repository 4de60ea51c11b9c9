package fulmar;

import java.util.concurrent.TimeoutException;

/** A request has got no answer in time. It is not withdrawn, so ask the application before you repeat it. */
public final class NoAnswerException extends TimeoutException {
    private static final long serialVersionUID = 1;

    private final long index;

    NoAnswerException(String message, long index) {
        super(message);
        this.index = index;
    }

    /** Returns the request's index in the order. If it is 0, the request may still enter the order. */
    public long index() {
        return index;
    }
}
