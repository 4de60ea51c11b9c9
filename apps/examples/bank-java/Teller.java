import fulmar.FulmarException;
import fulmar.Gateway;
import fulmar.NoAnswerException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A gateway brings requests in from outside. This one sends its arguments: java -cp bank.jar Teller "alice 100" */
public final class Teller {
    public static void main(String[] args) throws InterruptedException {
        Gateway.Builder options = Gateway.named("teller").application("bank");
        List<String> requests = List.of(args);
        // Without --cluster FILE, it finds the cluster by FULMAR_CLUSTER, or in the folder of `fulmar dev`.
        if (args.length >= 2 && args[0].equals("--cluster")) {
            options.cluster(Path.of(args[1]));
            requests = requests.subList(2, args.length);
        }
        try (Gateway teller = options.open()) {
            for (String request : requests) {
                System.out.println(teller.call(request, Duration.ofSeconds(15)).text());
            }
        } catch (FulmarException | NoAnswerException | IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }
}
