package fulmar;

import java.util.ArrayList;
import java.util.List;

/** Runs a replica of an application. */
public final class Fulmar {
    private Fulmar() {}

    /**
     * Is the {@code main} of a replica, as in {@code System.exit(Fulmar.follow("bank", 1, Bank::new, args))}. It leaves
     * the cluster and returns 0 after SIGINT or SIGTERM. On another thread than the main one it does so after an
     * interrupt instead, and the signals stay the JVM's. It prints why it ends otherwise.
     *
     * @param name the application's name in the cluster
     * @param version a number to raise whenever a build answers differently
     * @param factory makes the application
     * @param args the command line; {@code --help} lists its flags
     * @return the exit status
     */
    public static int follow(String name, int version, Application.Factory factory, String... args) {
        List<String> words = new ArrayList<>(List.of(name));
        words.addAll(List.of(args));
        byte[] arguments = Native.words(words);
        try {
            Libraries.load();
        } catch (UnsatisfiedLinkError e) {
            System.err.println(e.getMessage());
            return 1;
        }
        String build = Build.of(factory.getClass());
        long nativeFactory = Host.openFactory(name, version, build, factory);
        try {
            return run(Native.replicaOpen(nativeFactory, arguments));
        } finally {
            Native.factoryClose(nativeFactory);
        }
    }

    private static int run(long replica) {
        boolean isMain = Thread.currentThread().getName().equals("main");
        try {
            if (isMain) {
                Signals.stopOnSignal(replica);
            }
            int status;
            boolean isLeaving = false;
            while ((status = Native.replicaStep(replica)) < 0) {
                // On the main thread, only a handler has set the flag. It would do so again in every replica.
                if (isMain) {
                    Thread.interrupted();
                } else if (!isLeaving && (isLeaving = Thread.currentThread().isInterrupted())) {
                    System.err.println("this replica leaves its cluster, because its thread was interrupted");
                    Native.replicaStop(replica);
                }
            }
            return status;
        } finally {
            Native.replicaClose(replica);
            Signals.forget(replica);
        }
    }

    /**
     * A replica checks each snapshot by running its command line again. Returns true in that process, whose
     * {@code main} must leave out what may not happen twice, such as opening a port.
     */
    public static boolean isSnapshotCheck() {
        Libraries.load();
        return Native.isSnapshotCheck();
    }

    /** Returns the release of Fulmar, such as {@code 0.2.0}. */
    public static String release() {
        Libraries.load();
        return Native.text(Native.release());
    }
}
