package fulmar;

import java.time.Duration;
import java.util.concurrent.TimeoutException;

/**
 * Writes to a topic, and only while its archive records it. Its close waits until all is durable, and throws a
 * {@link FulmarException} after 5 s without progress.
 */
public final class TopicWriter extends Publication {
    TopicWriter(Transport transport, long handle) {
        super(transport, handle);
    }

    /**
     * Waits until all that was written is durable, and returns that position.
     *
     * @throws TimeoutException with a text that says how far it is
     * @throws FulmarException if some messages were not recorded
     */
    public long flush(Duration timeout) throws InterruptedException, TimeoutException {
        return transport.await(() -> Native.topicFlush(handle), timeout, "not all was recorded");
    }

    /** Does the same for up to ten seconds. */
    public long flush() throws InterruptedException, TimeoutException {
        return flush(Transport.TIMEOUT);
    }
}
