package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The sources of one version: the user's tree, which is never written, without its build products, plus an
 * {@link Overlay}. A file whose <em>stamp</em> (inode number, size and ctime) is unchanged is not hashed again.
 */
public final class Snapshot {

    private final Path tree;
    private final Overlay overlay;
    /** A directory that remembers digests between runs: those of single files, and those of whole snapshots. */
    private final Path index;

    private final TreeListing listing;
    private final TreeDigests digestsOnDisk;

    /** The snapshot without an overlay; null in that one itself. */
    private final @Nullable Snapshot disk;

    private @Nullable SortedMap<String, String> digestByPath;

    Snapshot(Path tree, Path index, BuildProgress progress) throws IOException {
        this.tree = tree;
        this.overlay = Overlay.NONE;
        this.index = index;
        this.listing = new TreeListing(tree, index);
        this.digestsOnDisk = new TreeDigests(tree, listing, index, progress::checkStop);
        this.disk = null;
    }

    private Snapshot(Snapshot disk, Overlay overlay) {
        this.tree = disk.tree;
        this.overlay = overlay;
        this.index = disk.index;
        this.listing = disk.listing;
        this.digestsOnDisk = disk.digestsOnDisk;
        this.disk = disk;
    }

    Snapshot withOverlay(Overlay other) {
        Snapshot treeOnDisk = disk == null ? this : disk;
        return new Snapshot(treeOnDisk, other);
    }

    /** Returns a digest of all sources, which does not depend on where the tree is. */
    String digest() throws IOException {
        // The result is cached for each listing and overlay, so an unchanged tree needs no digests of single files.
        Path cacheFile = index.resolve(Digest.of(listing.digest(), overlay.toString()));
        String digest = StateFiles.read(cacheFile);
        if (digest.isEmpty()) {
            digest = Digest.of(digestByPath().toString());
            StateFiles.write(cacheFile, digest);
        }
        return digest;
    }

    /** A digest covers the file's type and its contents. */
    SortedMap<String, String> digestByPath() throws IOException {
        if (digestByPath != null) {
            return digestByPath;
        }
        SortedMap<String, String> digests =
                disk == null ? digestsOnDisk.digestByPath() : new TreeMap<>(disk.digestByPath());
        overlay.files().forEach((path, entry) -> {
            if (entry.kind() == Overlay.Kind.DELETED || SourceFilter.isUnusedOnArm64(path)) {
                digests.remove(path);
            } else {
                digests.put(path, VersionFiles.digestOfFile(entry));
            }
        });
        digestByPath = digests;
        return digests;
    }

    /**
     * Reads a file, and checks that it has not changed since the snapshot was taken.
     *
     * @throws BadInput if it has changed
     */
    Overlay.Entry read(String path) throws IOException {
        Overlay.Entry entry = VersionFiles.read(tree, overlay, path);
        // A file with an unchanged stamp is not hashed again, since hashing every file would take too long.
        if (!hasListedStamp(path)
                && !VersionFiles.digestOfFile(entry).equals(digestByPath().get(path))) {
            throw new BadInput(tree.resolve(path) + ": changed while the tree was being read; run the command again");
        }
        return entry;
    }

    boolean hasListedStamp(String path) {
        return listing.hasListedStamp(path);
    }

    /**
     * The digests of the files in the user's tree. Hashing it takes long, so the file {@code stamps} in {@code index}
     * remembers them by the stamps of the {@code TreeListing}.
     */
    private record TreeDigests(Path tree, TreeListing listing, Path index, Runnable checkStop) {
        private static final int FILES_PER_COMMAND = 1000;

        private static final Duration SHA256SUM_TIMEOUT = Duration.ofMinutes(30);

        /** @throws IOException if a file or the index cannot be accessed */
        SortedMap<String, String> digestByPath() throws IOException {
            Map<String, String> stampByPath = listing.sourceStamps();
            Map<String, String> oldDigestByStamp = StateFiles.readMap(index.resolve("stamps"));
            List<String> pathsToHash = new ArrayList<>();
            stampByPath.forEach((path, stamp) -> {
                if (!oldDigestByStamp.containsKey(stamp) && !Files.isSymbolicLink(tree.resolve(path))) {
                    pathsToHash.add(path);
                }
            });
            Map<String, String> newDigestByPath = hashFiles(pathsToHash);
            Map<String, String> digestByStamp = new HashMap<>(2 * stampByPath.size());
            SortedMap<String, String> digestByPath = new TreeMap<>();
            for (Map.Entry<String, String> file : stampByPath.entrySet()) {
                checkStop.run();
                String path = file.getKey();
                String stamp = file.getValue();
                String digest =
                        newDigestByPath.containsKey(path) ? newDigestByPath.get(path) : oldDigestByStamp.get(stamp);
                if (digest == null) {
                    // A symbolic link, or a file that sha256sum could not read.
                    digest = VersionFiles.digestOfFile(VersionFiles.read(tree, Overlay.NONE, path));
                }
                digestByStamp.put(stamp, digest);
                digestByPath.put(path, digest);
            }
            if (!digestByStamp.equals(oldDigestByStamp)) {
                StateFiles.writeMap(index.resolve("stamps"), digestByStamp);
            }
            return digestByPath;
        }

        /**
         * Leaves out unreadable files. sha256sum is several times as fast as hashing in a JVM that has just started.
         */
        private Map<String, String> hashFiles(List<String> paths) {
            Map<String, String> digests = new HashMap<>();
            for (int from = 0; from < paths.size(); from += FILES_PER_COMMAND) {
                checkStop.run();
                List<String> command = new ArrayList<>(List.of("sha256sum", "--zero", "--"));
                command.addAll(paths.subList(from, Math.min(paths.size(), from + FILES_PER_COMMAND)));
                String output = new Subprocess(command)
                        .inDirectory(tree)
                        .run(index, SHA256SUM_TIMEOUT)
                        .out();
                // sha256sum prints "HASH  PATH" and a NUL for each file. Drop any text after the last NUL: if sha256sum
                // was killed, that text may have only the start of a path.
                String wholeLines = output.substring(0, output.lastIndexOf('\0') + 1);
                for (String line : wholeLines.split("\0")) {
                    String[] fields = line.split("  ", 2);
                    if (fields.length == 2) {
                        String sha256 = fields[0];
                        String path = fields[1];
                        // As in VersionFiles.digestOfFile(), a digest is F (file) or E (executable), then a shortened
                        // hash.
                        char kindLetter =
                                VersionFiles.kindOf(tree.resolve(path)).name().charAt(0);
                        digests.put(path, kindLetter + Digest.ofSha256(sha256));
                    }
                }
            }
            return digests;
        }
    }
}
