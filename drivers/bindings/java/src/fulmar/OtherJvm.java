package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.NotSerializableException;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Repeats a bench's runs in JVMs that differ from this one. {@link BenchChild} is their program. */
final class OtherJvm {
    /** One of the character sets differs from this JVM's, whichever that is. */
    private static final List<List<String>> DIFFERENCES = List.of(
            List.of("-Duser.language=tr", "-Duser.country=TR", "-Dfile.encoding=ISO-8859-1",
                    "-Duser.timezone=Asia/Kathmandu", "-XX:hashCode=0"),
            List.of("-Duser.language=ar", "-Duser.country=EG", "-Dfile.encoding=UTF-8",
                    "-Duser.timezone=Pacific/Kiritimati", "-XX:hashCode=2"));
    /** The options of this JVM that an application may need. Agents and ports must not be used twice. */
    private static final Pattern PASSED_ON = Pattern.compile(
            "(--add-opens|--add-exports|--enable-preview|-ea|-enableassertions|-Xmx|-Xss|-XX:MaxDirectMemorySize"
                    + "|-D(?!com\\.sun\\.management|java\\.(security\\.manager|system\\.class|class\\.path)|jdk\\.module)).*");
    /** Each try has a chance of one in eight for the wanted order. */
    private static final int TRIES = 120;
    private static final int OUTPUT_MAX = 8192;

    private final ClassLoader loader;
    private final byte[] runs;
    private final List<String> childLines = new ArrayList<>();

    OtherJvm(Bench.Runs runs) {
        loader = runs.factory().getClass().getClassLoader();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream objects = new ObjectOutputStream(bytes)) {
            objects.writeObject(runs);
        } catch (NotSerializableException e) {
            throw new IllegalArgumentException("the factory holds a " + e.getMessage() + ", which cannot go to another JVM: "
                    + "give a constructor, as in Bank::new, of a class that is not inner, or capture only serializable values");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.runs = bytes.toByteArray();
    }

    /** Throws an AssertionError unless the other JVMs have the same outcome. */
    void compare(Bench.Outcome own, Transcript transcript) throws InterruptedException {
        // Each JVM draws the order of Set.of and Map.of, and no option sets it. The first child must have the opposite.
        String wanted = BenchChild.smallOrders(true);
        for (List<String> differences : DIFFERENCES) {
            String digests = null;
            childLines.clear();
            for (int tries = 1; digests == null; tries++) {
                digests = run(differences, tries < TRIES ? wanted : "");
            }
            wanted = "";
            if (!digests.equals(BenchChild.digests(own))) {
                throw new AssertionError("the application " + (digests.startsWith(own.orderDigest() + " ")
                        ? "has other state hashes or snapshots" : "writes other messages") + " in another JVM ("
                        + String.join(" ", differences) + "): let nothing depend on the order of Set.of, Map.of or a hashed "
                        + "collection of enums, on Object.hashCode(), on static variables, or on the default locale, "
                        + "character set or time zone" + transcript.firstDifference(childLines));
            }
        }
    }

    /** Returns the child's digests, or null if its sets do not have the wanted order. */
    private String run(List<String> differences, String wanted) throws InterruptedException {
        try {
            Process child = new ProcessBuilder(command(differences, wanted)).redirectErrorStream(true).start();
            try {
                return serve(child, differences);
            } finally {
                child.destroyForcibly();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the bench cannot run another JVM: " + e.getMessage(), e);
        }
    }

    private static List<String> command(List<String> differences, String wanted) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(PASSED_ON.asMatchPredicate()).forEach(command::add);
        // A killed JVM would leave its file of performance data behind.
        command.addAll(List.of("-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UnlockExperimentalVMOptions", "-XX:-UsePerfData",
                "-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED"));
        command.addAll(differences);
        Path jar = Build.originOf(OtherJvm.class);
        command.addAll(List.of("-cp", jar != null ? jar.toString() : System.getProperty("java.class.path"),
                BenchChild.class.getName(), wanted));
        return command;
    }

    private String serve(Process child, List<String> differences) throws IOException, InterruptedException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(child.getInputStream(), UTF_8));
        DataOutputStream replies = new DataOutputStream(child.getOutputStream());
        StringBuilder output = new StringBuilder();
        for (String line; (line = lines.readLine()) != null; ) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (!line.startsWith(BenchChild.MARK)) {
                output.append(line.isEmpty() ? "" : "\n" + line).delete(0, Math.max(output.length() - OUTPUT_MAX, 0));
                continue;
            }
            String argument = line.substring(BenchChild.MARK.length() + 1);
            switch (line.charAt(BenchChild.MARK.length())) {
                case BenchChild.RUNS -> reply(replies, runs);
                case BenchChild.RESOURCE -> {
                    try (InputStream resource = loader.getResourceAsStream(argument)) {
                        reply(replies, resource == null ? null : resource.readAllBytes());
                    }
                }
                case BenchChild.LINE -> childLines.add(argument);
                case BenchChild.UNWANTED -> {
                    return null;
                }
                case BenchChild.DIGESTS -> {
                    return argument;
                }
                default -> {} // It has finished a run.
            }
        }
        throw new AssertionError("the bench passes in this JVM, but ends with status " + child.waitFor() + " in another ("
                + String.join(" ", differences) + "):" + output);
    }

    private static void reply(DataOutputStream replies, byte[] bytes) throws IOException {
        replies.writeInt(bytes == null ? -1 : bytes.length);
        if (bytes != null) {
            replies.write(bytes);
        }
        replies.flush();
    }
}
