package fulmar;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Loads the native libraries from the jar. Each class loader unpacks them into a new private folder, and deletes that
 * as soon as they are mapped.
 */
final class Libraries {
    private static final String GLUE = "libfulmar_jni.so";
    private static final List<String> NAMES = List.of("libfulmar_c.so.1", GLUE);

    private static volatile boolean isLoaded;

    private Libraries() {}

    /** It is no static initializer, since that would tell only its first caller what is wrong. */
    static void load() {
        if (!isLoaded) {
            loadOnce();
        }
    }

    private static synchronized void loadOnce() {
        if (isLoaded) {
            return;
        }
        String temporary = System.getProperty("java.io.tmpdir");
        try {
            Path folder = Files.createTempDirectory(Path.of(temporary), "fulmar-").toAbsolutePath();
            try {
                loadThrough(folder);
            } finally {
                NAMES.forEach(name -> folder.resolve(name).toFile().delete());
                folder.toFile().delete();
            }
        } catch (IOException e) {
            throw new UnsatisfiedLinkError("cannot unpack Fulmar's libraries into " + temporary + " (" + e
                    + "): name another folder with -Djava.io.tmpdir=FOLDER");
        }
        isLoaded = true;
    }

    private static void loadThrough(Path folder) throws IOException {
        String platform = System.getProperty("os.name") + "-" + System.getProperty("os.arch");
        for (String name : NAMES) {
            try (InputStream library = Libraries.class.getResourceAsStream("/META-INF/fulmar/" + platform + "/" + name)) {
                if (library == null) {
                    throw new UnsatisfiedLinkError("this jar has no libraries of Fulmar for " + platform
                            + ": use a fulmar.jar that was built on Linux for this processor");
                }
                Files.copy(library, folder.resolve(name));
            }
        }
        File glue = folder.resolve(GLUE).toFile();
        if (glue.setExecutable(true) && !glue.canExecute()) {
            throw new UnsatisfiedLinkError("cannot load Fulmar's libraries, because " + folder.getParent()
                    + " is mounted noexec: name another folder with -Djava.io.tmpdir=FOLDER");
        }
        try {
            System.load(glue.getPath()); // It finds the C library beside itself.
        } catch (UnsatisfiedLinkError e) {
            throw new UnsatisfiedLinkError("cannot load Fulmar's libraries (" + e.getMessage()
                    + "): install libstdc++ and OpenSSL 3, or use a fulmar.jar that was built on this system");
        }
    }
}
