package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The program of an {@link OtherJvm}. It gets the application's classes from its parent, because those of a test runner
 * or of the source launcher are on no class path. It asks in marked lines of its output, and reads the replies from its
 * input.
 */
final class BenchChild extends ClassLoader {
    static final String MARK = "\0fulmar ";
    // One of these follows the mark.
    static final char RUNS = 'r';
    static final char RESOURCE = 'c';
    static final char PROGRESS = 'p';
    static final char UNWANTED = 'u';
    static final char LINE = 'l';
    static final char DIGESTS = 'd';
    /** The places in the table of a Map.of with two entries. */
    private static final int SLOTS = 4;

    private final OutputStream requests = new FileOutputStream(FileDescriptor.out);
    private final DataInputStream replies = new DataInputStream(System.in);

    private BenchChild() {
        super(BenchChild.class.getClassLoader());
    }

    /** The argument is the {@link #smallOrders} that this JVM must have, or is empty. */
    public static void main(String[] args) {
        try {
            BenchChild child = new BenchChild();
            if (!args[0].isEmpty() && !args[0].equals(smallOrders(false))) {
                child.tell(UNWANTED, "");
            } else {
                child.run();
            }
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1); // The application may have started threads.
        }
        System.exit(0);
    }

    /**
     * Describes this JVM's order of each Set.of and Map.of with two entries, or the opposite one. If those run the other
     * way, larger ones differ too.
     */
    static String smallOrders(boolean isReversed) {
        StringBuilder orders = new StringBuilder().append(Set.of(0, 1).iterator().next() == 0 != isReversed);
        for (int first = 0; first < SLOTS; first++) {
            for (int second = first + 1; second < SLOTS; second++) {
                orders.append(Map.of(first, 0, second, 0).keySet().iterator().next() == first != isReversed);
            }
        }
        return orders.toString();
    }

    static String digests(Bench.Outcome outcome) {
        return outcome.orderDigest() + " " + outcome.stateDigest();
    }

    private void run() throws IOException, ClassNotFoundException, InterruptedException {
        Thread.currentThread().setContextClassLoader(this);
        Libraries.load();
        try (ObjectInputStream objects = new ObjectInputStream(new ByteArrayInputStream(ask(RUNS, ""))) {
            @Override
            protected Class<?> resolveClass(ObjectStreamClass type) throws ClassNotFoundException {
                return Class.forName(type.getName(), false, BenchChild.this);
            }
        }) {
            Transcript transcript = new Transcript();
            Bench.Outcome outcome = ((Bench.Runs) objects.readObject()).run(transcript, () -> tell(PROGRESS, ""));
            transcript.lines.forEach(line -> tell(LINE, line));
            tell(DIGESTS, digests(outcome));
        }
    }

    private synchronized void tell(char what, String argument) {
        try {
            requests.write(String.join("", "\n", MARK, String.valueOf(what), argument, "\n").getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized byte[] ask(char what, String argument) {
        tell(what, argument);
        try {
            int length = replies.readInt();
            return length < 0 ? null : replies.readNBytes(length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] bytes = ask(RESOURCE, name.replace('.', '/') + ".class");
        if (bytes == null) {
            throw new ClassNotFoundException(name);
        }
        return defineClass(name, bytes, 0, bytes.length);
    }

    @Override
    @SuppressWarnings("deprecation") // Java 17 has no other way to give a URL its handler.
    protected URL findResource(String name) {
        byte[] bytes = ask(RESOURCE, name);
        try {
            return bytes == null ? null : new URL("fulmar", "", -1, name, new URLStreamHandler() {
                @Override
                protected URLConnection openConnection(URL url) {
                    return new URLConnection(url) {
                        @Override
                        public void connect() {}

                        @Override
                        public InputStream getInputStream() {
                            return new ByteArrayInputStream(bytes);
                        }
                    };
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    protected Enumeration<URL> findResources(String name) {
        URL url = findResource(name);
        return Collections.enumeration(url == null ? List.of() : List.of(url));
    }
}
