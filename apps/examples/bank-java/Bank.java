import static java.nio.charset.StandardCharsets.UTF_8;

import fulmar.Application;
import fulmar.Fulmar;
import fulmar.Message;
import fulmar.RunningHash;
import fulmar.SnapshotWriter;
import fulmar.Turn;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An application is a class that receives requests and answers them. It runs as several replicas, which must all
 * compute the same. So it reads no clock, no file and no random number.
 */
public final class Bank implements Application {
    private static final Pattern REQUEST = Pattern.compile("\\s*(\\S+)\\s+([-+]?\\d+)\\s*");
    private static final String MALFORMED = "expected ACCOUNT AMOUNT";

    // The order of a HashMap may change when it is loaded from a snapshot.
    private final Map<String, Long> balances = new TreeMap<>();

    /** One replica of the application. `java -jar bank.jar --help` lists its options. */
    public static void main(String[] args) {
        // Raise the version before you deploy a build that answers differently than the one in production.
        System.exit(Fulmar.follow("bank", /* version= */ 1, Bank::new, args));
    }

    /** A request is a text such as "alice 100" or "alice -30". */
    @Override
    public void onMessage(Message message, Turn turn) {
        turn.reply(book(message.text()));
    }

    /** A replica that starts again loads the newest snapshot. This one has a record for each account. */
    @Override
    public boolean save(SnapshotWriter writer, int bytesWanted) {
        balances.forEach((account, balance) -> writer.write(account + " " + balance));
        return true; // It is complete. After false, this method is called again.
    }

    @Override
    public void load(ByteBuffer record, int version) {
        String[] words = UTF_8.decode(record).toString().split(" ");
        balances.put(words[0], Long.parseLong(words[1]));
    }

    /** Replicas compare this number, and it checks each snapshot. It must cover the whole state. */
    @Override
    public long stateHash() {
        RunningHash hash = new RunningHash();
        balances.forEach(hash::add);
        return hash.value();
    }

    /** A bad request gets an answer too. An exception would stop every replica at that request. */
    private String book(String request) {
        Matcher words = REQUEST.matcher(request);
        if (!words.matches() || words.group(1).getBytes(UTF_8).length > 64) {
            return MALFORMED;
        }
        String account = words.group(1);
        int amount;
        try {
            amount = Integer.parseInt(words.group(2));
        } catch (NumberFormatException tooLarge) {
            return MALFORMED;
        }
        long balance = balances.computeIfAbsent(account, name -> 0L);
        if (balance + amount < 0) {
            return "declined: " + account + " has only " + balance;
        }
        balances.put(account, balance + amount);
        return account + " has " + (balance + amount);
    }
}
