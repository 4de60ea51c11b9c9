import fulmar.Transport;
import java.time.Duration;

/** Prints quotes until Ctrl-C. For a DPDK port, start `fulmard --port PORT` first: this program attaches to a driver that runs. */
public final class Subscriber {
    private Subscriber() {}

    public static void main(String[] arguments) throws InterruptedException {
        String channel = arguments.length > 0 ? arguments[0] : "aeron:udp?endpoint=0.0.0.0:40123";
        try (Transport transport = Transport.open()) {
            transport.subscribe(channel, Quote.STREAM, message -> System.out.println(Quote.decode(message.data())));
            while (true) {
                transport.poll(Duration.ofSeconds(1));
            }
        }
    }
}
