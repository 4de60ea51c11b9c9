package fulmar;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The open messages of a gateway. It brings each end to its caller, to its future, or to the next poll. It does not
 * refer to the {@link Gateway}, which can therefore become unreachable. The connection's lock guards it.
 */
final class Traffic {
    private static final long LINGER_NANOS = SECONDS.toNanos(5);
    private static final int THREADS_MAX = 256;
    /** Calls are refused while more than this waits for a poll. */
    private static final int UNPOLLED_BYTES_MAX = 64 << 20;
    /** An idle gateway leaves further messages in the cluster. */
    private static final int IDLE_BYTES_MAX = 16 << 20;
    /** A program that never polls must not collect the ends of its interrupted calls for ever. */
    private static final int INTERRUPTED_BYTES_MAX = 1 << 20;
    /** The fulmar_kind of a line for the log. */
    private static final int NOTICE = 6;

    final String name;
    final Connection connection;
    /** What the thread that polls gives to its handler, without the lock. */
    Records handling = new Records();
    boolean isPolling;
    volatile boolean isClosed;
    /** The program's threads set this when they poll the library. The {@link Keeper} clears it without the lock. */
    final AtomicBoolean isServed = new AtomicBoolean();

    private final Memory out = new Memory();
    /** The ends that threads in call() wait for, by number. One that has not come is null. */
    private final Map<Long, Message> calls = new HashMap<>();
    private final Map<Long, CompletableFuture<Message>> futures = new HashMap<>();
    private final Set<Long> interrupted = new HashSet<>();
    /**
     * It has a thread only while futures complete or lines are logged, and adds one while an action joins another future.
     * Beyond {@link #THREADS_MAX} threads such a join throws RejectedExecutionException.
     */
    private final ForkJoinPool completer = new ForkJoinPool(1, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, true,
            0, THREADS_MAX, 1, null, 60, SECONDS);
    /** The library's batch, until it is copied. */
    private long batch;
    private Records received = new Records();
    private int interruptedBytes;
    // These count the messages whose ends are for poll().
    private long taken;
    private long ended;
    private long discarded;

    Traffic(String name, Connection connection) {
        this.name = name;
        this.connection = connection;
    }

    static void warn(String line) {
        System.getLogger("fulmar").log(System.Logger.Level.WARNING, line);
    }

