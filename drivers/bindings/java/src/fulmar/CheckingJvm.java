package fulmar;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Says how the JVM that checks a snapshot is started. It leaves out agents, and options that bind a port or write a file. */
final class CheckingJvm {
    private static final String ONLY_ONCE =
            "(-(javaagent|agentpath|agentlib):|-Xrunjdwp|-Dcom\\.sun\\.management\\.|-Xlog|-XX:StartFlightRecording)";
    private static final Pattern WORD = Pattern.compile("(?<=\0)" + ONLY_ONCE + "[^\0]*\0");
    private static final Pattern IN_VARIABLE = Pattern.compile("(?<!\\S)" + ONLY_ONCE + "\\S*");

    private CheckingJvm() {}

    /** Returns this process's words, each with a zero after it, or none if they cannot be read. */
    static byte[] command() {
        try {
            // This character set keeps every byte.
            String words = new String(Files.readAllBytes(Path.of("/proc/self/cmdline")), ISO_8859_1);
            return WORD.matcher(words).replaceAll("").getBytes(ISO_8859_1);
        } catch (IOException e) {
            return new byte[0];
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
