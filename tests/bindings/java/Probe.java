import com.sun.management.ThreadMXBean;
import fulmar.Application;
import fulmar.Fulmar;
import fulmar.Message;
import fulmar.SnapshotWriter;
import fulmar.Turn;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Counts and echoes messages. One that begins with ! is a command. The property `name` names the application. */
public final class Probe implements Application {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final List<long[]> HOARD = new ArrayList<>();

    private long count;

    public static void main(String[] args) {
        if (Boolean.getBoolean("embedded")) {
            new Thread(() -> follow(args)).start();
        } else {
            follow(args);
        }
    }

    private static void follow(String[] args) {
        int status = Fulmar.follow(System.getProperty("name", "probe"), 1, Probe::new, args);
        System.out.println("follow has returned");
        System.exit(status);
    }

    static long allocated() {
        return THREADS.getCurrentThreadAllocatedBytes();
    }

    @Override
    public void onMessage(Message message, Turn turn) throws Exception {
        if (message.length() == 0 || message.data().get(0) != '!') {
            count++;
            turn.reply(message.data());
            return;
        }
        switch (message.text()) {
            case "!count" -> turn.reply("" + count);
            case "!allocated" -> turn.reply("" + allocated()); // Only one replica may run.
            case "!publish" -> turn.publish("news " + ++count);
            case "!process" -> turn.reply("" + new ProcessBuilder("sh", "-c", "exit 7").start().waitFor());
            case "!interrupt" -> {
                Thread.currentThread().interrupt();
                turn.reply("interrupted");
            }
            case "!array" -> turn.reply(new byte[Integer.MAX_VALUE]);
            case "!throw" -> Integer.parseInt("thirteen");
            case "!pause" -> {
                Thread.sleep(15_000);
                turn.reply("awake");
            }
            case "!exit" -> System.exit(9);
            case "!hoard" -> {
                while (HOARD.add(new long[1000])) {
                    count++;
                }
            }
            default -> {} // It gets no answer.
        }
    }

    @Override
    public void onSkipped(Message message, Turn turn) {
        enter("onSkipped");
        turn.reply("skipped " + message.text());
    }

    @Override
    public void onLive(long index) {
        enter("onLive");
    }

    private static void enter(String callback) {
        if (callback.equals(System.getProperty("throws"))) {
            throw new ArithmeticException("planted in " + callback);
        }
    }

    @Override
    public boolean save(SnapshotWriter writer, int bytesWanted) {
        writer.write(ByteBuffer.allocate(8).putLong(0, Boolean.getBoolean("forgets") ? 0 : count));
        return true;
    }

    @Override
    public void load(ByteBuffer record, int version) {
        count = record.getLong();
    }

    @Override
    public long stateHash() {
        return count;
    }
}
