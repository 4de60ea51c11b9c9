import fulmar.FulmarException;
import fulmar.Gateway;
import fulmar.NoAnswerException;
import java.time.Duration;

/** A gateway brings requests in from outside. This one sends its arguments: java -cp bank.jar Teller "alice 100" */
public final class Teller {
    public static void main(String[] requests) throws InterruptedException {
        // It finds the cluster by FULMAR_CLUSTER, or in the folder of `fulmar dev`.
        try (Gateway teller = Gateway.open("teller", "bank")) {
            for (String request : requests) {
                System.out.println(teller.call(request, Duration.ofSeconds(15)).text());
            }
        } catch (FulmarException | NoAnswerException | IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }
}
