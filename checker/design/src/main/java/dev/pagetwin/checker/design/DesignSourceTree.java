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
import javax.tools.ForwardingJavaFileObject;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The file manager through which javac, run by {@link DesignCompiler}, finds the other sources that a user's Java file
 * refers to. Sources in the same package are looked up in the file's directory. Sources in other packages are looked up
 * below the root of the source tree. For the file {@code src/com/arm/Pool.java} in the package {@code com.arm}, the
 * root is {@code src}. If the file's directories do not match its package, there is no root, and other packages are not
 * found.
 */
final class DesignSourceTree extends ForwardingJavaFileManager<StandardJavaFileManager> {
    /** The directory of the user's file. */
    private final Path directory;

    /** The package of the user's file. */
    private final String designPackage;
    /** The root of the source tree, or null if there is none. */
    private final @Nullable Path root;
    /** Is called with each directory in which javac looks for sources. */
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

    /** The directory in which to look for a package's sources; null if they are not to be looked for. */
    private @Nullable Path directoryOf(String packageName) {
        if (packageName.equals(designPackage)) {
            return directory;
        }
        // pagetwin's own ("shared") packages always come from its jar, and never from the user's sources.
        if (root == null || UnchangedClasses.isShared(packageName + ".")) {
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
                JavaFileObject source = sourceOf(file);
                classNames.put(source, DesignCompiler.qualifiedName(packageName, DesignSource.simpleNameOf(file)));
                sources.add(source);
            }
        }
        return sources;
    }

    /** The size is checked on reading, since javac lists many files that the design does not use. */
    private JavaFileObject sourceOf(Path file) {
        JavaFileObject source = fileManager.getJavaFileObjects(file).iterator().next();
        return new ForwardingJavaFileObject<>(source) {
            @Override
            public CharSequence getCharContent(boolean ignoreEncodingErrors) throws IOException {
                DesignSource.requireSmall(file);
                return super.getCharContent(ignoreEncodingErrors);
            }
        };
    }

    @Override
    public String inferBinaryName(Location location, JavaFileObject file) {
        String className = classNames.get(file);
        return className != null ? className : super.inferBinaryName(location, file);
    }
}