    /**
     * Waits while open messages keep ending, and returns how many may be lost. It leaves the gateway open, since the
     * program's shutdown hooks may still need it.
     */
    long linger() {
        boolean isInterrupted = Thread.interrupted();
        connection.lock();
        try {
            long owed = taken;
            try {
                long least = Long.MAX_VALUE;
                for (long deadline = 0; !isClosed && open(owed) > 0;) {
                    serve();
                    deadline = open(owed) < least ? System.nanoTime() + LINGER_NANOS : deadline;
                    least = Math.min(least, open(owed));
                    long left = deadline - System.nanoTime();
                    if (left <= 0 || open(owed) == 0) {
                        break;
                    }
                    connection.await(left);
                }
            } catch (InterruptedException e) {
                isInterrupted = true;
            } catch (FulmarException e) {
                // The gateway has ended, and so have its messages.
            }
            return isClosed ? 0 : open(owed) + unpolledLosses();
        } finally {
            connection.unlock(this);
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** The actions of futures run on daemon threads, for which the JVM would not wait. */
    void finishAtExit() {
        long doubtful = linger();
        if (doubtful > 0) { // Loggers may have shut down by now.
            System.err.println(leftText(doubtful));
        }
        completer.awaitQuiescence(LINGER_NANOS, NANOSECONDS);
    }

    /** After a close, it waits until all futures are complete and their actions have run. */
    void awaitFutures() {
        try {
            if (ForkJoinTask.getPool() != completer) { // An action would wait for itself.
                completer.awaitTermination(LINGER_NANOS, NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // The caller of each further method has the lock.

    void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the gateway '" + name + "' is closed: open a new one");
        }
    }

    /** Says whether nothing waits for a poll. */
    boolean isEmpty() {
        return handling.isEmpty() && received.isEmpty() && batch == 0;
    }

    boolean isFull() {
        return received.end - received.begin > IDLE_BYTES_MAX;
    }

    boolean hasFutures() {
        return !futures.isEmpty();
    }

    boolean hasUnended() {
        return ended < taken;
    }

    /** Returns how many ends polls have delivered or will. */
    long owedToPolls() {
        return taken - discarded;
    }

    long submit(boolean isRequest, Object data, long timeoutNanos) {
        long number = take(isRequest, data, timeoutNanos);
        taken++;
        return number;
    }

    Message call(Object data, long timeoutNanos) throws InterruptedException, NoAnswerException {
        requireRoom();
        return answerIn(awaitEnd(take(true, data, timeoutNanos)));
    }

    CompletableFuture<Message> promise(Object data, long timeoutNanos) {
        requireRoom();
        CompletableFuture<Message> future = new CompletableFuture<>();
        futures.put(take(true, data, timeoutNanos), future);
        return future;
    }

    /** Puts the next messages into {@link #handling}, and says whether there are any. */
    boolean hasMessages() {
        if (handling.isEmpty()) {
            if (received.isEmpty()) {
                serve();
            }
            Records empty = handling;
            handling = received;
            received = empty;
            received.begin = 0;
            received.end = 0;
            interruptedBytes = 0;
        }
        return !handling.isEmpty();
    }

    /** Throws FulmarException if messages may be lost. */
    void close() {
        connection.makeFree();
        long lost = isClosed ? 0 : unpolledLosses();
        isClosed = true;
        try {
            connection.close();
        } finally {
            futures.values().forEach(future -> completer.execute(() -> future.completeExceptionally(closedError())));
            futures.clear();
            completer.shutdown();
        }
        if (lost > 0) {
            throw new FulmarException(leftText(lost) + "; see \"A close reports what is left\" in CHANGELOG.md", "NONE");
        }
    }

    /** Polls the library. Notices go to the log, the ends of calls to those who wait, and the rest to {@link #received}. */
    void receive() {
        if (!connection.isFree() || batch == 0 && (batch = Native.gatewayPoll(connection.gateway)) == 0) {
            return;
        }
        int begin = received.end;
        long end = begin + Native.batchSize(batch);
        received.reserve(end, begin);
        Native.copyBatch(batch, received.address + begin);
        batch = 0;
        for (int at = begin, size; at < end; at += size) {
            size = received.sizeAt(at);
            long number = received.numberAt(at);
            if (received.kindAt(at) == NOTICE) {
                log(received.textAt(at));
            } else if (!calls.isEmpty() && calls.containsKey(number)) {
                calls.put(number, endAt(at));
            } else if (!futures.isEmpty() && futures.containsKey(number)) {
                complete(futures.remove(number), endAt(at));
            } else {
                ended += number != 0 ? 1 : 0;
                if (!discards(number, size)) {
                    received.keep(at, size);
                } else if (discarded == 1) {
                    log("the gateway '" + name + "' discards the ends of interrupted calls, because 1 MiB of them "
                            + "are waiting: poll it if you need them");
                }
            }
        }
    }

    /** A logger may throw, block or use this gateway, so it does not run under the lock. */
    private void log(String line) {
        completer.execute(() -> warn(line));
    }

    private void serve() {
        isServed.lazySet(true);
        receive();
    }

    private long open(long owed) {
        return Math.max(owed - ended, 0) + futures.size();
    }

    private long unpolledLosses() {
        return isPolling ? 0 : failuresIn(handling) + failuresIn(received);
    }

    private String leftText(long count) {
        return "the gateway '" + name + "' closes, but " + count + " of its messages were refused, timed out or have not "
                + "ended: poll until openMessages() is 0 to learn which";
    }

    private void requireRoom() {
        if (received.end - received.begin > UNPOLLED_BYTES_MAX && !isPolling) {
            throw new RefusedException("64 MiB of messages are waiting in the gateway '" + name + "': poll it");
        }
    }

    private long take(boolean isRequest, Object data, long timeoutNanos) {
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
                    throw closedError();
                }
                serve();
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
                interrupted.add(number);
                taken++;
            }
        }
    }

    private boolean discards(long number, int size) {
        if (interrupted.isEmpty() || !interrupted.remove(number)) {
            return false;
        }
        boolean isTooMuch = interruptedBytes >= INTERRUPTED_BYTES_MAX && !isPolling;
        interruptedBytes += isTooMuch ? 0 : size;
        discarded += isTooMuch ? 1 : 0;
        return isTooMuch;
    }

    private Message endAt(int at) {
        Message end = new Message().read(received, at);
        end.hasBookmark = false; // It overtakes messages that no poll has delivered.
        return end;
    }

    private void complete(CompletableFuture<Message> future, Message end) {
        completer.execute(() -> {
            try {
                future.complete(answerIn(end));
            } catch (RefusedException | NoAnswerException e) {
                future.completeExceptionally(e);
            }
        });
    }

    private NoAnswerException closedError() {
        return new NoAnswerException("the gateway '" + name + "' was closed: the request may still take effect", 0);
    }

    private static Message answerIn(Message end) throws NoAnswerException {
        return switch (end.kind()) {
            case REFUSED -> throw new RefusedException(end.text());
            case TIMED_OUT -> throw new NoAnswerException(end.text(), end.cause());
            default -> end;
        };
    }

    private static int failuresIn(Records records) {
        int count = 0;
        for (int at = records.begin; at < records.end; at += records.sizeAt(at)) {
            int kind = records.kindAt(at);
            count += kind == Message.Kind.REFUSED.ordinal()
                    || kind == Message.Kind.TIMED_OUT.ordinal() && new Message().read(records, at).cause() == 0 ? 1 : 0;
        }
        return count;
    }
}
