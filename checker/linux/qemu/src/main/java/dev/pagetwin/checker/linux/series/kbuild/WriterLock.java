package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Unsupported;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Shows whether the programs of a killed run still write to a workspace. The workspace's own lock ends with the JVM,
 * but this one is inherited by every child of a command.
 */
record WriterLock(Path file) {
    /** The status of flock(1) if another process holds the lock. */
    private static final int HELD = 1;

    /** Returns the words that make a command hold the lock. A sandbox must let it read the file. */
    List<String> commandPrefix() throws IOException {
        Files.createDirectories(Directories.parent(file));
        Files.write(file, new byte[0]);
        return List.of("flock", "--no-fork", "--shared", file.toString());
    }

    /** The command has ended by itself, so a daemon that it has started delays no later run. */
    void release() throws IOException {
        Files.deleteIfExists(file);
    }

    /** @throws Unsupported if the user stops the wait */
    void awaitOrphans(BuildProgress progress) throws IOException {
        while (Files.exists(file) && isHeld()) {
            progress.reportPhase("waiting for the processes of an interrupted build, which hold " + file);
            BuildProgress.pause();
        }
        progress.checkStop();
        release();
    }

    private boolean isHeld() {
        return new Subprocess("flock", "--nonblock", file.toString(), "true")
                        .run(Directories.parent(file), Duration.ofMinutes(1))
                        .code()
                == HELD;
    }
}
