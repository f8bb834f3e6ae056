package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.TreeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Notices changes of the sources in a kernel tree, for {@code run --watch}. The files are too many to compare after
 * each event as {@link Saves} does, so this trusts the paths in the events.
 */
final class TreeWatch implements AutoCloseable {
    /**
     * The paths that a kernel build may read: sources by their suffix, makefiles and Kconfig files, and scripts without
     * a suffix. The pattern names the files that count, and not the files to ignore. Otherwise a report that pagetwin
     * writes into the tree might count as a change, and each run would start the next.
     */
    private static final Pattern SOURCE = Pattern.compile(".*\\.([chS]|rs|lds|tbl|sh|awk|pl|bc|asn1|mk|uc)|.*_shipped"
            + "|(.*/)?(Makefile|Kbuild|Kconfig|localversion)[^/]*|(scripts|arch/arm64/tools)/(.*/)?[a-z][^/.]*");

    private final Path tree;
    private final DirectoryEvents events = new DirectoryEvents();

    /** Starts to watch. Throws {@link BadInput} if there is no such tree, or inotify has too few watches for it. */
    TreeWatch(Path given) {
        try {
            tree = given.toRealPath();
        } catch (IOException e) {
            throw new BadInput("--tree " + given + ": no such directory; give a Linux source tree");
        }
        events.watch(tree);
        for (Path top : DirectoryEvents.entries(tree)) {
            if (Files.isDirectory(top) && TreeFiles.isSource(top)) {
                events.watchAndListFilesBelow(top);
            }
        }
    }

    /**
     * The files in which git records a move of HEAD. A commit changes the series under test without touching a source.
     */
    List<Path> headFiles() {
        Path git = tree.resolve(".git");
        if (Files.isRegularFile(git)) {
            // In a worktree, .git is a file that names the real directory.
            git = tree.resolve(
                    Directories.readLatin1(git).replaceFirst("^gitdir:", "").strip());
        }
        return Files.isDirectory(git) ? List.of(git.resolve("HEAD"), git.resolve("logs/HEAD")) : List.of();
    }

    /** Returns the sources that have changed since the last call, relative to the tree. */
    List<Path> takeChangedSources() {
        List<Path> changed = new ArrayList<>();
        for (Path path : events.takeChangedPaths()) {
            if (!isInKernel(path)) {
                continue;
            }
            changed.addAll(
                    Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                            ? events.watchAndListFilesBelow(path)
                            : List.of(path));
        }
        return changed.stream().map(tree::relativize).filter(this::isSource).toList();
    }

    /** Whether a path is below a top-level entry of the tree that belongs to the kernel's sources. */
    private boolean isInKernel(Path path) {
        return path.startsWith(tree)
                && !path.equals(tree)
                && TreeFiles.isSource(tree.resolve(tree.relativize(path).getName(0)));
    }

    private boolean isSource(Path file) {
        String path = file.toString();
        return SOURCE.matcher(path).matches()
                && !path.contains("include/generated/")
                && KernelBuilder.isSource(tree, path);
    }

    @Override
    public void close() {
        events.close();
    }
}
