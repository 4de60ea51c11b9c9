import fulmar.Publication;
import fulmar.Transport;
import java.time.Duration;
import java.util.concurrent.TimeoutException;

/** Sends quotes. For a DPDK port, start `fulmard --port PORT` first: this program attaches to a driver that runs. */
public final class Publisher {
    private Publisher() {}

    static void publish(Publication quotes, int count) throws InterruptedException, TimeoutException {
        for (int number = 1; number <= count; number++) {
            // It waits while there is no subscriber, or no room.
            quotes.send(new Quote(number, 1000 + number).encode(), Duration.ofSeconds(10));
        }
    }

    public static void main(String[] arguments) throws InterruptedException, TimeoutException {
        String channel = arguments.length > 0 ? arguments[0] : "aeron:udp?endpoint=localhost:40123";
        try (Transport transport = Transport.open()) {
            publish(transport.publish(channel, Quote.STREAM), arguments.length > 1 ? Integer.parseInt(arguments[1]) : 5);
        }
    }
}
