import fulmar.Bench;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs three replicas in memory. They lag, crash and restart from snapshots, differently with each seed, and must all
 * compute the same. So must other JVMs with other hash seeds and locales.
 */
public final class BankTest {
    public static void main(String[] args) throws InterruptedException {
        List<String> requests = new ArrayList<>();
        for (int number = 0; number < 500; number++) {
            requests.add("account" + number % 7 + (number % 3 == 0 ? " -50" : " 30"));
        }
        Bench.of(Bank::new).run(requests);
        System.out.println("all replicas computed the same");
    }
}
