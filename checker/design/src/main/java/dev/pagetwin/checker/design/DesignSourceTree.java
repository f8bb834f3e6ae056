package dev.pagetwin.checker.design;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The file manager through which javac, run by {@link DesignCompiler}, finds the other sources that a user's Java file
 * refers to. The sources of the file's own package lie beside the file. Other packages are found only if the
 * directories are named after the package, as is usual. They are then looked up below the root of that source tree.
 */
final class DesignSourceTree extends ForwardingJavaFileManager<StandardJavaFileManager> {
    /** The directory of the user's file. */
    private final Path directory;

    private final String designPackage;
    private final @Nullable Path root;
    /** Gets each directory in which javac looks for sources. */
    private final Consumer<Path> searched;
    /** The full class name of each source that was given to javac. */
    private final Map<JavaFileObject, String> classNames = new IdentityHashMap<>();

    DesignSourceTree(StandardJavaFileManager files, Path directory, String designPackage, Consumer<Path> searched) {
        super(files);
        this.directory = directory;
        this.designPackage = designPackage;
        this.root = rootAbove(directory, designPackage);
        this.searched = searched;
    }

    /**
     * The root of the source tree, such as {@code src} for {@code src/com/arm} and the package {@code com.arm}.
     * Null if the directories are not named after the package.
     */
    private static @Nullable Path rootAbove(Path directory, String packageName) {
        if (packageName.isEmpty()) {
            return directory;
        }
        Path relative = Path.of("", packageName.split("\\."));
        return directory.endsWith(relative)
                ? directory.resolve("../".repeat(relative.getNameCount())).normalize()
                : null;
    }

    private @Nullable Path directoryOf(String packageName) {
        if (packageName.equals(designPackage)) {
            return directory;
        }
        // The shared packages always come from pagetwin's jar, and never from the user's sources.
        if (root == null || DesignClassLoader.isShared(packageName + ".")) {
            return null;
        }
        return root.resolve(packageName.replace('.', '/'));
    }

    /** @throws IOException if a directory cannot be listed */
    @Override
    public Iterable<JavaFileObject> list(
            Location location, String packageName, Set<JavaFileObject.Kind> kinds, boolean recurse) throws IOException {
        if (location != StandardLocation.SOURCE_PATH) {
            return super.list(location, packageName, kinds, recurse);
        }
        Path packageDirectory = directoryOf(packageName);
        if (packageDirectory == null) {
            return List.of();
        }
        searched.accept(packageDirectory);
        if (!Files.isDirectory(packageDirectory)) {
            return List.of();
        }
        List<JavaFileObject> sources = new ArrayList<>();
        try (Stream<Path> entries = Files.list(packageDirectory)) {
            for (Path file : entries.filter(DesignSource::isSourceOfClass).toList()) {
                JavaFileObject source =
                        fileManager.getJavaFileObjects(file).iterator().next();
                classNames.put(source, DesignCompiler.qualifiedName(packageName, DesignSource.simpleNameOf(file)));
                sources.add(source);
            }
        }
        return sources;
    }

    @Override
    public String inferBinaryName(Location location, JavaFileObject file) {
        String className = classNames.get(file);
        return className != null ? className : super.inferBinaryName(location, file);
    }
}
