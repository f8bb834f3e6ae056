package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;

/**
 * How much a search does. A step is the work of an average call.
 *
 * @param steps bounds all sources that {@link Source#steersSearch steer the search}, and the work on their failures.
 *     The last job may exceed it.
 * @param extended the bound that replaces it if {@link Scheduler.Listener#wantsMore}
 */
public record SearchBudget(long steps, long extended) {
    public static final SearchBudget UNLIMITED = of(Long.MAX_VALUE);

    public static final SearchBudget FOR_PATCH = new SearchBudget(36_000, 75_000);
    public static final SearchBudget FOR_KERNEL = of(100_000);

    /** The steps after which a job starts no further test. */
    public static final int JOB = 80;

    /** The guest with two CPUs needs another boot, which a shallow failure should not wait for. */
    private static final int JOBS_BEFORE_TWO_CPUS = 12;

    /** The steps before the first slow path. Those need another boot, which a shallow failure should not wait for. */
    public static final int BEFORE_SLOW_PATHS = 10_000;

    /** The steps of a patch's first search that need only one guest of each kernel. Most failures show within them. */
    public static final int BEFORE_SECOND_GUESTS = 2_000;

    /** The steps that it costs to take the VMs and give them back. */
    static final int JOB_OVERHEAD = 3;

    /** The guest instructions in a step, and those that take as long as the host needs for a request. */
    public static final int STEP_INSTRUCTIONS = 160_000, REQUEST_INSTRUCTIONS = 130_000;

    private static final int BEFORE_INDEX_DIVISOR = 6;
    private static final int INDEX_FACTOR = 3;
    private static final int MAX_INDEX_STEPS = 90_000;
    private static final int MIN_WINDOW = 4;
    private static final int MAX_WINDOW = 1024;
    private static final int TWO_CPUS_EVERY = 4;

    public static SearchBudget of(long steps) {
        return new SearchBudget(steps, steps);
    }

    /** The steps of the search before the {@link Index}. Every check that passes pays for them. */
    public long beforeIndex() {
        return Math.min(steps, FOR_PATCH.steps) / BEFORE_INDEX_DIVISOR;
    }

    /** The budget for the {@link Index}. It is larger, since an index is built once for each base. */
    public SearchBudget forIndex() {
        return of(Math.min(steps, MAX_INDEX_STEPS / INDEX_FACTOR) * INDEX_FACTOR);
    }

    /**
     * How many jobs are planned ahead after {@code spent} steps. The number must not depend on the engine. Early
     * results change the plans most, and a long search has to keep a cluster busy.
     */
    static int window(long spent) {
        return (int) Math.min(MAX_WINDOW, MIN_WINDOW + Math.sqrt(spent) / 6);
    }

    /** The number of CPUs for a source's n-th job. */
    public static int cpus(int job, Capabilities kernel) {
        boolean due = job > JOBS_BEFORE_TWO_CPUS && job % TWO_CPUS_EVERY == 0;
        return due && kernel.has(Feature.TWO_CPUS) ? 2 : 1;
    }
}
