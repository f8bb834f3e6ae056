package dev.pagetwin.checker.engine;

import dev.pagetwin.checker.stop.Stop;
import java.nio.file.Path;
import java.time.Duration;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Search settings. None affects state counts or trace length; only the partition count breaks ties between traces of
 * equal length.
 *
 * @param workers the number of threads
 * @param partitions the number of hash partitions, a power of two
 * @param memory bytes for tables, queue and buffers; the heap should be at least 1.5 times this
 * @param disk the disk limit in bytes
 * @param work the parent of the spill directory; null for the system's temporary directory
 * @param checkpoint the checkpoint directory; null to save only when memory runs out
 * @param resume whether to resume from that checkpoint
 * @param every the minimum interval between checkpoints while the search fits in memory
 * @param stop cancels the search, with the same effect as reaching a limit
 */
public record Options(
        int workers,
        int partitions,
        long memory,
        long disk,
        @Nullable Path work,
        @Nullable Path checkpoint,
        boolean resume,
        Duration every,
        ProgressListener observer,
        Stop stop) {
    private static final int MAX_PARTITIONS = 1 << 12;

    public Options {
        if (workers < 1 || memory < 1 || disk < 0) {
            throw new IllegalArgumentException("workers and memory must be positive");
        }
        if (partitions < 1 || partitions > MAX_PARTITIONS || Integer.bitCount(partitions) != 1) {
            throw new IllegalArgumentException("partitions must be a power of two up to " + MAX_PARTITIONS);
        }
    }

    /** Two workers, half of the heap, all of the disk, no checkpoint. */
    public static Options defaults() {
        return new Options(
                2,
                64,
                Math.max(1, Runtime.getRuntime().maxMemory() / 2),
                Long.MAX_VALUE,
                null,
                null,
                false,
                Duration.ofSeconds(10),
                ProgressListener.NONE,
                Stop.NEVER);
    }

    public Options withWorkers(int n) {
        return new Options(n, partitions, memory, disk, work, checkpoint, resume, every, observer, stop);
    }

    public Options withPartitions(int n) {
        return new Options(workers, n, memory, disk, work, checkpoint, resume, every, observer, stop);
    }

    public Options withMemory(long bytes) {
        return new Options(workers, partitions, bytes, disk, work, checkpoint, resume, every, observer, stop);
    }

    public Options withDisk(long bytes) {
        return new Options(workers, partitions, memory, bytes, work, checkpoint, resume, every, observer, stop);
    }

    public Options withWork(Path directory) {
        return new Options(workers, partitions, memory, disk, directory, checkpoint, resume, every, observer, stop);
    }

    public Options withCheckpoint(Path directory) {
        return new Options(workers, partitions, memory, disk, work, directory, resume, every, observer, stop);
    }

    /** Resumes from the checkpoint in the directory, and saves later checkpoints there. */
    public Options withResume(Path directory) {
        return new Options(workers, partitions, memory, disk, work, directory, true, every, observer, stop);
    }

    public Options withEvery(Duration time) {
        return new Options(workers, partitions, memory, disk, work, checkpoint, resume, time, observer, stop);
    }

    public Options withObserver(ProgressListener who) {
        return new Options(workers, partitions, memory, disk, work, checkpoint, resume, every, who, stop);
    }

    public Options withStop(Stop earlier) {
        return new Options(workers, partitions, memory, disk, work, checkpoint, resume, every, observer, earlier);
    }
}
