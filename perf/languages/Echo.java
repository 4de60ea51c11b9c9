import fulmar.Application;
import fulmar.Fulmar;
import fulmar.Gateway;
import fulmar.Message;
import fulmar.SnapshotWriter;
import fulmar.Turn;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;

/** echo.cc in Java. Its first lines say what it does. */
public final class Echo implements Application {
    private static final ByteBuffer REQUEST = ByteBuffer.allocateDirect(64);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Override
    public void onMessage(Message message, Turn turn) {
        turn.reply(message.data());
    }

    @Override
    public boolean save(SnapshotWriter writer, int bytesWanted) {
        writer.write(REQUEST);
        return true;
    }

    @Override
    public void load(ByteBuffer record, int version) {}

    @Override
    public long stateHash() {
        return 0;
    }

    private static final class Load implements Consumer<Message> {
        private final StringBuilder gaps = new StringBuilder();
        private long answered;

        @Override
        public void accept(Message message) {
            if (message.kind() != Message.Kind.ANSWERED || message.length() != REQUEST.capacity()) {
                throw new IllegalStateException(message.text());
            }
            answered++;
        }

        void run(Gateway gateway, int window, long millis) throws InterruptedException {
            long last = System.nanoTime();
            long end = last + millis * 1_000_000;
            answered = 0;
            gaps.setLength(0);
            for (long sent = 0; last < end || answered < sent; ) {
                for (; last < end && sent - answered < window; sent++) {
                    gateway.request(REQUEST, TIMEOUT);
                }
                for (long before = answered; answered == before; ) {
                    gateway.poll(this, TIMEOUT);
                }
                long now = System.nanoTime();
                gaps.append(' ').append(now - last);
                last = now;
            }
            System.out.println(answered + gaps.toString());
        }
    }

    public static void main(String[] args) throws Exception {
        if (args.length != 3 || !args[0].equals("gateway")) {
            System.exit(Fulmar.follow("echo", 1, Echo::new, args));
        }
        try (Gateway gateway = Gateway.named("load").application("echo").members(args[1]).dir(Path.of(args[2])).open()) {
            System.out.println("open");
            Load load = new Load();
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line; (line = input.readLine()) != null; ) {
                String[] words = line.split(" ");
                load.run(gateway, Integer.parseInt(words[0]), Long.parseLong(words[1]));
            }
        }
    }
}
