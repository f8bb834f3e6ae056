package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.stop.Unsupported;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * A second vmlinux with full debug information, and a copy of the sources, for gdb. For speed, an ordinary build has
 * only line tables. Both must have the same code.
 */
public record DebugInfo(Build kernel, Path directory) {
    /** The ID is a SHA-1 of all of vmlinux, so it changes with the debug information. */
    private static final int BUILD_ID_BYTES = 20;

    /** The name of the ELF note, which directly precedes the build ID. */
    private static final String BUILD_ID_NOTE = "GNU\0";

    /** The patches under test are untrusted, so gdb may run no embedded script. */
    public List<String> gdbCommands() {
        return List.of(
                "set auto-load no",
                "set substitute-path " + kernel.sourceRoot() + " " + directory.resolve("source"),
                "file " + directory.resolve("vmlinux"));
    }

    /** @throws Unsupported if its code differs from that of {@link #kernel} */
    void store(Path objects, Snapshot sources) throws IOException {
        if (!sameCode(kernel.imageBytes(), Files.readAllBytes(objects.resolve(Make.IMAGE)))) {
            throw new Unsupported("--gdb: the compiler makes other code with -g, so gdb would show wrong values;"
                    + " name fewer files with --debug-info");
        }
        Directories.replaceAtomically(directory, to -> {
            for (String path : kernel.inputs()) {
                if (sources.digestByPath().containsKey(path)) {
                    Path file = to.resolve("source").resolve(path);
                    Files.createDirectories(Directories.parent(file));
                    Files.writeString(file, sources.read(path).text(), StandardCharsets.ISO_8859_1);
                }
            }
            // vmlinux is copied last, or gdb would warn that the sources are newer.
            Files.copy(objects.resolve("vmlinux"), to.resolve("vmlinux"));
        });
    }

    static boolean sameCode(byte[] original, byte[] rebuilt) {
        int firstDifference = Arrays.mismatch(original, rebuilt);
        if (firstDifference < 0) {
            return true;
        }
        // The first difference should be in the build ID, so search backwards from there for the ID's note. The images
        // have the same code if all bytes after the ID are equal.
        int note = new String(original, StandardCharsets.ISO_8859_1).lastIndexOf(BUILD_ID_NOTE, firstDifference);
        int endOfId = note + BUILD_ID_NOTE.length() + BUILD_ID_BYTES;
        if (note < 0 || endOfId > Math.min(original.length, rebuilt.length)) {
            return false;
        }
        return Arrays.equals(original, endOfId, original.length, rebuilt, endOfId, rebuilt.length);
    }
}
