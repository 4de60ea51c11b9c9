package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.zip.CRC32;

/**
 * Names a build by the JVM's release and the contents of the program's classes. A replica parks before an event that
 * has ended the same build, so a corrected class must change the name, and a copy in another folder must not.
 */
final class Build {
    private final Set<Path> seen = new HashSet<>();
    private final CRC32 sum = new CRC32();

    private Build() {}

    /** Covers the class path, the module path, and the place from which this class comes. */
    static String of(Class<?> main) {
        Build build = new Build();
        Path origin = originOf(main);
        Path library = originOf(Build.class);
        // An upgrade of Fulmar's jar is no new program, so it ends no halt.
        if (library != null && !library.equals(origin) && library.toString().endsWith(".jar")) {
            build.add(library);
        }
        String runtime = Runtime.version() + " " + Long.toHexString(build.sum.getValue());
        build.sum.reset();
        if (origin != null) {
            build.add(origin);
        }
        for (String property : new String[] {"java.class.path", "jdk.module.path"}) {
            for (String entry : System.getProperty(property, "").split(File.pathSeparator)) {
                if (!entry.isEmpty()) {
                    build.add(new File(entry).toPath());
                }
            }
        }
        return "java-" + Long.toHexString(build.sum.getValue()) + " on " + runtime;
    }

    /** Returns the jar, the folder or the source file of a class, or null if it has none. */
    static Path originOf(Class<?> type) {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        try {
            return source == null || source.getLocation() == null ? null : Path.of(source.getLocation().toURI());
        } catch (URISyntaxException | IllegalArgumentException | FileSystemNotFoundException e) {
            return null;
        }
    }

    private void add(Path path) {
        try {
            if (!seen.add(path.toRealPath())) {
                return;
            }
            if (Files.isDirectory(path)) {
                addFolder(path.toFile());
            } else if (path.toString().endsWith(".jar")) {
                addJar(path);
            } else {
                sum.update(Files.readAllBytes(path));
            }
        } catch (IOException | UnsupportedOperationException e) {
            // The JVM loads no class from what it cannot read.
        }
    }

    private void addFolder(File folder) {
        File[] files = folder.listFiles();
        if (files == null) {
            return;
        }
        Arrays.sort(files);
        for (File file : files) {
            String name = file.getName();
            boolean isPackage = file.isDirectory() && name.chars().allMatch(Character::isJavaIdentifierPart);
            if (isPackage || name.endsWith(".class") || name.endsWith(".jar")) {
                add(file.toPath());
            }
        }
    }

    /** A jar's directory has each entry's checksum, so even a large one is quick. */
    private void addJar(Path path) throws IOException {
        try (JarFile jar = new JarFile(path.toFile(), false)) {
            jar.stream().forEach(entry -> addText(entry.getName() + " " + entry.getCrc()));
            Manifest manifest = jar.getManifest();
            String others = manifest == null ? null : manifest.getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
            for (String other : others == null || others.isBlank() ? new String[0] : others.trim().split(" +")) {
                add(path.resolveSibling(other));
            }
        }
    }

    private void addText(String text) {
        sum.update(text.getBytes(UTF_8));
    }
}
