package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;

/** The functions of fulmar/c.h, as the glue offers them. Call {@link Libraries#load} first. */
final class Native {
    // The values of fulmar_status that Java tells apart.
    static final int BACK_PRESSURED = 2;
    static final int TOO_LONG = 4;
    static final int INVALID = 5;
    static final int CLOSED = 6;
    static final int BUSY = 7;
    static final int INTERRUPTED = 9;
    static final int NO_MEMORY = 10;

    private Native() {}

    /** The glue calls this for each status but FULMAR_OK. */
    private static void raise(int status, byte[] error, byte[] reason) {
        String text = text(error);
        switch (status) {
            case BACK_PRESSURED -> throw new RefusedException(text);
            case TOO_LONG, INVALID -> throw new IllegalArgumentException(text);
            case CLOSED, BUSY -> throw new IllegalStateException(text);
            case NO_MEMORY -> throw new OutOfMemoryError(text);
            default -> throw new FulmarException(text, text(reason));
        }
    }

    static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }

    /** Returns the bytes of a C string, without the zero. */
    static byte[] word(String word) {
        if (word.indexOf('\0') >= 0) {
            throw new IllegalArgumentException("'" + word.replace("\0", "\\0") + "' has a zero character: remove it");
        }
        return word.getBytes(UTF_8);
    }

    /** Returns C strings in a row, each with its zero. */
    static byte[] words(List<String> words) {
        words.forEach(Native::word);
        return (words.isEmpty() ? "" : String.join("\0", words) + "\0").getBytes(UTF_8);
    }

    static native long bufferAddress(Object directBuffer);
    static native byte[] release();
    static native void copyMessage(long message, long to);
    static native long batchSize(long batch);
    static native void copyBatch(long batch, long to);
    static native byte[] bookmarkText(long[] bookmark);

    static native long clientOpen(byte[] options);
    static native void clientClose(long client);
    static native void clientWait(long client, long timeoutNanos);
    static native void clientWake(long client);

    static native long gatewayOpen(long client, byte[] options);
    static native void gatewayClose(long gateway);
    static native long gatewayTake(long gateway, boolean isRequest, long data, int length, long timeoutNanos);
    /** Returns a batch, or 0 for an empty one. */
    static native long gatewayPoll(long gateway);
    static native void gatewayState(long gateway, long[] state);

    static native long publicationOpen(long client, byte[] channel, int streamId);
    static native long subscriptionOpen(long client, byte[] channel, int streamId);
    static native long topicWriterOpen(long client, byte[] options);
    static native long topicReaderOpen(long client, byte[] options);
    static native void publicationClose(long publication);
    static native void subscriptionClose(long subscription);
    /** These two return a position, or -1 if the caller must wait. {@link #lastError} then says why. */
    static native long publicationOffer(long publication, long data, int length, long reservedValue);
    static native long topicFlush(long publication);
    /** Takes an array of fulmar_bytes, and returns how many were written, or -1. It throws only for the first. */
    static native long publicationOfferMany(long publication, long messages, int count);
    static native byte[] lastError();
    /** Returns a batch, or 0 for an empty one. */
    static native long subscriptionPoll(long subscription);
    static native byte[] topicCursor(long subscription, int count);

    static native long factoryOpen(byte[] name, int version, byte[] build, byte[] checkCommand, byte[] checkEnvironment,
            Object factory);
    static native void factoryClose(long factory);
    static native int fail(byte[] text);

    static native void turnReply(long turn, long data, int length);
    static native void turnSend(long turn, int to, long data, int length);
    static native void turnPublish(long turn, long data, int length);
    static native void turnSchedule(long turn, long timer, long atNanos);
    static native void turnCancel(long turn, long timer);
    static native long turnTime(long turn);
    static native int turnMaxLength(long turn);
    static native int turnVersion(long turn);
    static native void writerWrite(long writer, long data, int length);

    static native long hashSeed();
    static native long hashNumber(long hash, long number);
    static native long hashBytes(long hash, byte[] bytes);

    static native long replicaOpen(long factory, byte[] arguments);
    /** Polls and waits. Returns the exit status, or -1 while the replica runs. */
    static native int replicaStep(long replica);
    static native void replicaStop(long replica);
    static native void replicaClose(long replica);
    static native boolean isSnapshotCheck();

    /** Returns how the replicas differ, or null. */
    static native byte[] benchRun(long factory, long upgrade, boolean staysUpgraded, int replicas, long seed,
            byte[] inputs, long[] lengths, Object watcher, long[] figures);
}
