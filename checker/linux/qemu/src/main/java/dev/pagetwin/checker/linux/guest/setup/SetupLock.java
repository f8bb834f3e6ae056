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

/** Lets one run at a time fill the cache, and clears away what a killed run has left there. */
record SetupLock(KernelCache cache, Consumer<String> progress, Stop stop) {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /**
     * Does some work under the lock.
     *
     * @throws SetupException if the work fails or the wait is stopped; on a full disk the message names that instead
     */
    <T> T run(Supplier<T> work) {
        try (FileChannel channel = openLockFile()) {
            acquire(channel);
            deleteTemporaryFiles();
            try {
                return work.get();
            } catch (SetupException e) {
                throw explain(e);
            } finally {
                deleteTemporaryFiles();
            }
        } catch (IOException e) {
            throw explain(Directories.cannotWrite(cache.root(), e));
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

    private SetupException explain(SetupException failure) {
        Optional<String> shortage = DiskSpace.shortage(cache.root());
        return shortage.isPresent() ? new SetupException(shortage.get(), failure) : failure;
    }

    private void deleteTemporaryFiles() {
        for (Path directory : cache.temporaryDirectories()) {
            try {
                Directories.delete(directory);
            } catch (IOException stillInUse) {
                // A killed run's apt or tar may still write there. No later run uses the same names, and one will
                // delete them.
            }
        }
    }
}
