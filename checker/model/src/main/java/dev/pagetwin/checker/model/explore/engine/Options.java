package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.common.stop.Stop;

/**
 * The settings of a search on threads. None affects the counts or the trace, unless it ends the search early.
 *
 * @param memory the bytes of states at which the search ends as incomplete; the heap should be twice as large
 */
public record Options(int workers, long memory, ProgressListener observer, Stop stop) {
    /** @throws IllegalArgumentException if {@code workers} or {@code memory} is below 1 */
    public Options {
        if (workers < 1 || memory < 1) {
            throw new IllegalArgumentException("workers and memory must be positive");
        }
    }

    public static Options defaults() {
        return new Options(2, Runtime.getRuntime().maxMemory() / 2, ProgressListener.NONE, Stop.NEVER);
    }

    public Options withWorkers(int workers) {
        return new Options(workers, memory, observer, stop);
    }

    public Options withMemory(long memory) {
        return new Options(workers, memory, observer, stop);
    }

    public Options withObserver(ProgressListener observer) {
        return new Options(workers, memory, observer, stop);
    }

    public Options withStop(Stop stop) {
        return new Options(workers, memory, observer, stop);
    }
}
