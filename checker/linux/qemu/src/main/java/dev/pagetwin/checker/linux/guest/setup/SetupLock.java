package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A file lock that lets one run at a time fill the cache. The holder also deletes stale temporary files. */
record SetupLock(KernelCache cache, Consumer<String> progress, Stop stop) {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /**
     * @throws SetupException if the work fails or the wait is stopped. If the disk is full, the message says so in
     *     place of the original error
     */
    <T> T run(Supplier<T> work) {
        try (FileChannel channel = openLockFile()) {
            acquire(channel);
            deleteTemporaryFiles();
            try {
                return work.get();
            } catch (SetupException e) {
                throw blameDiskIfFull(e);
            } finally {
                deleteTemporaryFiles();
            }
        } catch (IOException e) {
            throw blameDiskIfFull(Directories.cannotWrite(cache.root(), e));
        }
    }

    private FileChannel openLockFile() throws IOException {
        return FileChannel.open(
                Files.createDirectories(cache.root()).resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
    }

    private void acquire(FileChannel channel) throws IOException {
        while (!tryLock(channel)) {
            if (stop.shouldStop()) {
                throw new SetupException("interrupted");
            }
            progress.accept("waiting for another run to finish its setup");
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException heldByAnotherThread) {
            return false;
        }
    }

    private SetupException blameDiskIfFull(SetupException failure) {
        Optional<String> shortage = DiskSpace.shortage(cache.root());
        return shortage.isPresent() ? new SetupException(shortage.get(), failure) : failure;
    }

    private void deleteTemporaryFiles() {
        for (Path directory : cache.temporaryDirectories()) {
            try {
                Directories.delete(directory);
            } catch (IOException stillInUse) {
                // The apt or tar of a killed run may still be writing there. Each run uses new names, so the leftovers
                // can wait for a later run.
            }
        }
    }
}
