package dev.pagetwin.checker.design;

import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignParameters;
import java.net.MalformedURLException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says which design to load: {@code name} is such as {@code example.Pool(8,true)}. {@code source} is null if it was
 * given as a class, and {@code testLoader} is null outside a JUnit test.
 */
record DesignRequest(
        String name,
        List<Path> classpath,
        @Nullable DesignSource source,
        @Nullable ClassLoader testLoader) {
    static DesignRequest forSource(DesignSource source, String argumentText) {
        return new DesignRequest(source.className() + argumentText, source.classpath(), source, /* testLoader= */ null);
    }

    static DesignRequest forLoadedClass(Class<?> type, List<?> arguments) throws DesignException {
        String name = type.getName() + DesignInstantiator.formatArguments(type, arguments);
        return new DesignRequest(name, classpathOf(type), /* source= */ null, loaderOf(type));
    }

    /** For a class that is only read, and so needs no constructor. */
    static DesignRequest forLoadedClass(Class<?> type) throws DesignException {
        return new DesignRequest(type.getName(), classpathOf(type), /* source= */ null, loaderOf(type));
    }

    private static List<Path> classpathOf(Class<?> type) throws DesignException {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        URL location = source == null ? null : source.getLocation();
        try {
            return location == null ? List.of() : List.of(Path.of(location.toURI()));
        } catch (URISyntaxException | FileSystemNotFoundException e) {
            throw new DesignException("design " + type.getName() + ": is at " + location + ", which is not a file");
        }
    }

    private static ClassLoader loaderOf(Class<?> type) {
        return Objects.requireNonNullElse(type.getClassLoader(), ClassLoader.getSystemClassLoader());
    }

    String className() {
        return DesignParameters.withoutParameters(name);
    }

    /** The loader stays open, since the design may load classes at any step. */
    DesignClassLoader newLoader() throws DesignException {
        ClassLoader parent = testLoader != null ? testLoader : loaderOf(DesignRequest.class);
        return new DesignClassLoader(className(), urls(classpath), parent);
    }

    private static URL[] urls(List<Path> classpath) throws DesignException {
        List<URL> urls = new ArrayList<>();
        for (Path path : classpath) {
            if (!Files.isReadable(path)) {
                throw new DesignException("class path " + path + ": not a readable file or directory");
            }
            try {
                urls.add(path.toUri().toURL());
            } catch (MalformedURLException e) {
                throw new DesignException("class path " + path + ": " + e.getMessage());
            }
        }
        return urls.toArray(URL[]::new);
    }
}
