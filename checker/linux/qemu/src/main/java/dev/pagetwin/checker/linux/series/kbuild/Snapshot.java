package dev.pagetwin.checker.linux.series.kbuild;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.TreeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The sources of one version of the kernel. They are the user's tree without its build products, plus an {@link
 * Overlay}, which holds the files that a patch series changes, adds or deletes. The digest of a snapshot is the main
 * part of a kernel's cache key. The user's tree is never written.
 *
 * <p>Hashing a whole tree takes long. So the tree is listed once, with a <em>stamp</em> for each file: its inode, size
 * and ctime, which every edit changes. The <em>index</em>, a directory in the cache, remembers the digest that belongs
 * to each stamp. Only files with a new stamp are hashed.
 *
 * <p>The constructor makes the snapshot of the tree as it is on disk. {@link #with} derives the snapshot of each
 * version from it, so all versions share one listing.
 */
public final class Snapshot {
    /** The suffixes of files that a build or a patch tool has made. */
    private static final Set<String> PRODUCT_SUFFIXES = Set.of(
            "o", "a", "s", "i", "ko", "mod", "dtb", "dtbo", "order", "gcno", "dwo", "su", "lst", "pyc", "orig", "rej");
    /** Generated files for which kbuild leaves no .cmd file. */
    private static final Set<String> PRODUCT_NAMES = Set.of(
            "utsversion-tmp.h",
            "devicetable-offsets.h",
            "config_data",
            "av_permissions.h",
            "flask.h",
            "hyp_constants.h",
            "x509.genkey",
            "signing_key.pem",
            "dtbs-list");

    /**
     * The files that an arm64 kernel never needs, a third of the tree: documentation, selftests, perf, and the device
     * trees and code of other architectures. The pattern spares {@code Documentation/Kconfig}, the code of 32-bit arm,
     * and the Kconfig files and tables of other architectures, since the build may read them.
     */
    private static final Pattern UNUSED =
            Pattern.compile("Documentation/(?!Kconfig).*|tools/(testing/selftests|perf)/.*"
                    + "|arch/(?!arm64/)[^/]+/boot/dts/.*\\.dts.?|arch/(?!arm)[^/]+/.*\\.[chS]");

    /** The stamp of a file that is younger than this is not trusted. */
    private static final int RECENT_SECONDS = 2;

    /** The most paths on one command line of sha256sum. */
    private static final int FILES_PER_COMMAND = 1000;

    /** The time limit for one run of find or sha256sum. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(30);

    private final Path tree;
    private final Overlay overlay;
    /**
     * The directory that remembers digests between runs. It has the digest of each file, by the file's stamp, and the
     * digest of each whole version.
     */
    private final Path index;

    private final BuildProgress progress;
    /** The output of {@link #list}. */
    private final String listing;

    private final String listingDigest;
    /**
     * The snapshot of the tree on disk from which {@link #with} has derived this snapshot. Null if this snapshot is
     * itself the snapshot of the tree on disk.
     */
    private final @Nullable Snapshot disk;
    /** The cached result of {@link #files()}. */
    private @Nullable SortedMap<String, String> files;
    /** The cached result of {@link #sourceStamps()}. */
    private @Nullable Map<String, String> sourceStamps;

    /**
     * Lists a tree's files.
     *
     * @param index a directory that remembers this tree's digests between runs
     */
    Snapshot(Path tree, Path index, BuildProgress progress) throws IOException {
        this.tree = tree;
        this.overlay = Overlay.NONE;
        this.index = index;
        this.progress = progress;
        this.listing = list(tree, index);
        this.listingDigest = Digest.of(listing);
        this.disk = null;
    }

    private Snapshot(Snapshot disk, Overlay overlay) {
        this.tree = disk.tree;
        this.overlay = overlay;
        this.index = disk.index;
        this.progress = disk.progress;
        this.listing = disk.listing;
        this.listingDigest = disk.listingDigest;
        this.disk = disk;
    }

    /** Whether no arm64 Image is made from this file; see {@link #UNUSED}. */
    static boolean isUnused(String path) {
        return UNUSED.matcher(path).matches();
    }

    /** Returns the snapshot of the tree on disk plus another overlay. The overlay of this snapshot plays no part. */
    Snapshot with(Overlay other) {
        Snapshot treeOnDisk = disk == null ? this : disk;
        return new Snapshot(treeOnDisk, other);
    }

    /**
     * Lists the files of a tree with find. The result has {@code STAMP\0PATH\0} for each file. The directory {@code
     * scratch} is for temporary files.
     */
    private static String list(Path tree, Path scratch) throws IOException {
        List<String> command = new ArrayList<>(List.of("find", "-H"));
        // Search only those entries of the top directory that belong to the kernel, and not patches or reports.
        try (Stream<Path> top = Files.list(tree)) {
            top.filter(TreeFiles::isSource).map(Directories::name).sorted().forEach(command::add);
        }
        // Do not enter hidden directories, or those of generated headers.
        String skipGenerated = "-type d ( -name .* -o -path include/config -o -path *include/generated ) -prune -o";
        // For each file or link, print INODE:SIZE:CTIME.
        String printStamp = "( -type f -o -type l ) -printf %i:%s:%C@";
        // A very recent file could change again within one tick of its ctime, and so keep its stamp. The expression
        // means "the file is old, or else print a random suffix". No later run gets the same suffix, so no later run
        // trusts the digest of this stamp.
        long recent = Instant.now().getEpochSecond() - RECENT_SECONDS;
        String markRecent = "( ! -newerct @" + recent + " -o -printf :" + UUID.randomUUID() + " )";
        String printPath = "-printf \\0%p\\0";
        String expression = String.join(" ", skipGenerated, printStamp, markRecent, printPath);
        command.addAll(List.of(expression.split(" ")));
        Subprocess.Result result = new Subprocess(command).in(tree).run(scratch, COMMAND_TIMEOUT);
        if (!result.succeeded()) {
            throw new BadInput(tree + ": cannot be read, " + result.errorLine());
        }
        return result.out();
    }

    /**
     * Returns whether a file is a <em>product</em>: a file that a build, an editor or a run of pagetwin has made.
     *
     * @param exists tells which other paths the tree has
     */
    public static boolean isProduct(String path, Predicate<String> exists) {
        int nameStart = path.lastIndexOf('/') + 1;
        String name = path.substring(nameStart);
        String suffix = name.substring(name.lastIndexOf('.') + 1);
        return name.startsWith(".")
                || name.endsWith("~")
                || name.endsWith(".mod.c")
                || name.endsWith(".tab.h")
                || name.endsWith(".tab.c")
                || name.contains(".asn1.")
                // A report, counterexample or reproducer that pagetwin has written.
                || TreeFiles.isOutput(path, exists)
                || PRODUCT_NAMES.contains(name)
                || PRODUCT_SUFFIXES.contains(suffix)
                // kbuild leaves a file .NAME.cmd beside most files that it generates.
                || exists.test(path.substring(0, nameStart) + "." + name + ".cmd");
    }

    /** Returns a digest of all sources, which does not depend on where the tree is. */
    String digest() throws IOException {
        // The result is cached for each listing and overlay, so an unchanged tree needs no digests of single files.
        Path cacheFile = index.resolve(Digest.of(listingDigest, overlay.toString()));
        // A missing file reads as the empty string.
        String digest = StateFiles.read(cacheFile);
        if (digest.isEmpty()) {
            digest = Digest.of(files().toString());
            StateFiles.write(cacheFile, digest);
        }
        return digest;
    }

    /** Returns the digest of each source file, by path; see {@link #digestOfFile}. */
    SortedMap<String, String> files() throws IOException {
        if (files != null) {
            return files;
        }
        SortedMap<String, String> digests = disk == null ? filesOnDisk() : new TreeMap<>(disk.files());
        overlay.files().forEach((path, entry) -> {
            if (entry.kind() == Overlay.Kind.DELETED || isUnused(path)) {
                digests.remove(path);
            } else {
                digests.put(path, digestOfFile(entry));
            }
        });
        files = digests;
        return digests;
    }

    /** Returns the digest of each source in the user's tree. Only files with a new stamp are read. */
    private SortedMap<String, String> filesOnDisk() throws IOException {
        Map<String, String> stampByPath = sourceStamps();
        Map<String, String> oldDigestByStamp = StateFiles.readMap(index.resolve("stamps"));
        List<String> pathsToHash = new ArrayList<>();
        stampByPath.forEach((path, stamp) -> {
            if (!oldDigestByStamp.containsKey(stamp) && !Files.isSymbolicLink(tree.resolve(path))) {
                pathsToHash.add(path);
            }
        });
        Map<String, String> newDigestByPath = hashFiles(pathsToHash);
        // Build the new index, and the result. The capacity is large enough to avoid rehashing.
        Map<String, String> digestByStamp = new HashMap<>(2 * stampByPath.size());
        SortedMap<String, String> digestByPath = new TreeMap<>();
        for (Map.Entry<String, String> file : stampByPath.entrySet()) {
            progress.checkStop();
            String path = file.getKey();
            String stamp = file.getValue();
            String digest = newDigestByPath.containsKey(path) ? newDigestByPath.get(path) : oldDigestByStamp.get(stamp);
            if (digest == null) {
                // A symbolic link, or a file that sha256sum could not read.
                digest = digestOfFile(read(tree, Overlay.NONE, path));
            }
            digestByStamp.put(stamp, digest);
            digestByPath.put(path, digest);
        }
        if (!digestByStamp.equals(oldDigestByStamp)) {
            StateFiles.writeMap(index.resolve("stamps"), digestByStamp);
        }
        return digestByPath;
    }

    /** Returns the stamp of each listed file, by path. {@link #UNUSED} files and build products are left out. */
    private Map<String, String> sourceStamps() {
        if (disk != null) {
            return disk.sourceStamps();
        }
        if (sourceStamps != null) {
            return sourceStamps;
        }
        String[] fields = listing.split("\0");
        Map<String, String> listed = new LinkedHashMap<>(fields.length);
        for (int i = 0; i + 1 < fields.length; i += 2) {
            String stamp = fields[i];
            String path = fields[i + 1];
            if (!isUnused(path)) {
                listed.put(path, stamp);
            }
        }
        Map<String, String> sources = new LinkedHashMap<>(listed);
        sources.keySet().removeIf(path -> isProduct(path, listed::containsKey));
        sourceStamps = sources;
        return sources;
    }

    /**
     * Hashes regular files, and returns their digests by path. Unreadable files are left out. This runs sha256sum,
     * which is several times as fast as a cold JVM.
     */
    private Map<String, String> hashFiles(List<String> paths) {
        Map<String, String> digests = new HashMap<>();
        for (int from = 0; from < paths.size(); from += FILES_PER_COMMAND) {
            progress.checkStop();
            List<String> command = new ArrayList<>(List.of("sha256sum", "--zero", "--"));
            command.addAll(paths.subList(from, Math.min(paths.size(), from + FILES_PER_COMMAND)));
            String output =
                    new Subprocess(command).in(tree).run(index, COMMAND_TIMEOUT).out();
            // Each line is "HASH  PATH" and a NUL.
            // If sha256sum was killed, its last line may name only the start of a path.
            String wholeLines = output.substring(0, output.lastIndexOf('\0') + 1);
            for (String line : wholeLines.split("\0")) {
                String[] fields = line.split("  ", 2);
                if (fields.length == 2) {
                    String sha256 = fields[0];
                    String path = fields[1];
                    // Give the digest the same form as digestOfFile() does.
                    char kindLetter = kind(tree.resolve(path)).name().charAt(0);
                    digests.put(path, kindLetter + Digest.ofSha256(sha256));
                }
            }
        }
        return digests;
    }

    private static Overlay.Kind kind(Path regularFile) {
        return regularFile.toFile().canExecute() ? Overlay.Kind.EXECUTABLE : Overlay.Kind.FILE;
    }

    /**
     * Returns a file as it was when the snapshot was taken.
     *
     * @throws BadInput if it has changed since
     */
    Overlay.Entry read(String path) throws IOException {
        Overlay.Entry entry = read(tree, overlay, path);
        // A file with an unchanged stamp is not hashed again, since hashing every file would take too long.
        if (!hasListedStamp(path) && !digestOfFile(entry).equals(files().get(path))) {
            throw new BadInput(tree.resolve(path) + ": changed while the tree was being read; run the command again");
        }
        return entry;
    }

    /**
     * Whether a file of the tree still has the stamp that {@link #list} gave it. Always false for a file that had only
     * just been changed when it was listed, since its stamp got a random suffix.
     */
    boolean hasListedStamp(String path) {
        try {
            Map<String, Object> stat =
                    Files.readAttributes(tree.resolve(path), "unix:ino,size,ctime", LinkOption.NOFOLLOW_LINKS);
            if (!(stat.get("ctime") instanceof FileTime ctime)) {
                return false;
            }
            Instant changed = ctime.toInstant();
            // Write the stamp as find does, which prints the ctime with ten decimal places.
            String time = String.format(Locale.ROOT, "%d.%09d0", changed.getEpochSecond(), changed.getNano());
            String stamp = stat.get("ino") + ":" + stat.get("size") + ":" + time;
            return stamp.equals(sourceStamps().get(path));
        } catch (IOException vanished) {
            return false;
        }
    }

    /**
     * Returns a file of the overlay, or else of the tree as it is now. A missing file has the kind {@code DELETED}.
     *
     * @throws IOException if the file cannot be read
     * @throws BadInput for a symbolic link that leaves the tree
     */
    public static Overlay.Entry read(Path tree, Overlay overlay, String path) throws IOException {
        Overlay.Entry entry = overlay.files().get(path);
        if (entry != null) {
            return entry;
        }
        Path file = tree.resolve(path);
        if (Files.isSymbolicLink(file)) {
            Path parent = Directories.parent(file);
            Path target = parent.resolve(Files.readSymbolicLink(file)).normalize();
            // A link that leaves the tree is refused, since edits of its target would not change the digest.
            if (!target.startsWith(tree) && Files.exists(file)) {
                throw new BadInput(file + ": links to " + target + ", which is outside the tree");
            }
            // The text of a link is its target, relative to the link's directory.
            String relativeTarget =
                    target.equals(parent) ? "." : parent.relativize(target).toString();
            return new Overlay.Entry(Overlay.Kind.SYMLINK, relativeTarget);
        }
        if (!Files.isRegularFile(file)) {
            return new Overlay.Entry(Overlay.Kind.DELETED, "");
        }
        // ISO-8859-1 maps each byte to one character, so any contents are preserved.
        return new Overlay.Entry(kind(file), Files.readString(file, ISO_8859_1));
    }

    /**
     * Returns a file's digest. It is a letter for the kind of file (F for a regular file, E for an executable, S for a
     * symbolic link), followed by a hash of the contents.
     */
    private static String digestOfFile(Overlay.Entry entry) {
        return entry.kind().name().charAt(0) + Digest.of(entry.text().getBytes(ISO_8859_1));
    }
}
