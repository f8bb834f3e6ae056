package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;

/**
 * How much work a search may do, and the constants by which that work is divided.
 *
 * <p>Work is counted in <em>steps</em>. One step is about the cost of an average system call in the guest. Steps derive
 * from guest instructions and not from time, so a search does the same on a fast machine and on a slow one.
 *
 * @param steps bounds all sources that {@link Source#steersSearch steer the search}, and the work on their failures.
 *     The last job may exceed it.
 * @param extended the larger bound that applies instead if {@link Scheduler.Listener#wantsMore}
 */
public record SearchBudget(long steps, long extended) {
    public static final SearchBudget UNLIMITED = of(Long.MAX_VALUE);

    public static final SearchBudget FOR_PATCH = new SearchBudget(36_000, 75_000);
    public static final SearchBudget FOR_KERNEL = of(100_000);

    /** The steps after which a job starts no further test. */
    public static final int STEPS_PER_JOB = 80;

    /**
     * A source's first jobs run on one CPU, so that a bug that is easy to find shows before a second guest has to boot.
     */
    private static final int JOBS_BEFORE_TWO_CPUS = 12;

    /** The steps before the first slow test, such as hibernation. Those need a larger guest, and so another boot. */
    public static final int BEFORE_SLOW_PATHS = 10_000;

    /** The steps of a patch's first search that need only one guest of each kernel. Most failures show within them. */
    public static final int BEFORE_SECOND_GUESTS = 2_000;

    /** The steps that it costs to take the VMs and give them back. */
    static final int JOB_OVERHEAD = 3;

    /** The guest instructions in one step. */
    public static final int STEP_INSTRUCTIONS = 160_000;

    /** The host's work for one request to the guest, as the guest instructions that take equally long. */
    public static final int REQUEST_INSTRUCTIONS = 130_000;

    private static final int BEFORE_INDEX_DIVISOR = 6;
    private static final int INDEX_FACTOR = 3;
    private static final int MAX_INDEX_STEPS = 90_000;
    private static final int MIN_JOBS_AHEAD = 4;
    private static final int MAX_JOBS_AHEAD = 1024;
    private static final int TWO_CPUS_EVERY = 4;

    /** Programs that cost fewer steps than this count as equally cheap. */
    private static final int CHEAP_STEPS = 8;

    public static SearchBudget of(long steps) {
        return new SearchBudget(steps, steps);
    }

    /**
     * The steps of the short search that comes before the index of the base is used. They are few, since every passing
     * check spends them.
     */
    public long stepsBeforeIndex() {
        return Math.min(steps, FOR_PATCH.steps) / BEFORE_INDEX_DIVISOR;
    }

    /** The budget for the index of the base. It is larger, since an index is built once for each base. */
    public SearchBudget forIndex() {
        return of(Math.min(steps, MAX_INDEX_STEPS / INDEX_FACTOR) * INDEX_FACTOR);
    }

    /**
     * How many jobs are planned ahead after {@code spent} steps. The number starts small, because early results change
     * the plans most. It grows so that a long search can keep a cluster busy. It must not depend on the engine.
     */
    static int maxJobsAhead(long spent) {
        return (int) Math.min(MAX_JOBS_AHEAD, MIN_JOBS_AHEAD + Math.sqrt(spent) / 6);
    }

    /** Rates the cost of a program for a queue: 0 if the program is cheap, and 1 more for each doubling of its cost. */
    static int costPenalty(int steps) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(steps / CHEAP_STEPS);
    }

    /** The number of CPUs for a source's n-th job. */
    public static int cpusForJob(int job, Capabilities kernel) {
        boolean isTurnOfTwoCpus = job > JOBS_BEFORE_TWO_CPUS && job % TWO_CPUS_EVERY == 0;
        return isTurnOfTwoCpus && kernel.has(Feature.TWO_CPUS) ? 2 : 1;
    }
}
