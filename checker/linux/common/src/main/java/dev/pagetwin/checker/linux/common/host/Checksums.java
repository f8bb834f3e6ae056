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
     * Writes the checksum list for a file, or for all files that are now below a directory.
     *
     * @throws IOException if a file cannot be read, or the checksums cannot be written
     */
    public static void record(Path path) throws IOException {
        Path list = listFileOf(path);
        Files.deleteIfExists(list);
        List<String> lines = new ArrayList<>();
        List<Path> files = Files.isDirectory(path) ? Directories.filesBelow(path) : List.of(path);
        for (Path file : files) {
            lines.add(checksumOf(file) + " " + Directories.parent(list).relativize(file.toAbsolutePath()));
        }
        lines.add(END);
        Files.write(list, lines);
    }

    /** Whether this path has a complete checksum list, and each file on the list still has its checksum. */
    public static boolean intact(Path path) {
        Path list = listFileOf(path);
        try {
            for (String line : Files.readAllLines(list)) {
                if (line.equals(END)) {
                    return true;
                }
                String[] fields = line.split(" ", 2);
                if (fields.length < 2) {
                    return false;
                }
                String recordedChecksum = fields[0];
                Path file = list.resolveSibling(fields[1]);
                if (!recordedChecksum.equals(checksumOf(file))) {
                    return false;
                }
            }
            return false; // the list was cut short before its last line
        } catch (IOException missing) {
            return false;
        }
    }

    /** Where the checksum list is kept: inside a directory, or beside a single file. */
    private static Path listFileOf(Path path) {
        return Files.isDirectory(path)
                ? path.resolve("checksums")
                : path.resolveSibling(Directories.name(path) + ".checksums");
    }

    /** Returns {@code SIZE:CRC} for a file. */
    private static String checksumOf(Path file) throws IOException {
        CRC32C sum = new CRC32C();
        try (InputStream in = Files.newInputStream(file)) {
            long size = in.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), sum));
            return size + ":" + Long.toHexString(sum.getValue());
        }
    }
}
