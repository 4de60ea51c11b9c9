import fulmar.Gateway;
import fulmar.Message;
import fulmar.Publication;
import fulmar.TopicReader;
import fulmar.TopicWriter;
import fulmar.Transport;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.function.Consumer;

/** The jobs of jobs.cc in Java. */
public final class Jobs {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static long bytes;
    private static long wanted;
    private static final Consumer<Message> COUNT = message -> bytes += wanted-- > 0 ? message.length() : 0;

    private interface Action<T> {
        void run(T argument) throws Exception;
    }

    private Jobs() {}

    private static void send(Publication publication, List<ByteBuffer> messages) throws Exception {
        if (messages.size() > 1) {
            publication.sendMany(messages, PATIENCE);
        } else {
            publication.send(messages.get(0), PATIENCE);
        }
    }

    private static void await(Transport transport, long count) throws InterruptedException {
        for (wanted = count; wanted > 0; ) {
            transport.poll(PATIENCE);
        }
    }

    private static void serve(Action<Integer> run) throws Exception {
        for (Scanner input = new Scanner(System.in, "UTF-8"); input.hasNextInt(); bytes = 0) {
            run.run(input.nextInt());
            System.out.println(bytes);
        }
    }

    private static void repeat(int rounds, List<List<ByteBuffer>> steps, Action<List<ByteBuffer>> step) throws Exception {
        for (int round = 0; round < rounds; round++) {
            for (List<ByteBuffer> messages : steps) {
                step.run(messages);
            }
        }
    }

    public static void main(String[] words) throws Exception {
        String target = words[1];
        List<ByteBuffer> all = Arrays.stream(words).skip(3).map(length -> ByteBuffer.allocate(Integer.parseInt(length))).toList();
        List<List<ByteBuffer>> steps = words[2].equals("bulk") ? List.of(all) : all.stream().map(List::of).toList();
        if (words[0].equals("request")) {
            Gateway gateway = Gateway.named("java").application("echo").members(target).open();
            serve(rounds -> repeat(rounds, steps, messages -> {
                messages.forEach(message -> gateway.request(message, PATIENCE));
                for (wanted = messages.size(); wanted > 0; ) {
                    gateway.poll(COUNT, PATIENCE);
                }
            }));
            return;
        }
        Transport transport = Transport.open();
        if (words[0].equals("stream")) {
            int stream = (int) ProcessHandle.current().pid();
            transport.subscribe(target, stream, COUNT);
            Publication publication = transport.publish(target, stream);
            serve(rounds -> repeat(rounds, steps, messages -> {
                send(publication, messages);
                await(transport, messages.size());
            }));
        } else if (words[0].equals("write")) {
            TopicWriter writer = transport.publishTopic(target);
            long length = all.stream().mapToLong(ByteBuffer::remaining).sum();
            serve(rounds -> {
                repeat(rounds, steps, messages -> {
                    send(writer, messages);
                    if (messages.size() == 1) {
                        writer.flush();
                    }
                });
                writer.flush();
                bytes = rounds * length;
            });
        } else {
            serve(rounds -> {
                TopicReader reader = transport.readTopic(target, "beginning", COUNT);
                await(transport, (long) rounds * all.size());
                reader.close();
            });
        }
    }
}
