package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Decides which copy of a tool, such as QEMU, pagetwin uses: the one in its cache, one on PATH, or a new download from
 * Debian. A copy must pass a <em>trial</em>, which is a short test run.
 */
final class ToolFinder {
    private final KernelCache cache;
    private final DebianDownloads downloads;
    private final Consumer<String> log;
    /** Tells whether the run should end, as after Ctrl-C. */
    private final Stop stop;

    /** Whether tools on PATH may be used. */
    private boolean usesPath = true;

    ToolFinder(KernelCache cache, DebianDownloads downloads, Consumer<String> log, Stop stop) {
        this.cache = cache;
        this.downloads = downloads;
        this.log = log;
        this.stop = stop;
    }

    void ignorePath() {
        usesPath = false;
    }

    boolean usesPath() {
        return usesPath;
    }

    /**
     * Finds a working tool, and returns the result of its trial. If the cache has a copy of the tool, only that copy is
     * tried: either the user has chosen it, or an earlier run has fetched it. Otherwise the programs on PATH are tried,
     * unless PATH is ignored. If no candidate passes, the tool is fetched.
     *
     * @param name the tool's name in the log
     * @param cached the path of the cache's copy, which need not exist
     * @param onPath the copies on PATH
     * @param trial tests a candidate, and throws {@link SetupException} if it does not work
     * @param fetch downloads the tool to {@code cached}
     */
    <T> T findOrFetch(
            String name, Path cached, List<Path> onPath, Function<Path, T> trial, Supplier<Apt.Fetched> fetch) {
        List<Path> candidates = new ArrayList<>();
        if (Files.exists(cached)) {
            candidates.add(cached);
        } else if (usesPath) {
            candidates.addAll(onPath);
        }
        for (Path program : candidates) {
            try {
                return trial.apply(program);
            } catch (SetupException e) {
                if (isInterruptedOrDiskFull()) {
                    throw e;
                }
                log.accept(name + ": passing over " + e.getMessage());
            }
        }
        // Without apt nothing can be fetched, so tell the user that PATH has no working program. If the user has asked
        // to ignore PATH, that would not help, and fetch.get() below reports the missing apt instead.
        if (usesPath && !Apt.isAvailable()) {
            String program = Directories.name(cached);
            throw new SetupException(
                    candidates.isEmpty()
                            ? HostPackages.advice(List.of(program))
                            : "found no working " + program + ", and no apt to fetch another");
        }
        downloads.report(name, fetch.get());
        return trial.apply(cached);
    }

    /** After Ctrl-C or on a full disk every trial fails, which says nothing about the program. */
    boolean isInterruptedOrDiskFull() {
        return stop.shouldStop() || DiskSpace.shortage(cache.root()).isPresent();
    }
}
