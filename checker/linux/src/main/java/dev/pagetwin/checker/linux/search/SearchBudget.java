package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Feature;

/**
 * How much a search does, and all constants of its scheduling. A step is the work of an average call.
 *
 * @param steps bounds all strategies, and the work on their failures. The last job may exceed it.
 * @param extended the same if {@link Scheduler.Listener#wantsMore}
 */
public record SearchBudget(long steps, long extended) {
    public static final SearchBudget UNLIMITED = of(Long.MAX_VALUE);

    public static final SearchBudget FOR_PATCH = new SearchBudget(36_000, 75_000);
    public static final SearchBudget FOR_KERNEL = of(100_000);

    /** A job starts no further test after so many steps. */
    public static final int JOB = 80;

    /** The guest with two CPUs needs another boot, which a shallow failure should not wait for. */
    public static final int JOBS_BEFORE_TWO_CPUS = 12;

    /** In steps. Slow paths need another boot, which a shallow failure does not wait for. */
    public static final int BEFORE_SLOW_PATHS = 10_000;

    /** In steps: what taking the VMs and giving them back costs. */
    static final int JOB_OVERHEAD = 3;

    /** The guest instructions in a step, and those that take as long as the host needs for a request. */
    static final int STEP_INSTRUCTIONS = 160_000, REQUEST_INSTRUCTIONS = 130_000;

    public static SearchBudget of(long steps) {
        return new SearchBudget(steps, steps);
    }

    /** For the {@link Index}, which is built once for each base. */
    public SearchBudget forIndex() {
        return of(3 * Math.min(steps, 30_000));
    }

    /**
     * How many jobs are planned ahead after so many steps. It must not depend on the engine. Early results change the
     * plans most, and a long search has to keep a cluster busy.
     */
    static int window(long spent) {
        return (int) Math.min(1024, 4 + Math.sqrt(spent) / 6);
    }

    /** The CPUs for a strategy's n-th job. Two need another boot, which a shallow failure does not wait for. */
    public static int cpus(int job, Capabilities kernel) {
        return job > JOBS_BEFORE_TWO_CPUS && job % 4 == 0 && kernel.has(Feature.TWO_CPUS) ? 2 : 1;
    }
}
