package fulmar;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.lang.ref.Cleaner;
import java.util.concurrent.locks.LockSupport;

/** Serves a gateway when the program does not: for futures, while it is idle, after it is dropped, and at the JVM's exit. */
final class Keeper {
    /** The keeper sleeps this long between checks. A thread that waits in the gateway polls it more often. */
    private static final long REST_NANOS = MILLISECONDS.toNanos(250);
    private static final Cleaner CLEANER = Cleaner.create();

    private final Traffic traffic;
    private final Connection connection;
    private final Thread thread = new Thread(this::run, "fulmar-gateway");
    private final Thread exitHook;
    private final boolean hasThread;
    /** It is set when there may be futures. */
    private volatile boolean isNeeded;
    private volatile boolean isDropped;

    Keeper(Gateway gateway, Traffic traffic, boolean hasThread) {
        this.traffic = traffic;
        this.hasThread = hasThread;
        connection = traffic.connection;
        exitHook = new Thread(traffic::finishAtExit, "fulmar-gateway-exit");
        thread.setDaemon(true);
        try {
            Runtime.getRuntime().addShutdownHook(exitHook);
        } catch (IllegalStateException e) {
            // A shutdown hook opens this gateway.
        }
        CLEANER.register(gateway, this::onDropped);
        if (hasThread) {
            thread.start();
        }
    }

    /** Call it with the lock, after a future was added. */
    void wake() {
        if (!isNeeded) {
            isNeeded = true;
            LockSupport.unpark(thread);
        }
    }

    /** Call it after the close. */
    void end() {
        LockSupport.unpark(thread);
        try {
            Runtime.getRuntime().removeShutdownHook(exitHook);
        } catch (IllegalStateException e) {
            // The JVM is exiting.
        }
    }

    private void onDropped() {
        if (!traffic.isClosed) {
            isDropped = true;
            if (!hasThread) {
                thread.start();
            }
            Traffic.warn("the gateway '" + traffic.name + "' was never closed, so it closes now: call close(), or open it "
                    + "in a try statement");
        }
    }

    private void run() {
        while (!traffic.isClosed) {
            try {
                // It takes no lock while the program serves the gateway.
                if (traffic.isServed.getAndSet(false) && !isNeeded || !step()) {
                    LockSupport.parkNanos(REST_NANOS);
                }
                Thread.interrupted(); // An interrupt does not end this thread.
            } catch (InterruptedException e) {
                // The same holds here.
            } catch (RuntimeException | OutOfMemoryError e) { // The heap may be full.
                thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
                LockSupport.parkNanos(REST_NANOS);
            }
        }
    }

    /** Polls and waits once. Returns false if there is nothing to do. */
    private boolean step() throws InterruptedException {
        connection.lock();
        try {
            boolean isServing = !traffic.isClosed && (isAwaited() || !traffic.isFull()) && receive();
            isNeeded = traffic.hasFutures();
            if (isDropped && !isNeeded && !(isServing && traffic.hasUnended())) {
                try {
                    traffic.close();
                } catch (FulmarException left) {
                    System.err.println(left.getMessage());
                }
                end();
            } else if (isServing && !traffic.isClosed) {
                connection.await(REST_NANOS);
            }
            return isServing;
        } finally {
            connection.unlock(this);
        }
    }

    /** Says whether messages must end although nobody polls. */
    private boolean isAwaited() {
        return traffic.hasFutures() || isDropped && traffic.hasUnended();
    }

    private boolean receive() {
        try {
            traffic.receive();
            return true;
        } catch (FulmarException e) { // The gateway has ended after all its messages. Its next use throws that too.
            return false;
        }
    }
}
