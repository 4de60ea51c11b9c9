package fulmar;

import java.io.Serializable;
import java.nio.ByteBuffer;

/**
 * A deterministic state machine on a sequencer's order. Its replicas get the same messages and must compute the same.
 * So it may not depend on clocks, random numbers, threads, static variables, the default locale, or the order of a
 * hashed collection. {@link Bench} finds such dependencies.
 *
 * <p>All calls come from one thread, and may take as long as they need. An exception ends the replica, and an operator
 * can skip the event. An exception in a save or a hash fails only that snapshot or comparison. An
 * {@code OutOfMemoryError} or {@code InterruptedException} always ends the replica. After two ends for lack of memory
 * in one event, the replica parks before it. An interruption justifies no skip.
 */
public interface Application {
    /** Makes an application with an empty state, as {@code Bank::new} does. The bench sends it to other JVMs. */
    @FunctionalInterface
    interface Factory extends Serializable {
        /** Returns a new instance. */
        Application create() throws Exception;
    }

    /** Handles a message to this application or to everybody. Answer a malformed one, and do not throw. */
    void onMessage(Message message, Turn turn) throws Exception;

    /**
     * Writes about {@code bytesWanted} of the state. Equal states must give equal records.
     *
     * @return true if the snapshot is complete; after false this is called again, and nothing else in between
     */
    boolean save(SnapshotWriter writer, int bytesWanted) throws Exception;

    /** Reads one record of a snapshot, before any event. {@code version} is that of the application that wrote it. */
    void load(ByteBuffer record, int version) throws Exception;

    /**
     * Returns a hash of the whole state, computed afresh, as with {@link RunningHash}. It checks snapshots, and
     * replicas compare it. A replica that takes snapshots does not start without it.
     */
    default long stateHash() throws Exception {
        throw new UnsupportedOperationException("this application does not define stateHash()");
    }

    /** Returns a hash that is updated with each change and each load. Replicas then compare it without a pause. */
    default long runningHash() throws Exception {
        throw new UnsupportedOperationException("this application does not define runningHash()");
    }

    /** Returns after how many indexes replicas compare their states, or 0 for the default. It is asked once. */
    default long hashInterval() {
        return 0;
    }

    /** Handles a timer that {@link Turn#schedule} has set. */
    default void onTimer(long timer, Turn turn) throws Exception {}

    /** Notices that a gateway or an application has come or gone. */
    default void onSource(int source, String name, SourceEvent event, Turn turn) throws Exception {}

    /** Notices that the log has refused a message of this application. The text says why. */
    default void onRefused(Message message, Turn turn) throws Exception {}

    /** Takes the place of {@link #onMessage} for a message that an operator has skipped. It may answer the sender. */
    default void onSkipped(Message message, Turn turn) throws Exception {}

    /** Says that the replica has caught up. The index differs between replicas, so the state must not depend on it. */
    default void onLive(long index) throws Exception {}

    /**
     * Returns the oldest version as which this build can act, or 0 if it acts only as its own. Such a build switches
     * in place, and must answer, hash and save exactly as the active version does. It is asked once.
     */
    default int oldestVersion() {
        return 0;
    }

    /** Such a build acts as this version from now on. The first call precedes all loads and events. */
    default void onVersion(int version) throws Exception {}

    /** Does what {@link #save} does, in the layout of the older version to which this one hands over. */
    default boolean saveOlder(int version, SnapshotWriter writer, int bytesWanted) throws Exception {
        throw new UnsupportedOperationException("it cannot write an older layout without saveOlder()");
    }
}
