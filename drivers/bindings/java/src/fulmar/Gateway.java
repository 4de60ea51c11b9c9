package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
 * <p>It has no thread of its own, and works only within {@link #call}, {@link #poll} and {@link #close}. Any number
 * of threads may use it at once, but only one may poll.
 */
public final class Gateway implements AutoCloseable {
    private static final long LINGER_NANOS = SECONDS.toNanos(5);
    private static final int UNPOLLED_BYTES_MAX = 64 << 20;
    /** The fulmar_kind of a line for the log. */
    private static final int NOTICE = 6;
    // What Native.gatewayState() writes after a bookmark.
    private static final int INDEX = 5;
    private static final int MAX_LENGTH = 6;
    private static final int PREVIOUS = 7;
    private static final int SURVIVED = 8;
    private static final int ID = 9;
    private static final int IS_HISTORY_CHANGED = 10;

    private final String name;
    private final Connection connection;
    private final Thread exitHook = new Thread(this::linger, "fulmar-gateway-exit");

    // The connection's lock guards these.
    private final Memory out = new Memory();
    private final long[] state = new long[IS_HISTORY_CHANGED + 1];
    // The place after all that the handler has had.
    private final long[] place = new long[Message.BOOKMARK_WORDS];
    private long index;
    /** The ends that threads in call() wait for, by number. One that has not come is null. */
    private final Map<Long, Message> calls = new HashMap<>();
    /** The library's batch, until it is copied. */
    private long batch;
    private Records received = new Records();
    // These two count the messages whose ends go to poll().
    private long taken;
    private long ended;
    private boolean isPolling;
    private volatile boolean isClosed;

    // These belong to the thread that polls. Its handler runs without the lock.
    private Records handling = new Records();
    private Message message = Message.ring();
    private final AtomicLong delivered = new AtomicLong();

    private Gateway(Builder builder) throws InterruptedException {
        name = builder.name;
        connection = new Connection(builder.clientOptions, builder.gatewayOptions);
        index();
        try {
            Runtime.getRuntime().addShutdownHook(exitHook);
        } catch (IllegalStateException e) {
            // A shutdown hook opens this gateway.
        }
    }

    /** Opens a gateway to one application, in the cluster of {@code FULMAR_CLUSTER} or of {@code fulmar dev}. */
    public static Gateway open(String name, String application) throws InterruptedException {
        return named(name).application(application).open();
    }

    /** Begins the options of a gateway. A newer gateway of the same name ends the older one. */
    public static Builder named(String name) {
        return new Builder(name);
    }

    /** The options of a gateway. Each has a default. */
    public static final class Builder {
        private final String name;
        private final List<String> clientOptions = new ArrayList<>();
        private final List<String> gatewayOptions = new ArrayList<>();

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
     *     goes to {@link #poll}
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
     * Takes a request, which the next {@link #poll} sends. A later poll delivers its end, which is usually the answer.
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
            if (!hasMessages()) {
                return 0;
            }
            isPolling = true;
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
            isPolling = true;
            boolean hasMessages = false;
            try {
                while (!isClosed && !(hasMessages = hasMessages()) && left > 0) {
                    connection.await(left);
                    left = deadline - System.nanoTime();
                }
            } finally {
                isPolling = hasMessages;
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
            return taken - delivered.get();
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
            long read = isClosed ? 0 : state(INDEX);
            if (!isClosed && !isPolling && handling.isEmpty() && received.isEmpty() && batch == 0) {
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
     * Waits for up to 5 s until the messages of {@code request} and {@code send} have ended, and closes. The JVM's exit
     * waits in the same way. Both print a line if a message may be lost. A {@code call} in another thread throws
     * {@link NoAnswerException}. A second close does nothing.
     */
    @Override
    public void close() {
        linger();
        connection.lock();
        try {
            connection.makeFree();
            index();
            isClosed = true;
            connection.close();
        } finally {
            connection.unlock(this);
        }
        try {
            Runtime.getRuntime().removeShutdownHook(exitHook);
        } catch (IllegalStateException e) {
            // The JVM is exiting.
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
            requireOpen();
            Native.gatewayState(connection.gateway, state);
            return state[field];
        } finally {
            connection.unlock(this);
        }
    }

    private long submit(boolean isRequest, Object data, Duration timeout) {
        connection.lock();
        try {
            long number = take(isRequest, data, timeout);
            taken++;
            return number;
        } finally {
            connection.unlock(this);
        }
    }

    private Message exchange(Object data, Duration timeout) throws InterruptedException, NoAnswerException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted before the request was sent");
        }
        Message end;
        connection.lock();
        try {
            if (received.end - received.begin > UNPOLLED_BYTES_MAX && !isPolling) {
                throw new RefusedException("64 MiB of messages are waiting in the gateway '" + name + "': poll it");
            }
            end = awaitEnd(take(true, data, timeout));
        } finally {
            connection.unlock(this);
        }
        return switch (end.kind()) {
            case REFUSED -> throw new RefusedException(end.text());
            case TIMED_OUT -> throw new NoAnswerException(end.text(), end.cause());
            default -> end;
        };
    }

    private int deliver(Consumer<? super Message> handler) {
        int count = 0;
        boolean isFinished = false;
        try {
            while (!handling.isEmpty() && !isClosed) {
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
            isPolling = false;
            connection.unlock(this);
        }
        return count;
    }

    /** It leaves the gateway open, since the program's own shutdown hooks may still need it. */
    private void linger() {
        boolean isInterrupted = Thread.interrupted();
        long deadline = System.nanoTime() + LINGER_NANOS;
        connection.lock();
        try {
            long owed = taken;
            try {
                for (long left = LINGER_NANOS; !isClosed && ended < owed && left > 0; left = deadline - System.nanoTime()) {
                    receive();
                    if (ended < owed) {
                        connection.await(left);
                    }
                }
            } catch (InterruptedException e) {
                isInterrupted = true;
            } catch (FulmarException e) {
                // The gateway has ended, and so have its messages.
            }
            long doubtful = Math.max(owed - ended, 0) + (isPolling ? 0 : failuresIn(handling) + failuresIn(received));
            if (!isClosed && doubtful > 0) { // Loggers may have shut down by now.
                System.err.println("the gateway '" + name + "' closes, but " + doubtful + " of its messages were refused, "
                        + "timed out or have not ended: poll until openMessages() is 0 to learn which");
            }
        } finally {
            connection.unlock(this);
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    // The caller of each further method has the lock.

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the gateway '" + name + "' is closed: open a new one");
        }
    }

    private void requireNoPoll() {
        requireOpen();
        if (isPolling) {
            throw new IllegalStateException(
                    "the gateway '" + name + "' is in a poll: poll from one thread, and not in a handler");
        }
    }

    private long take(boolean isRequest, Object data, Duration timeout) {
        long timeoutNanos = nanos(timeout);
        connection.makeFree();
        requireOpen();
        int length = data instanceof byte[] array ? out.fill(array) : out.fill((ByteBuffer) requireNonNull(data, "data"));
        return Native.gatewayTake(connection.gateway, isRequest, out.address, length, timeoutNanos);
    }

    private Message awaitEnd(Long number) throws InterruptedException, NoAnswerException {
        calls.put(number, null);
        try {
            while (calls.get(number) == null) {
                if (isClosed) {
                    throw new NoAnswerException("the gateway '" + name + "' was closed: the request may still take effect", 0);
                }
                receive();
                if (calls.get(number) == null) {
                    connection.await(Long.MAX_VALUE);
                }
            }
            return calls.get(number);
        } catch (InterruptedException e) {
            if (calls.get(number) == null) {
                throw new InterruptedException("interrupted in a call: the request may still take effect");
            }
            Thread.currentThread().interrupt();
            return calls.get(number);
        } finally {
            if (calls.remove(number) == null) {
                taken++;
            }
        }
    }

    /** Puts the next messages into {@link #handling}, and says whether there are any. */
    private boolean hasMessages() {
        if (handling.isEmpty()) {
            if (received.isEmpty()) {
                receive();
            }
            Records empty = handling;
            handling = received;
            received = empty;
            received.begin = 0;
            received.end = 0;
        }
        return !handling.isEmpty();
    }

    /** Polls the library. Notices go to the log, the ends of calls to their threads, and the rest to {@link #received}. */
    private void receive() {
        if (!connection.isFree() || batch == 0 && (batch = Native.gatewayPoll(connection.gateway)) == 0) {
            return;
        }
        int begin = received.end;
        long end = begin + Native.batchSize(batch);
        received.reserve(end, begin);
        Native.copyBatch(batch, received.address + begin);
        batch = 0;
        List<String> notices = null;
        for (int at = begin, size; at < end; at += size) {
            size = received.sizeAt(at);
            long number = received.numberAt(at);
            if (received.kindAt(at) == NOTICE) {
                notices = notices != null ? notices : new ArrayList<>();
                notices.add(received.textAt(at));
            } else if (!calls.isEmpty() && calls.containsKey(number)) {
                Message answer = new Message().read(received, at);
                answer.hasBookmark = false; // It overtakes messages that no poll has delivered.
                calls.put(number, answer);
            } else {
                ended += number != 0 ? 1 : 0;
                received.keep(at, size);
            }
        }
        if (notices != null) { // A logger may throw, or use this gateway.
            notices.forEach(line -> System.getLogger("fulmar").log(System.Logger.Level.WARNING, line));
        }
    }

    private static int failuresIn(Records records) {
        int count = 0;
        for (int at = records.begin; at < records.end; at += records.sizeAt(at)) {
            int kind = records.kindAt(at);
            count += kind == Message.Kind.REFUSED.ordinal() || kind == Message.Kind.TIMED_OUT.ordinal() ? 1 : 0;
        }
        return count;
    }
}
