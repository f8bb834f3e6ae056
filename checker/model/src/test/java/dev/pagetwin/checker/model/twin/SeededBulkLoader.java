package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.bulk.TagPattern;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;

/** Loads a second copy of the package of {@link Bulk}, with one source file edited and recompiled. */
final class SeededBulkLoader extends URLClassLoader {
    private static final Path SOURCES =
            Path.of(System.getProperty("pagetwin.root"), "impl/src/main/java/dev/pagetwin/impl/bulk");

    private SeededBulkLoader(URL editedClasses, URL originalClasses) {
        super(new URL[] {editedClasses, originalClasses}, Bulk.class.getClassLoader());
    }

    /** Replaces the only occurrence of {@code correct} in a class's source, and compiles it into {@code directory}. */
    static SeededBulkLoader compile(Path directory, String className, String correct, String wrong) throws IOException {
        String source = Files.readString(SOURCES.resolve(className + ".java"));
        assertThat(source).containsOnlyOnce(correct);
        Path edited = Files.writeString(directory.resolve(className + ".java"), source.replace(correct, wrong));
        String[] arguments = {
            "-proc:none", "-cp", System.getProperty("java.class.path"), "-d", directory.toString(), edited.toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .as("javac's exit code")
                .isZero();
        return new SeededBulkLoader(
                directory.toUri().toURL(),
                Bulk.class.getProtectionDomain().getCodeSource().getLocation());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(Bulk.class.getPackageName()) || name.equals(TagPattern.class.getName())) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
    }
}
