package fulmar;

import java.lang.ref.Reference;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.spi.AbstractInterruptibleChannel;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/**
 * A native client with its gateway, which serve one thread at a time. Threads take turns under a lock. Of those that
 * wait, one sleeps in the library without the lock, and the others wait for its return.
 */
final class Connection {
    final long gateway;

    private final long client;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private boolean hasSleeper;
    /** The threads that have woken the sleeper. Nobody sleeps before they have had their turn. */
    private int wakers;

    Connection(List<String> clientOptions, List<String> gatewayOptions) throws InterruptedException {
        // Traffic.linger() does the waiting. This second only lets other threads' calls reach the order.
        byte[] options = Native.words(Stream.concat(gatewayOptions.stream(), Stream.of("linger=1s")).toList());
        client = Native.clientOpen(Native.words(clientOptions));
        try {
            gateway = new Opening().open(options);
        } catch (RuntimeException | Error e) {
            Native.clientClose(client);
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted while the gateway opened");
            }
            throw e;
        }
    }

    /** A channel is the JDK's way to run code when a blocked thread is interrupted. */
    private final class Opening extends AbstractInterruptibleChannel {
        long open(byte[] options) {
            begin();
            try {
                return Native.gatewayOpen(client, options);
            } finally {
                try {
                    end(true);
                } catch (AsynchronousCloseException e) {
                    // The thread's interrupt status says the same.
                }
            }
        }

        @Override
        protected void implCloseChannel() {
            Native.clientWake(client);
        }
    }

    void lock() {
        lock.lock();
    }

    /** Keeps {@code owner} reachable until here, so that its buffers stay valid and it is not closed as dropped. */
    void unlock(Object owner) {
        lock.unlock();
        Reference.reachabilityFence(owner);
    }

    // The caller of each further method has the lock.

    /** Says whether the caller may use the handles. If not, the sleeper will poll them. */
    boolean isFree() {
        return !hasSleeper;
    }

    /** Returns when the caller may use the handles. Other threads may get the lock meanwhile. */
    void makeFree() {
        if (hasSleeper) {
            wakers++;
            Native.clientWake(client);
            while (hasSleeper) {
                changed.awaitUninterruptibly();
            }
            wakers--;
            changed.signalAll();
        }
    }

    /** Waits until something may have changed, for at most 100 ms. Other threads may get the lock meanwhile. */
    void await(long timeoutNanos) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (hasSleeper || wakers > 0) {
            changed.awaitNanos(timeoutNanos);
            return;
        }
        hasSleeper = true;
        lock.unlock();
        try {
            Native.clientWait(client, timeoutNanos);
        } finally {
            lock.lock();
            hasSleeper = false;
            changed.signalAll();
        }
    }

    void close() {
        try {
            Native.gatewayClose(gateway);
        } finally {
            Native.clientClose(client);
        }
    }
}
