package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.patch.TreeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The files of the user's tree, each with a stamp that every edit changes: {@code INODE:SIZE:CTIME}. */
final class TreeListing {
    /** A file changed within this time gets a stamp that never matches again. */
    private static final int RECENT_SECONDS = 2;

    private static final Duration FIND_TIMEOUT = Duration.ofMinutes(30);

    private final Path tree;

    private final String listing;

    private final String digest;

    private @Nullable Map<String, String> sourceStamps;

    /** @throws IOException if the top directory of the tree cannot be read */
    TreeListing(Path tree, Path scratch) throws IOException {
        this.tree = tree;
        this.listing = runFind(tree, scratch);
        this.digest = Digest.of(listing);
    }

    /** Returns {@code STAMP\0PATH\0} for each file. */
    private static String runFind(Path tree, Path scratch) throws IOException {
        List<String> command = new ArrayList<>(List.of("find", "-H"));
        // Search only those entries of the top directory that belong to the kernel, and not patches or reports.
        try (Stream<Path> top = Files.list(tree)) {
            top.filter(TreeFiles::isPartOfKernel)
                    .map(Directories::name)
                    .sorted()
                    .forEach(command::add);
        }
        // Do not enter hidden directories, or those of generated headers.
        String skipGenerated = "-type d ( -name .* -o -path include/config -o -path *include/generated ) -prune -o";
        String printStamp = "( -type f -o -type l ) -printf %i:%s:%C@";
        // A file that has just changed could change again within the same tick of the clock, so its stamp gets a random
        // suffix. In find's syntax, "! A -o B" means "if A, then do B".
        long recent = Instant.now().getEpochSecond() - RECENT_SECONDS;
        String markRecent = "( ! -newerct @" + recent + " -o -printf :" + UUID.randomUUID() + " )";
        String printPath = "-printf \\0%p\\0";
        String expression = String.join(" ", skipGenerated, printStamp, markRecent, printPath);
        command.addAll(List.of(expression.split(" ")));
        Subprocess.Result result = new Subprocess(command).inDirectory(tree).run(scratch, FIND_TIMEOUT);
        if (!result.succeeded()) {
            throw new BadInput(tree + ": cannot be read, " + result.errorLine());
        }
        return result.out();
    }

    /** Differs in each listing that has a very recently changed file. */
    String digest() {
        return digest;
    }

    /** Leaves out build products, and files that arm64 never needs. */
    Map<String, String> sourceStamps() {
        if (sourceStamps != null) {
            return sourceStamps;
        }
        String[] fields = listing.split("\0");
        Map<String, String> listed = new LinkedHashMap<>(fields.length);
        for (int i = 0; i + 1 < fields.length; i += 2) {
            String stamp = fields[i];
            String path = fields[i + 1];
            if (!SourceFilter.isUnusedOnArm64(path)) {
                listed.put(path, stamp);
            }
        }
        Map<String, String> sources = new LinkedHashMap<>(listed);
        sources.keySet().removeIf(path -> SourceFilter.isGenerated(path, listed::containsKey));
        sourceStamps = sources;
        return sources;
    }

    /** Always false for a file that had only just changed when it was listed, since its stamp got a random suffix. */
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
}
