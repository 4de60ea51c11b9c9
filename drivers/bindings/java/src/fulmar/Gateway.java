package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Writes each message into a sequencer's order once.
 *
 * <pre>{@code
 * try (Gateway teller = Gateway.open("teller", "bank")) {
 *     System.out.println(teller.call("alice 100", Duration.ofSeconds(5)).text());
 * }
 * }</pre>
 *
 * <p>A gateway outlasts changes of leader, restarts of its media driver, and pauses of any length. It logs such
 * troubles to the {@code System.Logger} named {@code fulmar}. Once it has ended for good, as when a newer gateway has
 * taken its name, its methods throw a {@link FulmarException}.
 *
 * <p>Any number of threads may use it at once, but only one may poll. Those that call or poll do the work themselves.
 * The gateway's own thread does it for {@link #callAsync}, and keeps the session while the program is idle.
 *
 * <p>A gateway that becomes unreachable without a {@link #close} logs a warning, and closes after its open messages.
 */
public final class Gateway implements AutoCloseable {
    // What Native.gatewayState() writes after a bookmark.
    private static final int INDEX = 5;
    private static final int MAX_LENGTH = 6;
    private static final int PREVIOUS = 7;
    private static final int SURVIVED = 8;
    private static final int ID = 9;
    private static final int IS_HISTORY_CHANGED = 10;

    private final String name;
    private final Connection connection;
    private final Traffic traffic;
    private final Keeper keeper;

    // The connection's lock guards these.
    private final long[] state = new long[IS_HISTORY_CHANGED + 1];
    // The place after all that the handler has had.
    private final long[] place = new long[Message.BOOKMARK_WORDS];
    private long index;

    // These belong to the thread that polls. Its handler runs without the lock.
    private Message message = Message.ring();
    private final AtomicLong delivered = new AtomicLong();

    private Gateway(Builder builder) throws InterruptedException {
        name = builder.name;
        connection = new Connection(builder.clientOptions, builder.gatewayOptions);
        traffic = new Traffic(name, connection);
        index();
        keeper = new Keeper(this, traffic, builder.hasThread);
    }

    /** Opens a gateway to one application, in the cluster of {@code FULMAR_CLUSTER} or of {@code fulmar dev}. */
    public static Gateway open(String name, String application) throws InterruptedException {
        return named(name).application(application).open();
    }

    /** Begins the options of a gateway. A newer gateway of the same name ends the older one. */
    public static Builder named(String name) {
        return new Builder(name);
    }

    /** What the members send to a gateway. */
    public enum Reads {
        /** Only its own messages, their refusals, and what applications send to it. */
        INBOX("inbox"),
        /** The inbox, and what applications publish. */
        INBOX_AND_PUBLISHED("inbox-and-published"),
        /** The whole order. An answer comes one hop sooner, and other gateways' messages to everybody come too. */
        FEED("feed");

        private final String word;

        Reads(String word) {
            this.word = word;
        }
    }

    /** The options of a gateway. Each has a default. */
    public static final class Builder {
        private final String name;
        private final List<String> clientOptions = new ArrayList<>();
        private final List<String> gatewayOptions = new ArrayList<>();
        private boolean hasThread = true;

        private Builder(String name) {
            this.name = name;
            set(clientOptions, "name", name);
            set(gatewayOptions, "name", name);
        }

        private Builder set(List<String> options, String option, Object value) {
            String prefix = option + "=";
            String given = prefix + requireNonNull(value, option);
            options.removeIf(earlier -> earlier.startsWith(prefix));
            options.add(given);
            return this;
        }

        /** Says who gets the messages, or {@code *} for everybody. The default is the cluster's only application. */
        public Builder application(String application) {
            return set(gatewayOptions, "application", application);
        }

        /** Takes the first free name of NAME-0, NAME-1 and so on, and ends no other gateway. */
        public Builder sharesName() {
            return set(gatewayOptions, "shares-name", true);
        }

        /** Has {@link Gateway#poll} also deliver each ordinary message to this gateway or to everybody. */
        public Builder receives() {
            return set(gatewayOptions, "receives", true);
        }

        /** Receives all that follows an earlier run's {@link Message#bookmark} or {@link Gateway#bookmark}. */
        public Builder bookmark(String bookmark) {
            return set(gatewayOptions, "bookmark", bookmark);
        }

        /** Receives from this index on. */
        public Builder from(long index) {
            return set(gatewayOptions, "from", index);
        }

        /**
         * Says what the members send. The default is {@code FEED} with {@link #receives}, {@link #bookmark} or
         * {@link #from}, and otherwise {@code INBOX}. With only a bookmark, a gateway that cannot get the feed takes
         * {@code INBOX_AND_PUBLISHED}, and warns.
         */
        public Builder reads(Reads reads) {
            return set(gatewayOptions, "reads", requireNonNull(reads, "reads").word);
        }

        /** Names the cluster file. The default is {@code FULMAR_CLUSTER}, or that of {@code fulmar dev} in this folder. */
        public Builder cluster(Path file) {
            return set(clientOptions, "cluster", file);
        }

        /** Names the members in place of a cluster file, as {@code 0=host:port,1=host:port}. */
        public Builder members(String members) {
            return set(clientOptions, "members", members);
        }

        /** Names the file with the login for the members. */
        public Builder credentialsFile(Path file) {
            return set(clientOptions, "credentials-file", file);
        }

        /** Says where the members reach this program. The default is the address that reaches them. */
        public Builder channel(String channel) {
            return set(clientOptions, "channel", channel);
        }

        /** Names the media driver's directory. If nothing names one and no driver runs, the JVM starts its own. */
        public Builder dir(Path directory) {
            return set(clientOptions, "dir", directory);
        }

        /** Says how long {@link #open} waits. The default is 10 s. */
        public Builder connectTimeout(Duration timeout) {
            return set(clientOptions, "connect-timeout", nanos(timeout) + "ns");
        }

        /**
         * Starts no thread. The gateway then works only within {@link Gateway#call}, {@link Gateway#poll} and
         * {@link Gateway#close}, also for its futures. Use it once a second, or it has to open its session again.
         */
        public Builder withoutThread() {
            hasThread = false;
            return this;
        }

        /**
         * Waits until the cluster has accepted the gateway.
         *
         * @throws FulmarException if it has not
         */
        public Gateway open() throws InterruptedException {
            Libraries.load();
            return new Gateway(this);
        }
    }

    /**
     * Sends a request, and waits for the application's first reply. The result may be kept.
     *
     * @throws RefusedException if the request is safe to repeat
     * @throws NoAnswerException after the timeout; the request may still take effect
     * @throws InterruptedException after an interrupt; a request that was sent may still take effect, and its end
     *     goes to {@link #poll}, unless 1 MiB of such ends are waiting there
     * @throws IllegalArgumentException if it is longer than {@link #maxLength}
     */
    public Message call(ByteBuffer data, Duration timeout) throws InterruptedException, NoAnswerException {
        return exchange(data, timeout);
    }

    /** Does the same for an array. */
    public Message call(byte[] data, Duration timeout) throws InterruptedException, NoAnswerException {
        return exchange(data, timeout);
    }

    /** Does the same for text. */
    public Message call(String text, Duration timeout) throws InterruptedException, NoAnswerException {
        return call(text.getBytes(UTF_8), timeout);
    }

    /**
     * Sends a request, and does not wait. The future has what {@link #call} would return, or fails with a
     * {@link RefusedException} or a {@link NoAnswerException}. Cancelling it does not withdraw the request.
     *
     * <p>Futures complete on a thread that does nothing else, so their actions may use this gateway and join other
     * futures. An action that waits in another way delays the following ones.
     *
     * @throws IllegalArgumentException if it is longer than {@link #maxLength}
     */
    public CompletableFuture<Message> callAsync(ByteBuffer data, Duration timeout) {
        return promise(data, timeout);
    }

    /** Does the same for an array. */
    public CompletableFuture<Message> callAsync(byte[] data, Duration timeout) {
        return promise(data, timeout);
    }

    /** Does the same for text. */
    public CompletableFuture<Message> callAsync(String text, Duration timeout) {
        return callAsync(text.getBytes(UTF_8), timeout);
    }

    /**
     * Takes a request. The next {@link #poll} or the gateway's thread sends it. A later poll delivers its end.
     *
     * @return the {@link Message#number} of that end: 1, 2, 3 and so on
     * @throws RefusedException if 524,288 messages or 64 MiB are in flight; poll, and try again
     * @throws IllegalArgumentException if it is longer than {@link #maxLength}
     */
    public long request(ByteBuffer data, Duration timeout) {
        return submit(true, data, timeout);
    }

    /** Does the same for an array. */
    public long request(byte[] data, Duration timeout) {
        return submit(true, data, timeout);
    }

    /** Does the same for text. */
    public long request(String text, Duration timeout) {
        return request(text.getBytes(UTF_8), timeout);
    }

    /** Does what {@code request} does, for a message that ends once it is in the order. Replies are ordinary messages. */
    public long send(ByteBuffer data, Duration timeout) {
        return submit(false, data, timeout);
    }

    /** Does the same for an array. */
    public long send(byte[] data, Duration timeout) {
        return submit(false, data, timeout);
    }

    /** Does the same for text. */
    public long send(String text, Duration timeout) {
        return send(text.getBytes(UTF_8), timeout);
    }

    /**
     * Sends, receives, and gives each message to the handler, which may use this gateway. It never waits. If the
     * handler throws, the next poll continues with the following message.
     *
     * @return the number of messages
     */
    public int poll(Consumer<? super Message> handler) {
        requireNonNull(handler, "handler");
        connection.lock();
        try {
            requireNoPoll();
            if (!traffic.hasMessages()) {
                return 0;
            }
            traffic.isPolling = true;
        } finally {
            connection.unlock(this);
        }
        return deliver(handler);
    }

    /** Does the same, but waits for up to {@code wait} until there is a message, or the gateway is closed. */
    public int poll(Consumer<? super Message> handler, Duration wait) throws InterruptedException {
        requireNonNull(handler, "handler");
        long left = nanos(wait);
        long deadline = System.nanoTime() + left;
        connection.lock();
        try {
            requireNoPoll();
            traffic.isPolling = true;
            boolean hasMessages = false;
            try {
                while (!traffic.isClosed && !(hasMessages = traffic.hasMessages()) && left > 0) {
                    connection.await(left);
                    left = deadline - System.nanoTime();
                }
            } finally {
                traffic.isPolling = hasMessages;
            }
            if (!hasMessages) {
                return 0;
            }
        } finally {
            connection.unlock(this);
        }
        return deliver(handler);
    }

    /** Returns the id by which applications know this gateway. */
    public int id() {
        return (int) state(ID);
    }

    /** Returns the length in bytes of the longest message. */
    public int maxLength() {
        return (int) state(MAX_LENGTH);
    }

    /** Returns how many messages of {@code request} and {@code send} have an end that no poll has delivered yet. */
    public long openMessages() {
        connection.lock();
        try {
            return traffic.owedToPolls() - delivered.get();
        } finally {
            connection.unlock(this);
        }
    }

    /**
     * Returns an index after which the order has no message of earlier gateways of this name, and never will, or 0.
     * After a bookmark, polls have delivered all of those once {@link #index} has reached it.
     */
    public long previous() {
        return state(PREVIOUS);
    }

    /** Returns the last index that the cluster still has of the bookmark's run. See {@link #isHistoryChanged}. */
    public long survived() {
        return state(SURVIVED);
    }

    /** Says whether the cluster was recovered or restored since the bookmark, so that less may have survived. */
    public boolean isHistoryChanged() {
        return state(IS_HISTORY_CHANGED) != 0;
    }

    /** Returns the index up to which finished polls have delivered the order. */
    public long index() {
        connection.lock();
        try {
            long read = traffic.isClosed ? 0 : state(INDEX);
            if (!traffic.isClosed && !traffic.isPolling && traffic.isEmpty()) {
                System.arraycopy(state, 0, place, 0, place.length);
                index = read;
            }
            return index;
        } finally {
            connection.unlock(this);
        }
    }

    /** Returns the place after the messages of all finished polls, also after a close. In a handler, use {@link Message#bookmark}. */
    public String bookmark() {
        connection.lock();
        try {
            index();
            return Native.text(Native.bookmarkText(place));
        } finally {
            connection.unlock(this);
        }
    }

    /**
     * Waits until the messages of {@code request}, {@code send} and {@code callAsync} have ended, gives up after 5 s without
     * progress, and closes. The JVM's exit waits in the same way, and prints a line if a message may be lost. A {@code call}
     * in another thread and an open future end with {@link NoAnswerException}. A second close does nothing.
     *
     * @throws FulmarException if a message may not be in the order, and no poll has said so
     */
    @Override
    public void close() {
        traffic.linger();
        connection.lock();
        try {
            connection.makeFree();
            index();
            traffic.close();
        } finally {
            connection.unlock(this);
            keeper.end();
            traffic.awaitFutures();
        }
    }

    private static long nanos(Duration duration) {
        if (duration.isNegative()) {
            throw new IllegalArgumentException("the time " + duration + " is negative: give zero or more");
        }
        return NANOSECONDS.convert(duration);
    }

    private long state(int field) {
        connection.lock();
        try {
            connection.makeFree();
            traffic.requireOpen();
            Native.gatewayState(connection.gateway, state);
            return state[field];
        } finally {
            connection.unlock(this);
        }
    }

    private long submit(boolean isRequest, Object data, Duration timeout) {
        connection.lock();
        try {
            return traffic.submit(isRequest, data, nanos(timeout));
        } finally {
            connection.unlock(this);
        }
    }

    private CompletableFuture<Message> promise(Object data, Duration timeout) {
        connection.lock();
        try {
            CompletableFuture<Message> future = traffic.promise(data, nanos(timeout));
            keeper.wake();
            return future;
        } catch (RefusedException e) {
            return CompletableFuture.failedFuture(e);
        } finally {
            connection.unlock(this);
        }
    }

    private Message exchange(Object data, Duration timeout) throws InterruptedException, NoAnswerException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted before the request was sent");
        }
        connection.lock();
        try {
            return traffic.call(data, nanos(timeout));
        } finally {
            connection.unlock(this);
        }
    }

    private int deliver(Consumer<? super Message> handler) {
        int count = 0;
        boolean isFinished = false;
        Records handling = traffic.handling;
        try {
            while (!handling.isEmpty() && !traffic.isClosed) {
                message = message.readNext(handling, handling.begin);
                handling.begin += handling.sizeAt(handling.begin);
                if (message.number() != 0) {
                    delivered.lazySet(delivered.get() + 1);
                }
                handler.accept(message);
                count++;
            }
            isFinished = true;
        } finally {
            connection.lock();
            if (isFinished && message.hasBookmark) {
                System.arraycopy(message.bookmark, 0, place, 0, place.length);
                index = Math.max(index, message.index());
            }
            message.isValid = false;
            traffic.isPolling = false;
            connection.unlock(this);
        }
        return count;
    }

    /** The caller has the lock. */
    private void requireNoPoll() {
        traffic.requireOpen();
        if (traffic.isPolling) {
            throw new IllegalStateException(
                    "the gateway '" + name + "' is in a poll: poll from one thread, and not in a handler");
        }
    }
}
