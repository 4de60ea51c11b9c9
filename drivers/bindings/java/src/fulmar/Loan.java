package fulmar;

/** A native turn or writer that is lent to one object, on one thread, for one callback. */
final class Loan {
    /** So many turns or messages are used in rotation. One that was kept is valid again only after so many events. */
    static final int RING = 61;

    final Memory out = new Memory();
    private final Thread thread = Thread.currentThread();
    private Object borrower;
    private long handle;

    <T> T begin(T to, long lent) {
        borrower = to;
        handle = lent;
        return to;
    }

    void end() {
        borrower = null;
    }

    long handle(Object user) {
        if (Thread.currentThread() != thread || user != borrower) {
            throw new IllegalStateException(
                    "a turn or a snapshot writer works only in its callback and on that thread: do not keep it");
        }
        return handle;
    }
}
