import fulmar.TopicReader;
import fulmar.Transport;
import java.time.Duration;

/** Does what reader.py does, and joins the live stream. */
public final class Reader {
    private static TopicReader topic;

    private Reader() {}

    public static void main(String[] arguments) throws InterruptedException {
        try (Transport transport = Transport.open()) {
            topic = transport.readTopic("t", arguments[0],
                    message -> System.out.print(message.text().strip() + " " + topic.cursor() + "\n"), "live=true");
            topic.onGap(gap -> System.out.print("gap " + gap.cause() + "\n"));
            while (true) {
                transport.poll(Duration.ofSeconds(1));
            }
        }
    }
}
