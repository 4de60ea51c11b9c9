package fulmar;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeoutException;

/** Writes to a stream. It serves the thread of its {@link Transport}. */
public sealed class Publication implements AutoCloseable permits TopicWriter {
    final Transport transport;
    final long handle;
    private final Memory memory = new Memory();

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

    private long offer(int length) {
        return Native.publicationOffer(handle, memory.address, length, 0);
    }

    @Override
    public final void close() {
        transport.forget(this);
        Native.publicationClose(handle);
    }
}
