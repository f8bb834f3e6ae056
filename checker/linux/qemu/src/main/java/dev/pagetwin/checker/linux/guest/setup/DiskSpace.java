package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Recognises a full disk, on which every tool seems to be broken. The tools' messages do not help: they may be lost for
 * lack of space, and bubblewrap also reports ENOSPC when user namespaces are disabled.
 */
public final class DiskSpace {
    /** More than the trial of any tool writes. */
    private static final int PROBE_BYTES = 1 << 20;

    private DiskSpace() {}

    public static Optional<String> shortage(Path cache) {
        try {
            Path probe = Files.createTempFile(Files.createDirectories(cache), ".probe-", null);
            try {
                Files.write(probe, new byte[PROBE_BYTES]);
            } finally {
                Files.delete(probe);
            }
            return Optional.empty();
        } catch (IOException e) {
            String reason = Output.reason(e);
            // The error text may be translated, and the free space shows neither a quota nor a lack of inodes.
            boolean full = reason.contains("no space left")
                    || reason.contains("quota")
                    || Files.isWritable(cache) && cache.toFile().getUsableSpace() < PROBE_BYTES;
            if (!full) {
                return Optional.empty();
            }
            return Optional.of(cache + ": the cache's disk is full (" + reason
                    + "); free some space, or name another disk with --cache");
        }
    }
}
