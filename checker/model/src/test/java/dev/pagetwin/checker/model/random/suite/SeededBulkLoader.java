package dev.pagetwin.checker.model.random.suite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.bulk.Bulk;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;

/** Loads a second copy of the implementation and its checker, with one source file edited and recompiled. */
final class SeededBulkLoader extends URLClassLoader {
    private static final Path SOURCES =
            Path.of(System.getProperty("pagetwin.root"), "impl/src/main/java/dev/pagetwin/impl");

    private SeededBulkLoader(URL... classPath) {
        super(classPath, Bulk.class.getClassLoader());
    }

    /** Replaces the only occurrence of {@code correct} in a class's source, and compiles it into {@code directory}. */
    static SeededBulkLoader compile(Path directory, String sourceFile, String correct, String wrong)
            throws IOException {
        Path original = SOURCES.resolve(sourceFile + ".java");
        String source = Files.readString(original);
        assertThat(source).containsOnlyOnce(correct);
        Path edited = Files.writeString(directory.resolve(original.getFileName()), source.replace(correct, wrong));
        String[] arguments = {
            "-proc:none", "-cp", System.getProperty("java.class.path"), "-d", directory.toString(), edited.toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .as("javac's exit code")
                .isZero();
        return new SeededBulkLoader(
                directory.toUri().toURL(),
                locationOf(Bulk.class),
                locationOf(SuitePart.class),
                locationOf(SeededBulkLoader.class));
    }

    private static URL locationOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("dev.pagetwin.impl.") && !name.startsWith("dev.pagetwin.checker.model.")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
    }
}
