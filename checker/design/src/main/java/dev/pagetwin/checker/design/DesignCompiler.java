package dev.pagetwin.checker.design;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.util.JavacTask;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.ForwardingJavaFileObject;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Compiles a design with javac, in this process. Only this class needs a JDK. */
final class DesignCompiler {
    /** Reports need the line numbers of {@code -g}. Sources are preferred, since a compiled class may be stale. */
    private static final List<String> OPTIONS = List.of("-g", "-proc:none", "-nowarn", "-Xprefer:source");

    private DesignCompiler() {}

    /** Returns the full name of the class. {@code directory} is the file's, after following symbolic links. */
    static String compile(Path file, Path directory, List<Path> libraries, Path classes, Consumer<Path> searched) {
        JavaCompiler javac = Objects.requireNonNull(ToolProvider.getSystemJavaCompiler());
        StringWriter messages = new StringWriter();
        try (StandardJavaFileManager files = javac.getStandardFileManager(
                problem -> messages.append(problem + System.lineSeparator()),
                /* locale= */ null,
                StandardCharsets.UTF_8)) {
            setLocations(files, libraries, classes);
            Iterable<? extends JavaFileObject> design = files.getJavaFileObjects(file);

            // First only parse the file, because the search for other sources depends on the file's package.
            JavacTask parseTask = (JavacTask) javac.getTask(
                    new StringWriter(), files, /* diagnosticListener= */ null, OPTIONS, /* classes= */ null, design);
            String packageName = packageOf(parseTask);
            String className = qualifiedName(packageName, DesignSource.simpleNameOf(file));
            if (UnchangedClasses.isShared(className)) {
                throw new BadInput(file + ": found the package " + packageName
                        + ", whose classes come from pagetwin's jar; give the design a package of its own");
            }
            DesignSourceTree tree = new DesignSourceTree(files, directory, packageName, searched);
            boolean succeeded = javac.getTask(
                            messages, tree, /* diagnosticListener= */ null, OPTIONS, /* classes= */ null, design)
                    .call();
            if (!succeeded) {
                throw new JavacError(messages.toString());
            }
            if (!Files.exists(classes.resolve(className.replace('.', '/') + ".class"))) {
                throw new BadInput(file + ": declares no class " + DesignSource.simpleNameOf(file)
                        + "; the design is the class that its file is named after");
            }
            return className;
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be compiled, " + Output.reason(e));
        } catch (RuntimeException e) {
            // javac wraps any error that aborts it.
            if (e.getCause() instanceof BadInput refusal) {
                throw refusal;
            }
            if (e.getCause() instanceof StackOverflowError) {
                throw new BadInput(file + ": cannot be compiled, javac ran out of stack; split the longest expression");
            }
            throw e;
        }
    }

    private static void setLocations(StandardJavaFileManager files, List<Path> libraries, Path classes)
            throws IOException {
        // If both the user and pagetwin's jar have a library, javac uses the user's version.
        List<Path> classpath = new ArrayList<>(libraries);
        classpath.addAll(DesignClassPath.entriesOf(DesignCompiler.class.getClassLoader()));
        files.setLocationFromPaths(StandardLocation.CLASS_PATH, classpath);
        files.setLocationFromPaths(StandardLocation.SOURCE_PATH, List.of());
        files.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
    }

    /** Syntax errors are ignored here, since the real compilation reports them. */
    private static String packageOf(JavacTask task) throws IOException {
        for (CompilationUnitTree unit : task.parse()) {
            ExpressionTree name = unit.getPackageName();
            if (name != null) {
                return name.toString();
            }
        }
        return "";
    }

    private static String qualifiedName(String packageName, String simpleName) {
        return packageName.isEmpty() ? simpleName : packageName + "." + simpleName;
    }

    /**
     * Finds the other sources of a design for javac: its package in the file's directory, and others below the root,
     * which is {@code src} for {@code src/com/arm/Pool.java}. If the directories do not match the package, there is no
     * root.
     */
    private static final class DesignSourceTree extends ForwardingJavaFileManager<StandardJavaFileManager> {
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
                Location location, String packageName, Set<JavaFileObject.Kind> kinds, boolean recurse)
                throws IOException {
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
                    classNames.put(source, qualifiedName(packageName, DesignSource.simpleNameOf(file)));
                    sources.add(source);
                }
            }
            return sources;
        }

        /** The size is checked on reading, since javac lists many files that the design does not use. */
        private JavaFileObject sourceOf(Path file) {
            JavaFileObject source =
                    fileManager.getJavaFileObjects(file).iterator().next();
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
}
