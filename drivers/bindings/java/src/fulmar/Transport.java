package fulmar;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Streams and topics, without a sequencer. One thread at a time uses a transport and all that it has opened.
 *
 * <pre>{@code
 * try (Transport transport = Transport.open()) {
 *     transport.readTopic("quotes", "beginning", message -> System.out.println(message.text()));
 *     while (true) {
 *         transport.poll(Duration.ofSeconds(1));
 *     }
 * }
 * }</pre>
 *
 * <p>Options are texts of the form {@code name=value}. An unknown name is an {@code IllegalArgumentException}.
 */
public final class Transport implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final long client;
    private final List<Publication> publications = new CopyOnWriteArrayList<>();
    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();
    private boolean isPolling;

    private Transport(long client) {
        this.client = client;
    }

    /**
     * Opens a transport on the media driver that runs, or else on one of the process's own.
     *
     * @param options {@code dir} for a driver's directory, and {@code connect-timeout} such as {@code 30s}
     */
    public static Transport open(String... options) {
        Libraries.load();
        return new Transport(Native.clientOpen(words(options, "events=true")));
    }

    /** Opens a stream for writing, such as {@code "aeron:udp?endpoint=localhost:20121"} with the stream id 1001. */
    public Publication publish(String channel, int streamId) {
        return keep(publications, new Publication(this, Native.publicationOpen(client, Native.word(channel), streamId)));
    }

    /** From now on {@link #poll} gives each message of the stream to the handler. */
    public Subscription subscribe(String channel, int streamId, Consumer<Message> handler) {
        Objects.requireNonNull(handler, "the handler");
        return keep(subscriptions, new Subscription(this, Native.subscriptionOpen(client, Native.word(channel), streamId), handler));
    }

    /**
     * Opens a topic for writing, and waits for its archive.
     *
     * @param options {@code archive} for a remote archive's control channel, and {@code credentials-file}
     */
    public TopicWriter publishTopic(String topic, String... options) {
        return keep(publications, new TopicWriter(this, Native.topicWriterOpen(client, words(options, "topic=" + topic))));
    }

    /**
     * From now on {@link #poll} gives each message of the topic to the handler. The call waits for the archive.
     *
     * @param start {@code beginning}, {@code now}, a time such as an {@code Instant}'s text, or a {@link TopicReader#cursor}
     * @param options those of {@link #publishTopic}, and {@code live=true} to join the publishers' stream after catching up
     */
    public TopicReader readTopic(String topic, String start, Consumer<Message> handler, String... options) {
        Objects.requireNonNull(handler, "the handler");
        byte[] all = words(options, "topic=" + topic, "from=" + (start.isEmpty() ? "beginning" : start));
        return keep(subscriptions, new TopicReader(this, Native.topicReaderOpen(client, all), handler));
    }

    /**
     * Calls the handlers, and returns the number of messages. It waits for the first one until the timeout.
     * A handler's exception leaves the call, and the handler then gets that message again.
     */
    public int poll(Duration timeout) throws InterruptedException {
        if (isPolling) {
            throw new IllegalStateException("a handler cannot poll its own transport: return from it first");
        }
        isPolling = true;
        try {
            for (long begin = System.nanoTime();;) {
                int messages = 0;
                for (Subscription subscription : subscriptions) {
                    messages += subscription.poll();
                }
                if (messages > 0 || !idle(begin, timeout)) {
                    return messages;
                }
            }
        } finally {
            isPolling = false;
        }
    }

    /** Closes all that it has opened. Any thread may call it. It throws if messages may be lost. */
    @Override
    public void close() {
        Native.clientClose(client);
        try {
            subscriptions.forEach(Subscription::close);
        } finally {
            closePublications();
        }
    }

    /** It goes on after an error. */
    private void closePublications() {
        try {
            publications.forEach(Publication::close);
        } catch (FulmarException left) {
            try {
                closePublications();
            } catch (FulmarException more) {
                left.addSuppressed(more);
            }
            throw left;
        }
    }

    long await(LongSupplier attempt, Duration timeout, String failure) throws InterruptedException, TimeoutException {
        for (long begin = System.nanoTime();;) {
            long position = attempt.getAsLong();
            if (position >= 0) {
                return position;
            }
            if (!idle(begin, timeout)) {
                throw new TimeoutException(failure + " within " + timeout.toMillis() + " ms: " + Native.text(Native.lastError()));
            }
        }
    }

    void forget(Object stream) {
        publications.remove(stream);
        subscriptions.remove(stream);
    }

    /** Returns false when the time is up. */
    private boolean idle(long begin, Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        long left = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - begin);
        if (left > 0) {
            Native.clientWait(client, left);
        }
        return left > 0;
    }

    private static <T, U extends T> U keep(List<T> list, U stream) {
        list.add(stream);
        return stream;
    }

    private static byte[] words(String[] given, String... own) {
        List<String> all = new ArrayList<>(List.of(own));
        all.addAll(List.of(given));
        return Native.words(all);
    }
}
