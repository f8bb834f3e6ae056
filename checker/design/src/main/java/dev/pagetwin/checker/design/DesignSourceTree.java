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
 * Finds the other sources of a design for javac: its package in the file's directory, and others below the root, which
 * is {@code src} for {@code src/com/arm/Pool.java}. If the directories do not match the package, there is no root.
 */
final class DesignSourceTree extends ForwardingJavaFileManager<StandardJavaFileManager> {
    private final Path directory;

    private final String designPackage;
    private final @Nullable Path root;
    private final Consumer<Path> searched;
    private final Map<JavaFileObject, String> classNames = new IdentityHashMap<>();

    DesignSourceTree(StandardJavaFileManager files, Path directory, String designPackage, Consumer<Path> searched) {
        super(files);
        this.directory = directory;
        this.designPackage = designPackage;
        this.root = rootAbove(directory, designPackage);
        this.searched = searched;
    }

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
