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

/** Picks the copy of a tool that passes its trial: the cache's, one on PATH, or a new download. */
final class ToolFinder {
    private final KernelCache cache;
    private final DebianDownloads downloads;
    private final Consumer<String> log;
    private final Stop stop;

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
     * If the cache has a copy, PATH is not tried: the user has chosen that copy, or a run has fetched it.
     *
     * @param trial throws {@link SetupException} if a candidate does not work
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
        // Without apt nothing can be fetched. If PATH is ignored, fetch.get() reports the missing apt.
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
