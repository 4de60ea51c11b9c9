package fulmar;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The first messages of a bench's run as lines of ASCII, by which two JVMs find where they differ. */
final class Transcript implements Consumer<Message> {
    private static final int LINES_MAX = 10_000;
    private static final int BYTES_MAX = 200;

    final List<String> lines = new ArrayList<>();
    private final Map<Long, String> texts = new HashMap<>();

    @Override
    public void accept(Message message) {
        if (lines.size() < LINES_MAX) {
            StringBuilder text = new StringBuilder("'");
            for (int at = 0; at < Math.min(message.length(), BYTES_MAX); at++) {
                byte each = message.data().get(at);
                text.append(each >= ' ' && each < 127 ? String.valueOf((char) each) : String.format("\\x%02x", each));
            }
            texts.put(message.index(), text.append("' at index ").append(message.index()).toString());
            lines.add(text + (texts.containsKey(message.cause()) ? ", for " + texts.get(message.cause()) : ""));
        }
    }

    /** Returns two lines with the first difference, or nothing if these lines show none. */
    String firstDifference(List<String> other) {
        for (int at = 0; at < Math.min(lines.size(), other.size()); at++) {
            if (!lines.get(at).equals(other.get(at))) {
                return "\nhere:  " + lines.get(at) + "\nthere: " + other.get(at);
            }
        }
        return "";
    }
}
