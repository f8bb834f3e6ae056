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
 * Detects cached files that a full disk or a crash has damaged. The list has a line {@code SIZE:CRC PATH} for each
 * file, and then {@code end}, which shows that it is complete itself.
 */
public final class Checksums {
    private static final String END = "end";

    private Checksums() {}

    /** @throws IOException if a file cannot be read, or the checksums cannot be written */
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

    private static Path listFileOf(Path path) {
        return Files.isDirectory(path)
                ? path.resolve("checksums")
                : path.resolveSibling(Directories.name(path) + ".checksums");
    }

    private static String checksumOf(Path file) throws IOException {
        CRC32C sum = new CRC32C();
        try (InputStream in = Files.newInputStream(file)) {
            long size = in.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), sum));
            return size + ":" + Long.toHexString(sum.getValue());
        }
    }
}
