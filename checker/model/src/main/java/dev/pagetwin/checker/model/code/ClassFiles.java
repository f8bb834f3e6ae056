package dev.pagetwin.checker.model.code;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/** Finds the files that hold compiled classes, and takes digests of them to tell whether code has changed. */
public final class ClassFiles {
    private ClassFiles() {}

    public static Path pathOf(URL file) {
        try {
            return Path.of(file.toURI());
        } catch (URISyntaxException _) {
            // The URL has an unescaped character, such as a space, so its path can be used as it is.
            return new File(file.getPath()).toPath();
        }
    }

    public static List<Path> locationsOf(Class<?>... classes) {
        Set<Path> entries = new LinkedHashSet<>();
        for (Class<?> type : classes) {
            CodeSource source = type.getProtectionDomain().getCodeSource();
            URL place = source == null ? null : source.getLocation();
            if (place != null) {
                entries.add(pathOf(place));
            }
        }
        return List.copyOf(entries);
    }

    /**
     * Leaves out a jar's {@code spec-site}: it has a table of search results, which must not count as changed code.
     *
     * @throws BadInput if an entry cannot be read
     */
    public static String digest(List<Path> entries) {
        List<String> parts = new ArrayList<>();
        for (Path entry : entries) {
            if (Files.isDirectory(entry)) {
                filesIn(entry, ".class").forEach(file -> parts.add(Digest.of(Directories.readBytes(file))));
                continue;
            }
            try (ZipFile jar = new ZipFile(entry.toFile())) {
                jar.stream()
                        .filter(file -> !file.getName().startsWith("spec-site/"))
                        .map(file -> file.getName() + " " + file.getCrc())
                        .sorted()
                        .forEach(parts::add);
            } catch (IOException e) {
                throw new BadInput("class path " + entry + ": " + Output.reason(e));
            }
        }
        return Digest.of(parts.toArray(String[]::new));
    }

    /** @throws BadInput if the directory cannot be read */
    public static List<Path> filesIn(Path directory, String suffix) {
        try (Stream<Path> files = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
            return files.filter(file -> file.toString().endsWith(suffix) && Files.isRegularFile(file))
                    .sorted()
                    .toList();
        } catch (IOException | UncheckedIOException e) {
            throw new BadInput("class path " + directory + ": cannot be read, " + e.getMessage());
        }
    }
}
