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
 * Says which design (an implementation under test) to load, and where its class is.
 *
 * @param name the full name of the class, followed by its constructor's arguments, if any: {@code example.Pool(8,true)}
 * @param classpath where to look besides pagetwin itself: jar files and directories
 * @param source the Java file from which pagetwin has compiled the class; null if the design was given as a class
 * @param testLoader the class loader of the JUnit test that has already loaded the design; null outside a test
 */
record DesignRequest(
        String name,
        List<Path> classpath,
        @Nullable DesignSource source,
        @Nullable ClassLoader testLoader) {
    /** A request for a design that was compiled from source. {@code argumentText} is text such as {@code (8,true)}. */
    static DesignRequest forSource(DesignSource source, String argumentText) {
        return new DesignRequest(source.className() + argumentText, source.classpath(), source, /* testLoader= */ null);
    }

    /** A request to reload a class that a JUnit test has already loaded, with the arguments of its constructor. */
    static DesignRequest forLoadedClass(Class<?> type, List<?> arguments) throws DesignException {
        String name = type.getName() + DesignConstructors.formatArguments(type, arguments);
        return new DesignRequest(name, classpathOf(type), /* source= */ null, loaderOf(type));
    }

    /** The jar or directory from which a class was loaded; an empty list if that is not known. */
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

    /** The full name of the class, without the constructor's arguments. */
    String className() {
        return DesignParameters.withoutParameters(name);
    }

    /** Creates the design's class loader. The loader stays open, since the design may load classes at any step. */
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
