package dev.pagetwin.checker.linux.series.kbuild.files;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Lets only one build at a time change a workspace, among all threads and processes that share the cache. */
public record WorkspaceLock(Path locksDirectory) {
    /**
     * A thread may open a lock file only after adding it here: a file lock belongs to the whole process, and closing
     * any channel to the file releases it.
     */
    private static final Set<Path> LOCKED_BY_THIS_PROCESS = ConcurrentHashMap.newKeySet();

    /**
     * Returns false without waiting if another thread or process holds the lock.
     *
     * @throws IOException if the lock file cannot be opened, or the work fails
     */
    public boolean tryRunLocked(Path workspace, Directories.Work work) throws IOException {
        Path file = Files.createDirectories(locksDirectory).resolve(Directories.name(workspace));
        boolean isHeldInThisProcess = !LOCKED_BY_THIS_PROCESS.add(file);
        if (isHeldInThisProcess) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            boolean isHeldByOtherProcess = channel.tryLock() == null;
            if (isHeldByOtherProcess) {
                return false;
            }
            work.fill(workspace);
            return true;
        } finally {
            LOCKED_BY_THIS_PROCESS.remove(file);
        }
    }
}
