package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Reports changes in directories. At a limit of inotify, throws a {@link BadInput} that names the sysctl to raise. */
final class DirectoryEvents implements AutoCloseable {
    private final WatchService service;

    DirectoryEvents() {
        try {
            service = FileSystems.getDefault().newWatchService();
        } catch (IOException e) {
            throw atLimit(e, "max_user_instances");
        }
    }

    /** For a missing or unreadable directory, watches the nearest usable ancestor, which sees its creation. */
    void watch(Path directory) {
        try {
            directory
                    .toRealPath()
                    .register(
                            service,
                            StandardWatchEventKinds.ENTRY_CREATE,
                            StandardWatchEventKinds.ENTRY_MODIFY,
                            StandardWatchEventKinds.ENTRY_DELETE);
        } catch (FileSystemException missingOrUnreadable) {
            Path parent = directory.toAbsolutePath().getParent();
            if (parent != null) {
                watch(parent);
            }
        } catch (IOException e) {
            throw atLimit(e, "max_user_watches");
        }
    }

    /** Skips {@code .git}. Each directory is listed after its watch has begun, so that no new file is missed. */
    List<Path> watchAndListFilesBelow(Path directory) {
        watch(directory);
        List<Path> files = new ArrayList<>();
        for (Path entry : entries(directory)) {
            if (!Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                files.add(entry);
            } else if (!entry.endsWith(".git")) {
                files.addAll(watchAndListFilesBelow(entry));
            }
        }
        return files;
    }

    /** The entries of a directory; none if it has just vanished. */
    static List<Path> entries(Path directory) {
        String[] names = directory.toFile().list();
        return names == null
                ? List.of()
                : Stream.of(names).map(directory::resolve).toList();
    }

    /** Resolves symbolic links to directories. Includes a directory itself if it was deleted, or lost events. */
    Set<Path> takeChangedPaths() {
        Set<Path> changed = new HashSet<>();
        for (WatchKey key = service.poll(); key != null; key = service.poll()) {
            Path directory = (Path) key.watchable();
            for (WatchEvent<?> event : key.pollEvents()) {
                changed.add(event.context() instanceof Path name ? directory.resolve(name) : directory);
            }
            boolean directoryIsGone = !key.reset();
            if (directoryIsGone) {
                changed.add(directory);
            }
        }
        return changed;
    }

    private static BadInput atLimit(IOException e, String sysctl) {
        return new BadInput("--watch: " + e.getMessage() + "; raise the sysctl fs.inotify." + sysctl);
    }

    /** @throws UncheckedIOException if the watch service cannot be closed */
    @Override
    public void close() {
        try {
            service.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
