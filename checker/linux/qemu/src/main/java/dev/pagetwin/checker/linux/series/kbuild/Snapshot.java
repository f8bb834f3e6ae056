package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.files.SourceFilter;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.kbuild.files.TreeDigests;
import dev.pagetwin.checker.linux.series.kbuild.files.TreeListing;
import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Path;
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
}
