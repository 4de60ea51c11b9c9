package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * What an application can do about an event. It must have no other outputs.
 *
 * <p>A turn works only in its callback and on that thread, and throws {@code IllegalStateException} elsewhere. A
 * message that is longer than {@link #maxLength} comes back to {@link Application#onRefused}.
 */
public final class Turn {
    private static final int SOURCE_MAX = 0xffff;

    private final Loan loan;

    Turn(Loan loan) {
        this.loan = loan;
    }

    /** Sends to the writer of the event. It does nothing for a timer or a refusal. */
    public void reply(ByteBuffer data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.turnReply(handle, loan.out.address, length);
    }

    /** Does the same for an array. */
    public void reply(byte[] data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.turnReply(handle, loan.out.address, length);
    }

    /** Does the same for text. */
    public void reply(String text) {
        reply(text.getBytes(UTF_8));
    }

    /** Sends to one gateway or application, whose id is a {@link Message#source}. */
    public void send(int to, ByteBuffer data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.turnSend(handle, checked(to), loan.out.address, length);
    }

    /** Does the same for an array. */
    public void send(int to, byte[] data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.turnSend(handle, checked(to), loan.out.address, length);
    }

    /** Does the same for text. */
    public void send(int to, String text) {
        send(to, text.getBytes(UTF_8));
    }

    /** Sends to everybody. */
    public void publish(ByteBuffer data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.turnPublish(handle, loan.out.address, length);
    }

    /** Does the same for an array. */
    public void publish(byte[] data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.turnPublish(handle, loan.out.address, length);
    }

    /** Does the same for text. */
    public void publish(String text) {
        publish(text.getBytes(UTF_8));
    }

    /** Calls {@link Application#onTimer} when the order's time reaches {@code atNanos}. A second call moves the timer. */
    public void schedule(long timer, long atNanos) {
        Native.turnSchedule(loan.handle(this), timer, atNanos);
    }

    /** Cancels the timer if it is set. */
    public void cancel(long timer) {
        Native.turnCancel(loan.handle(this), timer);
    }

    /** Returns the event's time in nanoseconds since 1970. It is the same on all replicas. */
    public long timeNanos() {
        return Native.turnTime(loan.handle(this));
    }

    /** Returns the length in bytes of the longest message that the log accepts. */
    public int maxLength() {
        return Native.turnMaxLength(loan.handle(this));
    }

    /** Returns the version whose rules apply to this event. See {@link Application#oldestVersion}. */
    public int version() {
        return Native.turnVersion(loan.handle(this));
    }

    private static int checked(int to) {
        if (to < 0 || to > SOURCE_MAX) {
            throw new IllegalArgumentException(to + " is no id of a source: give one from 0 to " + SOURCE_MAX);
        }
        return to;
    }
}
