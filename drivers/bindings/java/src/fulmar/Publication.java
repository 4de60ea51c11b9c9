package fulmar;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** Writes to a stream. It serves the thread of its {@link Transport}. */
public sealed class Publication implements AutoCloseable permits TopicWriter {
    private static final int MESSAGES_AT_ONCE = 256;
    private static final int BYTES_AT_ONCE = 32 * 1024;
    private static final int ENTRY = 16; // the length of a fulmar_bytes

    final Transport transport;
    final long handle;
    private final Memory memory = new Memory();
    private int written;

    Publication(Transport transport, long handle) {
        this.transport = transport;
        this.handle = handle;
    }

    /**
     * Writes the remaining bytes as one message, and leaves the buffer as it is. It never waits.
     *
     * @return the stream's position after the message, or -1 while the stream has no subscriber or no room
     */
    public final long offer(ByteBuffer message) {
        return offer(message, 0);
    }

    /** Does the same with a reserved value. A raw publication without an endpoint sends to the address in it. */
    public final long offer(ByteBuffer message, long reservedValue) {
        int length = memory.fill(message);
        return Native.publicationOffer(handle, memory.address, length, reservedValue);
    }

    /**
     * Writes a message, and waits while the stream has no subscriber or no room. No handler is called meanwhile.
     *
     * @return the stream's position after the message
     * @throws TimeoutException if the message was not written
     */
    public final long send(ByteBuffer message, Duration timeout) throws InterruptedException, TimeoutException {
        int length = memory.fill(message);
        long position = offer(length);
        return position >= 0 ? position : transport.await(() -> offer(length), timeout, "the message was not written");
    }

    /** Does the same for all the bytes, and waits for up to ten seconds. */
    public final long send(byte[] message) throws InterruptedException, TimeoutException {
        return send(ByteBuffer.wrap(message), Transport.TIMEOUT);
    }

    /**
     * Writes the first buffers as {@link #offer} does, but costs less. It never waits, and throws only for the first buffer.
     *
     * @return how many were written; offer the others again
     */
    public final int offerMany(List<ByteBuffer> messages) {
        return (int) Math.max(0, offerFilled(fill(messages)));
    }

    /**
     * Writes each buffer as {@link #send} does, but costs less. The timeout bounds each pause. After any exception,
     * {@link #written} says how many were written.
     */
    public final void sendMany(List<ByteBuffer> messages, Duration timeout) throws InterruptedException, TimeoutException {
        written = 0;
        for (List<ByteBuffer> all = List.copyOf(messages); written < all.size(); ) {
            int count = fill(all.subList(written, all.size()));
            written += (int) transport.await(() -> offerFilled(count), timeout, "the next message was not written");
        }
    }

    /** Returns how many messages the last {@link #sendMany} has written. */
    public final int written() {
        return written;
    }

    private long offerFilled(int count) {
        return Native.publicationOfferMany(handle, memory.address, count);
    }

    /** Copies some messages, behind an array that describes them. Returns how many. */
    private int fill(List<ByteBuffer> messages) {
        int count = 0;
        long length = 0;
        for (; count < Math.min(messages.size(), MESSAGES_AT_ONCE) && length < BYTES_AT_ONCE; count++) {
            length += messages.get(count).remaining();
        }
        memory.reserve(count * ENTRY + length, 0);
        for (int i = 0, at = count * ENTRY; i < count; i++) {
            ByteBuffer message = messages.get(i);
            memory.bytes.putLong(i * ENTRY, memory.address + at).putLong(i * ENTRY + 8, message.remaining());
            memory.bytes.put(at, message, message.position(), message.remaining());
            at += message.remaining();
        }
        return count;
    }

    private long offer(int length) {
        return Native.publicationOffer(handle, memory.address, length, 0);
    }

    @Override
    public final void close() {
        transport.forget(this);
        Native.publicationClose(handle);
    }
}
