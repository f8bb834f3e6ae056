package dev.pagetwin.checker.linux.common.host;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Detects damage to cached files, such as a kernel image that a full disk or a crash has cut short. The checksums are
 * kept in a list with one line {@code SIZE:CRC PATH} for each file. Its last line is {@code end}, which shows that the
 * list itself is complete.
 */
public final class Checksums {
    private static final String END = "end";

    private Checksums() {}

    /**
     * Records a file, or the files that a directory has now.
     *
     * @throws IOException if a file cannot be read, or the checksums cannot be written
     */
    public static void record(Path path) throws IOException {
        Path list = list(path);
        Files.deleteIfExists(list);
        List<String> lines = new ArrayList<>();
        for (Path file : Files.isDirectory(path) ? Directories.filesBelow(path) : List.of(path)) {
            lines.add(of(file) + " " + Directories.parent(list).relativize(file.toAbsolutePath()));
        }
        lines.add(END);
        Files.write(list, lines);
    }

    /** Whether this path was recorded, and each of the recorded files is as it was. */
    public static boolean intact(Path path) {
        Path list = list(path);
        try {
            List<String> lines = Files.readAllLines(list);
            for (String line : lines) {
                String[] fields = line.split(" ", 2);
                if (fields.length < 2 || !fields[0].equals(of(list.resolveSibling(fields[1])))) {
                    // The first line that is not a matching checksum must be the end marker.
                    return line.equals(END);
                }
            }
            return false;
        } catch (IOException missing) {
            return false;
        }
    }

    private static Path list(Path path) {
        return Files.isDirectory(path)
                ? path.resolve("checksums")
                : path.resolveSibling(Directories.name(path) + ".checksums");
    }

    private static String of(Path file) throws IOException {
        CRC32C sum = new CRC32C();
        try (InputStream in = Files.newInputStream(file)) {
            long size = in.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), sum));
            return size + ":" + Long.toHexString(sum.getValue());
        }
    }
}
