package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.code.ClassFiles;
import java.io.File;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Parses {@code --classpath}, and lists the entries of a class loader. */
public final class DesignClassPath {
    private DesignClassPath() {}

    /**
     * Reads a class path as {@code java} does: {@code dir/*} is the jars in it, an empty entry is the working
     * directory, and missing entries are dropped. If all are missing they stay, so that an error can name the first.
     *
     * @throws BadInput if a directory cannot be listed, or if all entries are wildcards that match no jar
     */
    public static List<Path> parse(String text) {
        List<Path> entries = new ArrayList<>();
        for (String entry : text.split(File.pathSeparator, -1)) {
            // Look for a wildcard before calling Path.of, which rejects a star on Windows.
            if (entry.equals("*") || entry.endsWith("/*") || entry.endsWith(File.separator + "*")) {
                entries.addAll(jarsIn(Path.of(entry.substring(0, entry.length() - 1))));
            } else {
                entries.add(Path.of(entry.isEmpty() ? "." : entry));
            }
        }
        if (entries.isEmpty()) {
            throw new BadInput("class path " + text + ": has no jar");
        }
        List<Path> existing = entries.stream().filter(Files::exists).toList();
        return existing.isEmpty() ? entries : existing;
    }

    /** The entries, whether they exist or not. A wildcard gives its directory. */
    public static List<Path> pathsToWatch(String text) {
        return Stream.of(text.split(File.pathSeparator, -1))
                .map(entry -> Path.of(entry.replaceFirst("\\*$", "")).toAbsolutePath())
                .toList();
    }

    private static List<Path> jarsIn(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().matches(".*\\.(jar|JAR)"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new BadInput("class path " + directory + ": " + Output.reason(e));
        }
    }

    /** The existing entries, the parents' first. A null loader gives the JVM's class path. */
    static List<Path> entriesOf(@Nullable ClassLoader loader) {
        if (loader == null) {
            return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                    .filter(entry -> !entry.isEmpty())
                    .map(Path::of)
                    .filter(Files::exists)
                    .toList();
        }
        List<Path> entries = new ArrayList<>(entriesOf(loader.getParent()));
        if (loader instanceof URLClassLoader withUrls) {
            Stream.of(withUrls.getURLs())
                    .filter(url -> url.getProtocol().equals("file"))
                    .map(ClassFiles::pathOf)
                    .filter(Files::exists)
                    .forEach(entries::add);
        }
        return entries;
    }
}
