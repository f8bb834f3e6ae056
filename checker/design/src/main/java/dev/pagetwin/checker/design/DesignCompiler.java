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
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/** Compiles a design with javac, in this process. Only this class and {@link DesignSourceTree} need a JDK. */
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

    static String qualifiedName(String packageName, String simpleName) {
        return packageName.isEmpty() ? simpleName : packageName + "." + simpleName;
    }
}
