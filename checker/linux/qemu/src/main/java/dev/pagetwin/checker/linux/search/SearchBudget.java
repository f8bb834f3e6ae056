package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;

/**
 * How much work a search may do. Steps derive from guest instructions and not from time, so a search does the same on a
 * fast machine and on a slow one.
 *
 * @param steps for the steering jobs and the examination of their failures. The last job may exceed it
 * @param extended applies if {@link Scheduler.Listener#wantsMore}
 */
public record SearchBudget(long steps, long extended) {
    public static final SearchBudget UNLIMITED = of(Long.MAX_VALUE);

    /** The default for testing a source tree, with or without a patch. */
    public static final SearchBudget FOR_PATCH = new SearchBudget(36_000, 75_000);

    /** The default for testing a kernel image. */
    public static final SearchBudget FOR_KERNEL = of(100_000);

    /** After this many steps, a typical job starts no further test. */
    public static final int STEPS_PER_JOB = 80;

    /** Two CPUs need another guest, and an easy bug should show before that guest has to boot. */
    private static final int JOBS_BEFORE_TWO_CPUS = 12;

    /** The steps before the first slow test, such as hibernation, unless the user asks for these tests. */
    public static final int BEFORE_SLOW_PATHS = 10_000;

    /** With {@code --fail-fast}, the early search keeps to one thread this long. Most failures show by then. */
    public static final int SINGLE_THREADED_STEPS = 2_000;

    /** The steps that each job is charged for taking VMs from their pool and giving them back. */
    static final int JOB_OVERHEAD = 3;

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

    /** Few, since a correct patch has to go through all of them before the main search starts. */
    public long stepsBeforeIndex() {
        return Math.min(steps, FOR_PATCH.steps) / BEFORE_INDEX_DIVISOR;
    }

    /** Usually larger, since one index serves many searches. */
    public SearchBudget forIndex() {
        return of(Math.min(steps, MAX_INDEX_STEPS / INDEX_FACTOR) * INDEX_FACTOR);
    }

    /**
     * Starts small, because early results have the most influence, and grows to keep a cluster busy. It must not depend
     * on the number of threads or machines, or else the search would too.
     */
    static int maxJobsAhead(long spent) {
        return (int) Math.min(MAX_JOBS_AHEAD, MIN_JOBS_AHEAD + Math.sqrt(spent) / 6);
    }

    /** 0 below 8 steps, and 1 more for each doubling. */
    static int costPenalty(int steps) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(steps / CHEAP_STEPS);
    }

    public static int cpusForJob(int job, Capabilities kernel) {
        boolean isTurnOfTwoCpus = job > JOBS_BEFORE_TWO_CPUS && job % TWO_CPUS_EVERY == 0;
        return isTurnOfTwoCpus && kernel.has(Feature.TWO_CPUS) ? 2 : 1;
    }
}
