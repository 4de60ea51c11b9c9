package fulmar;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Says how the JVM that checks a snapshot is started. It leaves out agents, and options that bind a port or write a file. */
final class CheckingJvm {
    private static final String ONLY_ONCE =
            "(-(javaagent|agentpath|agentlib):|-Xrunjdwp|-Dcom\\.sun\\.management\\.|-Xlog|-XX:StartFlightRecording)";
    private static final Pattern WORD = Pattern.compile("(?<=\0)" + ONLY_ONCE + "[^\0]*\0");
    private static final Pattern IN_VARIABLE = Pattern.compile("(?<!\\S)" + ONLY_ONCE + "\\S*");

    private static final Pattern FILE = Pattern.compile("(?<=\0)@([^@\0][^\0]*)\0");
    private static final Pattern IN_FILE = Pattern.compile("#.*|((?:[^\\s\"'#]+|\"[^\"\n]*\"|'[^'\n]*')++)");
    private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"|'([^']*)'");

    private CheckingJvm() {}

    /** Returns this process's words, each with a zero after it, or none if they cannot be read. */
    static byte[] command() {
        try {
            // This character set keeps every byte.
            String words = new String(Files.readAllBytes(Path.of("/proc/self/cmdline")), ISO_8859_1);
            words = FILE.matcher(words).replaceAll(file -> Matcher.quoteReplacement(expanded(file)));
            return WORD.matcher(words).replaceAll("").getBytes(ISO_8859_1);
        } catch (IOException e) {
            return new byte[0];
        }
    }

    /** Returns the words of an argument file that has such an option. One with escapes stays as it is. */
    private static String expanded(MatchResult file) {
        try {
            String text = Files.readString(Path.of(new String(file.group(1).getBytes(ISO_8859_1), UTF_8)), ISO_8859_1);
            String words = IN_FILE.matcher(text).results().map(each -> each.group(1)).filter(Objects::nonNull)
                    .map(word -> QUOTED.matcher(word).replaceAll("$1$2") + "\0").collect(Collectors.joining());
            return !text.contains("\\") && WORD.matcher("\0" + words).find() ? words : file.group();
        } catch (IOException | InvalidPathException e) {
            return file.group(); // It is a word for the application.
        }
    }

    /** Returns the variables from which a JVM takes further options, as {@code NAME=value}. */
    static byte[] environment() {
        return Native.words(List.of("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS").stream()
                .filter(name -> System.getenv(name) != null)
                .map(name -> name + "=" + IN_VARIABLE.matcher(System.getenv(name)).replaceAll(""))
                .toList());
    }
}
