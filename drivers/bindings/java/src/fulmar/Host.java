package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** Holds one instance of an application, and turns the glue's calls into its callbacks. */
final class Host {
    // The Callback of callbacks.cc.
    private static final int ON_MESSAGE = 0;
    private static final int SAVE = 1;
    private static final int LOAD = 2;
    private static final int STATE_HASH = 3;
    private static final int ON_TIMER = 4;
    private static final int ON_SOURCE = 5;
    private static final int ON_REFUSED = 6;
    private static final int ON_SKIPPED = 7;
    private static final int ON_LIVE = 8;
    private static final int ON_VERSION = 9;
    private static final int SAVE_OLDER = 10;
    private static final int RUNNING_HASH = 11;
    private static final int HASH_INTERVAL = 12;
    private static final int OLDEST_VERSION = 13;
    private static final int OVERRIDDEN = 14;
    /** The methods of Application, by those numbers. */
    private static final List<String> METHODS = List.of("onMessage", "save", "load", "stateHash", "onTimer", "onSource",
            "onRefused", "onSkipped", "onLive", "onVersion", "saveOlder", "runningHash", "hashInterval", "oldestVersion");
    private static final SourceEvent[] EVENTS = SourceEvent.values();
    /** Causes may form a cycle. */
    private static final int CAUSES_MAX = 16;

    private final Records record = new Records();
    private final Loan loan = new Loan();
    private final Turn[] turns = new Turn[Loan.RING];
    private final Application application;
    private Message message = Message.ring();
    private int nextTurn;

    Host(Application application) {
        this.application = application;
        Arrays.setAll(turns, i -> new Turn(loan));
    }

    /** The glue calls this. */
    private Host(Application.Factory factory) throws Exception {
        this(Objects.requireNonNull(factory.create(), "the factory has returned null: return an application"));
    }

    /** Returns a native factory, which the caller must close. */
    static long openFactory(String name, int version, String build, Application.Factory factory) {
        if (version < 0) {
            throw new IllegalArgumentException("the version " + version + " is negative: begin with 1");
        }
        return Native.factoryOpen(Native.word(name), version, Native.word(build), CheckingJvm.command(),
                CheckingJvm.environment(), Objects.requireNonNull(factory, "factory"));
    }

    /** The glue calls this. {@code size} is that of the message's record, or the bytes that a save should write. */
    private long call(int callback, long handle, long nativeMessage, long number, int size) throws Exception {
        if (nativeMessage != 0) {
            record.reserve(size, 0);
            Native.copyMessage(nativeMessage, record.address);
            message = message.readNext(record, 0);
        }
        try {
            return dispatch(callback, handle, number, size);
        } finally {
            loan.end();
            message.isValid = false;
        }
    }

    private long dispatch(int callback, long handle, long number, int bytesWanted) throws Exception {
        switch (callback) {
            case ON_MESSAGE -> application.onMessage(message, turn(handle));
            case LOAD -> application.load(message.data(), (int) number);
            case ON_TIMER -> application.onTimer(number, turn(handle));
            case ON_SOURCE -> application.onSource(message.source(), message.text(), EVENTS[(int) number], turn(handle));
            case ON_REFUSED -> application.onRefused(message, turn(handle));
            case ON_SKIPPED -> application.onSkipped(message, turn(handle));
            case ON_LIVE -> application.onLive(number);
            case ON_VERSION -> application.onVersion((int) number);
            default -> {
                return ask(callback, handle, (int) number, bytesWanted);
            }
        }
        return 0;
    }

    private long ask(int callback, long handle, int version, int bytesWanted) throws Exception {
        return switch (callback) {
            case SAVE -> application.save(writer(handle), bytesWanted) ? 1 : 0;
            case SAVE_OLDER -> application.saveOlder(version, writer(handle), bytesWanted) ? 1 : 0;
            case STATE_HASH -> application.stateHash();
            case RUNNING_HASH -> application.runningHash();
            case HASH_INTERVAL -> application.hashInterval();
            case OLDEST_VERSION -> application.oldestVersion();
            case OVERRIDDEN -> overridden();
            default -> throw new AssertionError(callback);
        };
    }

    private Turn turn(long handle) {
        nextTurn = nextTurn + 1 < turns.length ? nextTurn + 1 : 0;
        return loan.begin(turns[nextTurn], handle);
    }

    private SnapshotWriter writer(long handle) {
        return loan.begin(new SnapshotWriter(loan), handle);
    }

    /** Returns a bit for each callback that the application defines. */
    private int overridden() {
        int bits = ~0;
        for (Method method : application.getClass().getMethods()) {
            if (method.getDeclaringClass() == Application.class) {
                bits &= ~(1 << METHODS.indexOf(method.getName()));
            }
        }
        return bits;
    }

    /** The glue calls this with what a callback has thrown. Returns the callback's status. */
    private static int report(Throwable thrown) {
        int status = Native.fail(describe(thrown).replace('\0', ' ').getBytes(UTF_8));
        Throwable cause = thrown;
        for (int i = 0; cause != null && i < CAUSES_MAX; i++, cause = cause.getCause()) {
            // No heap would help with an array that is too long, so that is the event's fault.
            if (cause instanceof OutOfMemoryError && !String.valueOf(cause.getMessage()).matches(".*[Aa]rray (size|length).*")) {
                return Native.NO_MEMORY;
            }
            if (cause instanceof InterruptedException) {
                Thread.currentThread().interrupt();
                return Native.INTERRUPTED;
            }
        }
        return status;
    }

    /** Returns a line with the type, the message, the file and the line, and then the stack trace. */
    private static String describe(Throwable thrown) {
        try {
            StringWriter trace = new StringWriter();
            thrown.printStackTrace(new PrintWriter(trace));
            return thrown.toString().replaceAll("\\R", " ") + place(thrown) + "\n" + trace.toString().stripTrailing();
        } catch (RuntimeException | StackOverflowError e) { // The exception's own methods may be faulty too.
            return thrown.getClass().getName();
        }
    }

    /** Returns the innermost place in the user's code. */
    private static String place(Throwable thrown) {
        String foreign = "(java|javax|jdk|sun)\\..*|" + Pattern.quote(Host.class.getPackageName()) + "\\.[^.]*";
        for (StackTraceElement frame : thrown.getStackTrace()) {
            if (frame.getFileName() != null && !frame.getClassName().matches(foreign)) {
                return " (" + frame.getFileName() + ":" + frame.getLineNumber() + ")";
            }
        }
        return "";
    }
}
