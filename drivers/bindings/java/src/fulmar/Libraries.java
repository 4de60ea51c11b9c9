package fulmar;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Loads the native libraries from the jar. Each class loader unpacks them into a new private folder, and deletes that
 * as soon as they are mapped.
 */
final class Libraries {
    /** The glue finds our classes by its file's name, because a fat jar may have moved them to another package. */
    private static final String GLUE = Libraries.class.getPackageName() + ".so";
    /** The files' names, by their names in the jar. */
    private static final Map<String, String> FILES = Map.of("libfulmar_c.so.1", "libfulmar_c.so.1", "libfulmar_jni.so", GLUE);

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
                FILES.values().forEach(name -> folder.resolve(name).toFile().delete());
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
        for (String name : FILES.keySet()) {
            try (InputStream library = Libraries.class.getResourceAsStream("/META-INF/fulmar/" + platform + "/" + name)) {
                if (library == null) {
                    throw new UnsatisfiedLinkError("this jar has no libraries of Fulmar for " + platform
                            + ": use a fulmar.jar that was built on Linux for this processor");
                }
                Files.copy(library, folder.resolve(FILES.get(name)));
            }
        }
        File glue = folder.resolve(GLUE).toFile();
        if (glue.setExecutable(true) && !glue.canExecute()) {
            throw new UnsatisfiedLinkError("cannot load Fulmar's libraries, because " + folder.getParent()
                    + " is mounted noexec: name another folder with -Djava.io.tmpdir=FOLDER");
        }
        try {
            System.load(glue.getPath()); // It finds the C library beside itself.
        } catch (NoClassDefFoundError | NoSuchMethodError e) {
            throw new UnsatisfiedLinkError("cannot load Fulmar's libraries, because a tool has renamed or removed "
                    + e.getMessage() + ": have it keep all classes and members of " + Libraries.class.getPackageName());
        } catch (UnsatisfiedLinkError e) {
            throw new UnsatisfiedLinkError("cannot load Fulmar's libraries (" + e.getMessage()
                    + "): install OpenSSL 3, or use a fulmar.jar that was built on this system");
        }
    }
}
