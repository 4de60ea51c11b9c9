package fulmar;

import static java.util.Objects.requireNonNull;

import java.io.ByteArrayOutputStream;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tests that an application is deterministic, in a {@code main} or under any test runner.
 *
 * <pre>{@code
 * Bench.of(Bank::new).run(List.of("alice 100", "alice -30"));
 * }</pre>
 *
 * <p>Replicas in memory lag, crash and restart from snapshots, differently with each seed. They must all compute the
 * same. Two other JVMs then repeat the runs with other hash seeds, locales, character sets and time zones. They load
 * your classes through this JVM. The factory is serialized for them, so a lambda may capture only serializable values.
 */
public final class Bench {
    /**
     * What has happened in all runs together.
     *
     * @param orderDigest a digest of the messages in the order
     * @param stateDigest a digest of the state hashes and snapshots
     * @param outputs how many messages the application has written
     * @param crashes how often a replica has crashed
     * @param snapshots how many snapshots were taken
     * @param switches how often the version has changed
     */
    public record Outcome(long orderDigest, long stateDigest, long outputs, long crashes, long snapshots, long switches) {}

    private final Application.Factory factory;
    private int version = 1;
    private Application.Factory upgrade;
    private int upgradeVersion;
    private boolean staysUpgraded;
    private int replicas = 3;
    private int seeds = 20;
    private Consumer<? super Message> watcher;

    private Bench(Application.Factory factory) {
        this.factory = requireNonNull(factory, "factory");
    }

    /** Begins a bench for an application. */
    public static Bench of(Application.Factory factory) {
        return new Bench(factory);
    }

    /** Sets the application's version. The default is 1. */
    public Bench version(int version) {
        this.version = version;
        return this;
    }

    /** Has each run switch to a build with a higher version, and back. */
    public Bench upgrade(Application.Factory upgrade, int version) {
        this.upgrade = requireNonNull(upgrade, "upgrade");
        upgradeVersion = version;
        return this;
    }

    /** Leaves out the switch back. */
    public Bench staysUpgraded() {
        staysUpgraded = true;
        return this;
    }

    /** Sets the number of replicas, up to 64. The default is 3. */
    public Bench replicas(int count) {
        replicas = positive(count, "replicas");
        return this;
    }

    /** Sets the number of runs. The default is 20. */
    public Bench seeds(int count) {
        seeds = positive(count, "seeds");
        return this;
    }

    /** Shows each message of the first run's order to the watcher, which may check it. An input has no cause. */
    public Bench watch(Consumer<? super Message> watcher) {
        this.watcher = requireNonNull(watcher, "watcher");
        return this;
    }

    /**
     * Sends the inputs to the application in each run.
     *
     * @param inputs each a {@code String}, a {@code byte[]} or a {@code ByteBuffer}
     * @throws AssertionError if replicas differ, or a callback throws
     */
    public Outcome run(Iterable<?> inputs) throws InterruptedException {
        Libraries.load();
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        List<Long> lengths = new ArrayList<>();
        for (Object input : inputs) {
            byte[] bytes = RunningHash.bytesOf(input);
            if (bytes == null) {
                throw new IllegalArgumentException(
                        "an input is a " + input.getClass().getName() + ": give a String, a byte[] or a ByteBuffer");
            }
            joined.writeBytes(bytes);
            lengths.add((long) bytes.length);
        }
        Runs runs = new Runs(factory, version, upgrade, upgradeVersion, staysUpgraded, replicas, seeds,
                joined.toByteArray(), lengths.stream().mapToLong(Long::longValue).toArray());
        OtherJvm others = new OtherJvm(runs);
        Transcript transcript = new Transcript();
        Outcome outcome = runs.run(watcher == null ? transcript : transcript.andThen(watcher), () -> {});
        others.compare(outcome, transcript);
        return outcome;
    }

    private static int positive(int count, String what) {
        if (count < 1) {
            throw new IllegalArgumentException(count + " " + what + " test nothing: give 1 or more");
        }
        return count;
    }

    /** All that a JVM needs to make the runs. */
    record Runs(Application.Factory factory, int version, Application.Factory upgrade, int upgradeVersion,
            boolean staysUpgraded, int replicas, int seeds, byte[] inputs, long[] lengths) implements Serializable {
        private static final String NAME = "application";

        Outcome run(Consumer<? super Message> watcher, Runnable afterEach) throws InterruptedException {
            long first = Host.openFactory(NAME, version, "", factory);
            long second = 0;
            try {
                second = upgrade == null ? 0 : Host.openFactory(NAME, upgradeVersion, "", upgrade);
                long[] sums = new long[6];
                for (int seed = 1; seed <= seeds; seed++) {
                    long[] figures = runOnce(first, second, seed, seed == 1 ? watcher : null);
                    for (int i = 0; i < sums.length; i++) {
                        sums[i] += figures[i];
                    }
                    afterEach.run();
                }
                return new Outcome(sums[0], sums[1], sums[2], sums[3], sums[4], sums[5]);
            } finally {
                Native.factoryClose(first);
                if (second != 0) {
                    Native.factoryClose(second);
                }
            }
        }

        private long[] runOnce(long first, long second, int seed, Consumer<? super Message> watcher)
                throws InterruptedException {
            long[] figures = new long[6];
            byte[] difference;
            try {
                difference = Native.benchRun(first, second, staysUpgraded, replicas, seed, inputs, lengths,
                        watcher == null ? null : new Host(new Watching(watcher)), figures);
            } catch (FulmarException e) {
                if (!Thread.currentThread().isInterrupted()) {
                    throw new AssertionError("seed " + seed + ": " + e.getMessage());
                }
                difference = null;
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (difference != null) {
                throw new AssertionError("seed " + seed + ": " + Native.text(difference)
                        .replace("take_snapshot", "save").replace("take_older_snapshot", "saveOlder")
                        .replace("load_snapshot", "load").replace("state_hash", "stateHash")
                        .replace("running_hash", "runningHash").replace("on_refused", "onRefused"));
            }
            return figures;
        }
    }

    /** Lets a watcher get its messages as an application does. */
    private record Watching(Consumer<? super Message> watcher) implements Application {
        @Override
        public void onMessage(Message message, Turn turn) {
            watcher.accept(message);
        }

        @Override
        public boolean save(SnapshotWriter writer, int bytesWanted) {
            return true;
        }

        @Override
        public void load(ByteBuffer record, int version) {}
    }
}
