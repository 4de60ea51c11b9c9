import fulmar.FulmarException;
import fulmar.TopicReader;
import fulmar.TopicWriter;
import fulmar.Transport;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the topic "t", and prints what a reader gets from the beginning and from each cursor. With a second
 * argument, it prints the error of a reader that lacks messages.
 */
final class TopicCases {
    private static TopicReader reader;

    private TopicCases() {}

    private static List<String> read(Transport transport, String start, List<String> cursors) throws InterruptedException {
        List<String> texts = new ArrayList<>();
        reader = transport.readTopic("t", start, message -> {
            texts.add(message.text());
            cursors.add(reader.cursor());
        });
        while (!texts.contains("c")) {
            transport.poll(Duration.ofSeconds(1));
        }
        reader.close();
        return texts;
    }

    public static void main(String[] arguments) throws Exception {
        try (Transport transport = Transport.open("dir=" + arguments[0])) {
            if (arguments.length > 1) {
                try {
                    read(transport, arguments[1], new ArrayList<>());
                } catch (FulmarException loss) {
                    System.out.println(loss.reason() + " " + loss.getMessage());
                }
                return;
            }
            TopicWriter writer = transport.publishTopic("t");
            ByteBuffer letters = ByteBuffer.wrap(new byte[] {'a', 'b'});
            try {
                writer.sendMany(List.of(letters.slice(0, 1), letters.position(1), ByteBuffer.allocate(1 << 20)), Duration.ofSeconds(10));
                Cases.check(false, "a message that is too long is refused");
            } catch (IllegalArgumentException tooLong) {
                Cases.check(writer.written() == 2, "the messages before it are counted");
            }
            Cases.check(writer.offerMany(List.of()) == 0 && letters.remaining() == 1, "a list's buffers stay as they are");
            long position = writer.send(new byte[] {'c'});
            Cases.check(writer.flush() == position, "the flush returns the last position");
            writer.close();
            List<String> cursors = new ArrayList<>();
            System.out.println(read(transport, "beginning", cursors));
            for (String cursor : cursors.subList(0, 2)) {
                System.out.println(read(transport, cursor, new ArrayList<>()));
            }
        }
    }
}
