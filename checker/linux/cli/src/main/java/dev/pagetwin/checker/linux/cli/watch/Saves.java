package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.host.FileWatch;
import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The files of {@code run --watch}, for {@link FileWatch}. A tree is too large to poll, so inotify reports on it. */
final class Saves implements AutoCloseable {
    private static final Duration QUIET_PERIOD = Duration.ofMillis(100);

    private final Stamps stamps;
    private final FileWatch<Input> watch;

    record Changes(List<Path> tests, SortedSet<Path> kernelFiles) {}

    private record Input(Path path, boolean isTest) {}

    Saves(Watch.Inputs inputs) {
        this.stamps = new Stamps(inputs);
        this.watch = new FileWatch<>(QUIET_PERIOD, stamps::poll);
    }

    void start() {
        stamps.stampFiles();
        watch.begin();
    }

    List<Path> tests() {
        return stamps.ofFiles.keySet().stream()
                .filter(Input::isTest)
                .map(Input::path)
                .toList();
    }

    /** Returns null if the user interrupts. */
    @Nullable
    Changes await(Stop stop) {
        for (Set<Input> saved = watch.awaitSave(stop); !saved.isEmpty(); saved = watch.awaitSave(stop)) {
            Changes changes = changesOf(saved);
            // If the user has only deleted a test, there is nothing to run.
            if (!changes.tests().isEmpty() || !changes.kernelFiles().isEmpty()) {
                return changes;
            }
        }
        return null;
    }

    private Changes changesOf(Set<Input> saved) {
        return new Changes(
                tests().stream()
                        .filter(test -> saved.contains(new Input(test, /* isTest= */ true)))
                        .toList(),
                new TreeSet<>(saved.stream()
                        .filter(input -> !input.isTest())
                        .map(Input::path)
                        .toList()));
    }

    private static final class Stamps {
        private final WatchedFiles files;
        private final @Nullable TreeWatch treeWatch;
        private final Map<Input, String> ofFiles = new LinkedHashMap<>();

        /** The stamp of a source is the number of the last event that named it. */
        private final Map<Input, String> ofSources = new HashMap<>();

        private long events;

        Stamps(Watch.Inputs inputs) {
            Path linux = inputs.tree();
            this.files = new WatchedFiles(inputs);
            this.treeWatch = linux == null ? null : new TreeWatch(linux);
        }

        Map<Input, String> poll() {
            for (Path source : treeWatch == null ? List.<Path>of() : treeWatch.takeChangedSources()) {
                ofSources.put(new Input(source, /* isTest= */ false), String.valueOf(++events));
            }
            if (files.pollForChanges()) {
                stampFiles();
            }
            Map<Input, String> now = new HashMap<>(ofFiles);
            ofSources.forEach((source, stamp) -> now.merge(source, stamp, String::concat));
            return now;
        }

        void stampFiles() {
            ofFiles.clear();
            files.stampTests().forEach((test, stamp) -> ofFiles.put(new Input(test, /* isTest= */ true), stamp));
            files.stampKernelFiles(treeWatch == null ? List.of() : treeWatch.headFiles())
                    .forEach((file, stamp) -> ofFiles.put(new Input(file, /* isTest= */ false), stamp));
        }
    }

    @Override
    public void close() {
        stamps.files.close();
        if (stamps.treeWatch != null) {
            stamps.treeWatch.close();
        }
    }
}
