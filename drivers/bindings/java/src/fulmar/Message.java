package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A message of the order, or the end of one that a gateway has sent.
 *
 * <p>The object and its buffer are used again, so that nothing is allocated. After its callback its methods throw
 * {@code IllegalStateException}. Keep a {@link #copy} instead.
 */
public final class Message {
    /** Each message that a gateway has taken ends with exactly one of ANSWERED, SEQUENCED, REFUSED and TIMED_OUT. */
    public enum Kind {
        /** An ordinary message, which ends nothing. */
        MESSAGE,
        /** The data is the answer to a request. */
        ANSWERED,
        /** What {@link Gateway#send} took is in the order, at {@link Message#index}. */
        SEQUENCED,
        /** It has no effect and never will, so it is safe to repeat. The text says why. */
        REFUSED,
        /**
         * No answer has come, and the text says why. If {@link Message#cause} is 0, it may still take effect.
         * Otherwise it is in the order, at that index. Do not repeat it blindly.
         */
        TIMED_OUT,
        /** The order has this message of an earlier gateway of this name, or of a send that has timed out. */
        OWN
    }

    static final int BOOKMARK_WORDS = 5;
    private static final Kind[] KINDS = Kind.values();

    final long[] bookmark = new long[BOOKMARK_WORDS];
    boolean hasBookmark;
    boolean isValid;

    /** The next in its ring, or null if it may be kept. */
    private Message next;
    private ByteBuffer data;
    private int length;
    private long index;
    private long timeNanos;
    private long cause;
    private long sequence;
    private long number;
    private long reservedValue;
    private int source;
    private int to;
    private Kind kind;

    Message() {}

    /** Returns one of a ring of messages. They take turns, so that a kept one throws in the following callbacks too. */
    static Message ring() {
        Message first = new Message();
        Message last = first;
        for (int i = 1; i < Loan.RING; i++) {
            last.next = new Message();
            last = last.next;
        }
        last.next = first;
        return first;
    }

    /** Has the next of the ring become the record at this offset, and returns that one. */
    Message readNext(Records records, int at) {
        isValid = false;
        next.data = data;
        return next.read(records, at);
    }

    /** Becomes the record at this offset. */
    Message read(Records records, int at) {
        ByteBuffer bytes = records.bytes;
        length = bytes.getInt(at + Records.LENGTH);
        if (data == null || length > data.capacity()) {
            data = next != null ? ByteBuffer.allocateDirect(Memory.roomFor(length + 64L)) : ByteBuffer.allocate(length);
        }
        data.clear().limit(length).order(ByteOrder.BIG_ENDIAN).put(0, bytes, at + Records.DATA, length);
        index = bytes.getLong(at + Records.INDEX);
        timeNanos = bytes.getLong(at + Records.TIME);
        cause = bytes.getLong(at + Records.CAUSE);
        sequence = bytes.getLong(at + Records.SEQUENCE);
        number = bytes.getLong(at + Records.NUMBER);
        reservedValue = bytes.getLong(at + Records.RESERVED_VALUE);
        source = bytes.getInt(at + Records.SOURCE);
        to = bytes.getInt(at + Records.TO);
        kind = KINDS[records.kindAt(at)];
        hasBookmark = bytes.getShort(at + Records.HAS_BOOKMARK) != 0;
        for (int i = 0; hasBookmark && i < BOOKMARK_WORDS; i++) {
            bookmark[i] = bytes.getLong(at + Records.BOOKMARK + i * Long.BYTES);
        }
        isValid = true;
        return this;
    }

    private Message valid() {
        if (!isValid) {
            throw new IllegalStateException("this message's callback has returned: keep message.copy() instead");
        }
        return this;
    }

    /** Returns the bytes, from index 0 to the limit. Each message's buffer starts at position 0, and big-endian. */
    public ByteBuffer data() {
        return valid().data;
    }

    /** Returns the number of bytes. */
    public int length() {
        return valid().length;
    }

    /** Returns a new array with all the bytes, wherever the position of {@link #data} is. */
    public byte[] bytes() {
        byte[] bytes = new byte[length()];
        data.duplicate().clear().get(bytes);
        return bytes;
    }

    /** Returns all the bytes as UTF-8 text. Malformed ones become U+FFFD. */
    public String text() {
        return new String(bytes(), UTF_8);
    }

    /** Returns the place in the order: 1, 2, 3 and so on. Every tool identifies the message by it. */
    public long index() {
        return valid().index;
    }

    /** Returns the order's time in nanoseconds since 1970. */
    public long timeNanos() {
        return valid().timeNanos;
    }

    /** Returns the index of the message that this one answers, or 0. */
    public long cause() {
        return valid().cause;
    }

    /** Returns the writer's own number for the message. */
    public long sequence() {
        return valid().sequence;
    }

    /** Returns what a stream's publisher has offered with the message. Of a raw channel, it is the sender's address. */
    public long reservedValue() {
        return valid().reservedValue;
    }

    /** Returns the writer's id, which {@link Turn#send} takes. */
    public int source() {
        return valid().source;
    }

    /** Returns the recipient's id, or 0 for everybody. */
    public int to() {
        return valid().to;
    }

    /** Returns what a gateway's message means. */
    public Kind kind() {
        return valid().kind;
    }

    /** Returns what a gateway's {@code request} or {@code send} has returned for the message that this ends, or 0. */
    public long number() {
        return valid().number;
    }

    /**
     * Returns the gateway's place after this message, for {@link Gateway.Builder#bookmark}. Store it with the
     * message's effects.
     *
     * @throws IllegalStateException unless the message comes from {@link Gateway#poll}
     */
    public String bookmark() {
        if (!valid().hasBookmark) {
            throw new IllegalStateException("only a message from Gateway.poll() has a bookmark: use Gateway.bookmark()");
        }
        return Native.text(Native.bookmarkText(bookmark));
    }

    /** Returns a message with its own buffer, which stays valid. */
    public Message copy() {
        Message copy = new Message();
        copy.data = ByteBuffer.wrap(bytes());
        copy.length = length;
        copy.index = index;
        copy.timeNanos = timeNanos;
        copy.cause = cause;
        copy.sequence = sequence;
        copy.reservedValue = reservedValue;
        copy.number = number;
        copy.source = source;
        copy.to = to;
        copy.kind = kind;
        copy.hasBookmark = hasBookmark;
        System.arraycopy(bookmark, 0, copy.bookmark, 0, BOOKMARK_WORDS);
        copy.isValid = true;
        return copy;
    }

    @Override
    public String toString() {
        return isValid ? kind + " " + index + " from " + source + ": " + text() : "a message whose callback has returned";
    }
}
