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
 * A kernel's vmlinux with types and variables for some files, and the sources that it was built from. Ordinary builds
 * have only line tables, which makes them faster.
 */
public record DebugInfo(Build kernel, Path directory) {
    /** A SHA-1 of vmlinux, debug information included. */
    private static final int BUILD_ID_BYTES = 20;

    /** The name of the ELF note, which directly precedes the build ID. */
    private static final String BUILD_ID_NOTE = "GNU\0";

    /** The commands that load vmlinux into gdb. A series is untrusted, so no script in its vmlinux may run. */
    public List<String> gdbCommands() {
        return List.of(
                "set auto-load no",
                "set substitute-path " + kernel.sourceRoot() + " " + directory.resolve("source"),
                "file " + directory.resolve("vmlinux"));
    }

    /**
     * Fills the directory with the relinked vmlinux from {@code objects}, and with the kernel's sources.
     *
     * @throws Unsupported if the relinked kernel's code differs from that of {@link #kernel}
     */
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

    /** Returns whether two images are equal but for their build IDs. */
    static boolean sameCode(byte[] original, byte[] rebuilt) {
        int firstDifference = Arrays.mismatch(original, rebuilt);
        if (firstDifference < 0) {
            return true;
        }
        // The first difference must be in a build ID, and all that follows the ID must be equal.
        int note = new String(original, StandardCharsets.ISO_8859_1).lastIndexOf(BUILD_ID_NOTE, firstDifference);
        int endOfId = note + BUILD_ID_NOTE.length() + BUILD_ID_BYTES;
        if (note < 0 || endOfId > Math.min(original.length, rebuilt.length)) {
            return false;
        }
        return Arrays.equals(original, endOfId, original.length, rebuilt, endOfId, rebuilt.length);
    }
}
