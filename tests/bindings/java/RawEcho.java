import fulmar.Publication;
import fulmar.Transport;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Sends each datagram back to its sender, with the low 16 bits of its reserved value as text. */
final class RawEcho {
    private RawEcho() {}

    public static void main(String[] arguments) throws Exception {
        try (Transport transport = Transport.open("dir=" + arguments[0])) {
            Publication answers = transport.publish("aeron:udp?raw=true|interface=" + arguments[1], 1);
            transport.subscribe("aeron:udp?raw=true|endpoint=" + arguments[1], 1, message -> {
                byte[] answer = (message.text() + " " + (message.reservedValue() & 0xFFFF)).getBytes(StandardCharsets.UTF_8);
                Cases.check(answers.offer(ByteBuffer.wrap(answer), message.reservedValue()) > 0, "the answer is taken");
            });
            System.out.println("ready");
            while (true) {
                transport.poll(Duration.ofSeconds(1));
            }
        }
    }
}
