package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ProviderNotFoundException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** The class path of a user's design. */
public final class ClassPath {
    private ClassPath() {}

    /**
     * Reads a class path as {@code java} does: {@code dir/*} is the jars in a directory, an empty entry is the working
     * directory, and missing entries are ignored. If all are missing they are kept, so that loading names the first.
     *
     * @throws BadInput if a directory cannot be listed, or if all entries are wildcards that match no jar
     */
    public static List<Path> parse(String text) {
        List<Path> entries = new ArrayList<>();
        for (String entry : text.split(File.pathSeparator, -1)) {
            // On Windows, a Path cannot hold the star.
            if (entry.equals("*") || entry.endsWith("/*") || entry.endsWith(File.separator + "*")) {
                entries.addAll(jarsIn(Path.of(entry.substring(0, entry.length() - 1))));
            } else {
                entries.add(Path.of(entry.isEmpty() ? "." : entry));
            }
        }
        if (entries.isEmpty()) {
            throw new BadInput("class path " + text + ": found no jar, expected at least one");
        }
        List<Path> existing = entries.stream().filter(Files::exists).toList();
        return existing.isEmpty() ? entries : existing;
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

    /**
     * Packs the contents of the jars and the class files of the directories into one jar. A directory may be the user's
     * home, so its other files stay here.
     *
     * @throws BadInput if an entry cannot be read
     */
    public static byte[] pack(List<Path> entries) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Set<String> packed = new HashSet<>();
        try (ZipOutputStream jar = new ZipOutputStream(bytes)) {
            for (Path entry : entries) {
                if (Files.isDirectory(entry)) {
                    copy(entry, ".class", jar, packed);
                } else {
                    try (FileSystem contents = FileSystems.newFileSystem(entry)) {
                        copy(contents.getPath("/"), "", jar, packed);
                    }
                }
            }
        } catch (IOException | UncheckedIOException | ProviderNotFoundException e) {
            throw new BadInput("class path " + entries + ": cannot be sent to the workers, " + e.getMessage());
        }
        return bytes.toByteArray();
    }

    private static void copy(Path root, String ending, ZipOutputStream jar, Set<String> packed) throws IOException {
        try (Stream<Path> files = Files.walk(root, FileVisitOption.FOLLOW_LINKS)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String name = root.relativize(file).toString().replace(File.separatorChar, '/');
                if (name.endsWith(ending) && !DesignLoader.isShared(name.replace('/', '.')) && packed.add(name)) {
                    jar.putNextEntry(new ZipEntry(name));
                    Files.copy(file, jar);
                }
            }
        }
    }
}
