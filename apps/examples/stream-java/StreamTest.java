import fulmar.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** Sends three quotes through shared memory, and expects them in order. */
public final class StreamTest {
    private StreamTest() {}

    public static void main(String[] arguments) throws InterruptedException, TimeoutException {
        List<Quote> received = new ArrayList<>();
        try (Transport transport = Transport.open()) {
            transport.subscribe("aeron:ipc", Quote.STREAM, message -> received.add(Quote.decode(message.data())));
            Publisher.publish(transport.publish("aeron:ipc", Quote.STREAM), 3);
            while (received.size() < 3 && transport.poll(Duration.ofSeconds(10)) > 0) {
                // The handler collects them.
            }
        }
        if (!received.equals(List.of(new Quote(1, 1001), new Quote(2, 1002), new Quote(3, 1003)))) {
            throw new AssertionError("received " + received);
        }
        System.out.println("ok");
    }
}
