import fulmar.Application;
import fulmar.Fulmar;
import fulmar.Gateway;
import fulmar.Message;
import fulmar.RunningHash;
import fulmar.SnapshotWriter;
import fulmar.SourceEvent;
import fulmar.Turn;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** tally.cc in Java. Its first lines say what it does. This class has no hashes, and Hashed adds them. */
public class Tally implements Application {
    private static final int DIGEST = 0, MESSAGES = 1, TIMERS = 2, SOURCES = 3, REFUSALS = 4, SKIPS = 5;
    private static final int SWITCHES = 6, HIDDEN = 7, GATEWAYS = 8, CELLS = 32;
    private static final String FAULT = System.getenv().getOrDefault("FAULT", "");
    private static final int VERSION = "3".equals(System.getenv("VERSION")) ? 3 : 2;

    final long[] cells = new long[CELLS];
    final RunningHash running = new RunningHash();
    private int active;
    private int saved;
    private boolean isLive;

    static final class Hashed extends Tally {
        @Override
        public long stateHash() {
            RunningHash hash = new RunningHash();
            hash.add(words(cells));
            return hash.value();
        }

        @Override
        public long runningHash() {
            return running.value();
        }
    }

    Tally() {
        for (int cell = 0; cell < CELLS; cell++) {
            running.add(cell, 0);
        }
    }

    @Override
    public void onMessage(Message message, Turn turn) {
        byte letter = message.data().get(0);
        if (letter == 'x') {
            misbehave();
        }
        note(MESSAGES, message, turn);
        answer(message, turn);
        if (letter == 't') {
            turn.schedule((1L << 63) + message.index(), turn.timeNanos() + 1_000_000);
            turn.schedule(1, turn.timeNanos() + 1);
            turn.schedule(1, turn.timeNanos() + 2);
            turn.cancel(1);
        } else if (letter == 's') {
            turn.send(message.source(), words(cells[DIGEST]));
            turn.publish("");
        } else if (letter == 'l') {
            turn.send(message.source(), new byte[turn.maxLength() + 1]);
        } else if (letter == 'p' && isLive) {
            System.out.println("passed " + message.index());
        }
    }

    @Override
    public void onRefused(Message message, Turn turn) {
        note(REFUSALS, message, turn);
    }

    @Override
    public void onSkipped(Message message, Turn turn) {
        note(SKIPS, message, turn);
        answer(message, turn);
    }

    @Override
    public void onTimer(long timer, Turn turn) {
        note(TIMERS, turn);
        fold(cells[DIGEST], timer);
        turn.publish(words(cells[DIGEST]));
    }

    @Override
    public void onSource(int source, String name, SourceEvent event, Turn turn) {
        note(SOURCES, turn);
        fold(cells[DIGEST], source, event.ordinal(), name);
    }

    @Override
    public void onLive(long index) {
        isLive = true;
        System.out.println("on_live " + index);
    }

    @Override
    public void onVersion(int version) {
        if (active != 0) {
            set(SWITCHES, cells[SWITCHES] + 1);
            fold(cells[DIGEST], active, version);
        }
        active = version;
    }

    @Override
    public boolean save(SnapshotWriter writer, int bytesWanted) {
        return saveOlder(VERSION, writer, bytesWanted);
    }

    @Override
    public boolean saveOlder(int version, SnapshotWriter writer, int bytesWanted) {
        long value = saved == DIGEST && FAULT.equals("forgets") ? 0 : cells[saved];
        writer.write(version == 3 ? words(value, saved) : words(saved, value));
        saved = (saved + 1) % CELLS;
        return saved == 0;
    }

    @Override
    public void load(ByteBuffer record, int version) {
        record.order(ByteOrder.LITTLE_ENDIAN);
        set((int) record.getLong(version == 3 ? 8 : 0), record.getLong(version == 3 ? 0 : 8));
    }

    @Override
    public long hashInterval() {
        return 1024;
    }

    @Override
    public int oldestVersion() {
        return VERSION == 2 ? 1 : 0;
    }

    private static ByteBuffer words(long... words) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * words.length).order(ByteOrder.LITTLE_ENDIAN);
        bytes.asLongBuffer().put(words);
        return bytes;
    }

    private void set(int cell, long value) {
        running.remove(cell, cells[cell]);
        running.add(cell, value);
        cells[cell] = value;
    }

    private void fold(Object... fields) {
        RunningHash hash = new RunningHash();
        hash.add(fields);
        set(DIGEST, hash.value());
    }

    private void note(int calls, Turn turn) {
        set(calls, cells[calls] + 1);
        fold(cells[DIGEST], turn.timeNanos(), turn.maxLength(), turn.version());
    }

    private void note(int calls, Message message, Turn turn) {
        note(calls, turn);
        fold(cells[DIGEST], message.index(), message.timeNanos(), message.source(), message.to(),
                message.sequence(), message.cause(), message.bytes());
    }

    private void answer(Message message, Turn turn) {
        int cell = GATEWAYS + message.source();
        set(cell, cells[cell] + 1);
        ByteBuffer text = ByteBuffer.allocate(message.length() + Long.BYTES * (1 + HIDDEN));
        text.put(message.bytes()).put(words(cells[cell])).put(words(cells).limit(Long.BYTES * HIDDEN)).flip();
        if (text.get(0) == 'x' && FAULT.equals("answers")) {
            text.put(text.limit() - 1, (byte) '!');
        }
        turn.reply(text);
    }

    private void misbehave() {
        switch (FAULT) {
            case "throws" -> throw new IllegalStateException("planted in Java");
            case "crashes" -> Runtime.getRuntime().halt(134);
            case "drifts" -> set(HIDDEN, 1);
            case "exhausts" -> {
                for (List<long[]> hoard = new ArrayList<>(); ; ) {
                    hoard.add(new long[1 << 16]);
                }
            }
            default -> { }
        }
    }

    private static void runGateway(String[] args) throws Exception {
        var options = Gateway.named(args[1]).application("tally").members(args[2]).dir(Path.of(args[3]));
        try (Gateway gateway = (args.length > 4 ? options.bookmark(args[4]) : options.receives()).open()) {
            System.out.println("open " + gateway.previous());
            Map<Long, String> open = new HashMap<>();
            Consumer<Message> print = message -> {
                String kind = switch (message.kind()) {
                    case ANSWERED -> "answers:" + open.remove(message.number());
                    case MESSAGE -> "message";
                    case OWN -> "earlier";
                    default -> throw new IllegalStateException(message.text());
                };
                String hex = HexFormat.of().formatHex(message.bytes());
                System.out.println(kind + " " + message.index() + " " + message.bookmark() + " " + hex);
            };
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line; (line = input.readLine()) != null; ) {
                for (String request : line.split(" ")) {
                    open.put(gateway.request(request, Duration.ofMinutes(10)), request);
                }
                gateway.poll(print);
                System.out.println("sent");
                while (!open.isEmpty()) {
                    gateway.poll(print, Duration.ofSeconds(1));
                }
            }
        }
    }

    public static void main(String[] args) throws Exception {
        if (args.length > 3 && args[0].equals("gateway")) {
            runGateway(args);
        } else {
            System.exit(Fulmar.follow("tally", VERSION, System.getenv("UNHASHED") == null ? Hashed::new : Tally::new, args));
        }
    }
}
