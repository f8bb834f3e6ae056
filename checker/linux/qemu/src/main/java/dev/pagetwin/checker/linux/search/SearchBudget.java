package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;

/**
 * How much work a search for kernel bugs may do, and the constants by which that work is divided.
 *
 * <p>Work is counted in <em>steps</em>. One step is about the cost of an average system call, including the host's
 * request to the guest. Steps derive from guest instructions and not from time, so a search does the same on a fast
 * machine and on a slow one. The search spends its steps on <em>jobs</em>, which are batches of tests from a test
 * generator ({@link Source}).
 *
 * @param steps the limit for the jobs, including the examination of their failures. The last job may exceed it. The few
 *     generators that do not {@link Source#steersSearch steer the search} run on top of this limit
 * @param extended the larger limit that applies if {@link Scheduler.Listener#wantsMore} extends the search, for example
 *     because too little of the patch has run
 */
public record SearchBudget(long steps, long extended) {
    public static final SearchBudget UNLIMITED = of(Long.MAX_VALUE);

    /** The default for testing a source tree, with or without a patch. */
    public static final SearchBudget FOR_PATCH = new SearchBudget(36_000, 75_000);

    /** The default for testing a kernel image. */
    public static final SearchBudget FOR_KERNEL = of(100_000);

    /** The steps after which a typical job starts no further test. Some kinds of job get a multiple of this. */
    public static final int STEPS_PER_JOB = 80;

    /**
     * {@link #cpusForJob} gives one CPU to the job numbers up to this. Two CPUs need another guest, and an easy bug
     * should show before that guest has to boot.
     */
    private static final int JOBS_BEFORE_TWO_CPUS = 12;

    /** The steps before the first slow test, such as hibernation, unless the user asks for these tests. */
    public static final int BEFORE_SLOW_PATHS = 10_000;

    /**
     * With {@code --fail-fast}, the search that runs before the index is built ({@link #stepsBeforeIndex}) uses only
     * one thread, and so one guest of each kernel, for this many steps. Most failures show within them.
     */
    public static final int SINGLE_THREADED_STEPS = 2_000;

    /** The steps that each job is charged for taking VMs from their pool and giving them back. */
    static final int JOB_OVERHEAD = 3;

    /** The guest instructions in one step. */
    public static final int STEP_INSTRUCTIONS = 160_000;

    /** The host's work for one request to the guest, as the guest instructions that take equally long. */
    public static final int REQUEST_INSTRUCTIONS = 130_000;

    /** The divisor in {@link #stepsBeforeIndex}. */
    private static final int BEFORE_INDEX_DIVISOR = 6;

    /** Building an index may take this many times the search's own steps, up to {@link #MAX_INDEX_STEPS}. */
    private static final int INDEX_FACTOR = 3;

    private static final int MAX_INDEX_STEPS = 90_000;
    private static final int MIN_JOBS_AHEAD = 4;
    private static final int MAX_JOBS_AHEAD = 1024;

    /** After the first jobs, {@link #cpusForJob} gives two CPUs to one job number in this many. */
    private static final int TWO_CPUS_EVERY = 4;

    /** Programs that cost fewer steps than this count as equally cheap. */
    private static final int CHEAP_STEPS = 8;

    public static SearchBudget of(long steps) {
        return new SearchBudget(steps, steps);
    }

    /**
     * The steps of a short first search that runs without the <em>index</em>. The index is a cached record of which
     * calls reach each function of the unpatched kernel, and is slow to build. The steps are few, since a correct patch
     * has to go through all of them before the main search starts.
     */
    public long stepsBeforeIndex() {
        return Math.min(steps, FOR_PATCH.steps) / BEFORE_INDEX_DIVISOR;
    }

    /** The budget for building the index. It is usually larger, since one index serves many searches. */
    public SearchBudget forIndex() {
        return of(Math.min(steps, MAX_INDEX_STEPS / INDEX_FACTOR) * INDEX_FACTOR);
    }

    /**
     * How many jobs may be submitted at a time after {@code spent} steps: 4 at the start, and 20 after 10,000 steps.
     * The number starts small, because early results have the most influence on which jobs should come next. It grows
     * so that a long search can keep a cluster busy. It must not depend on the number of threads or machines, or else
     * the search would too.
     */
    static int maxJobsAhead(long spent) {
        return (int) Math.min(MAX_JOBS_AHEAD, MIN_JOBS_AHEAD + Math.sqrt(spent) / 6);
    }

    /**
     * Returns the penalty that an expensive program gets in a priority queue. It is 0 below 8 steps, and 1 more for
     * each doubling: 1 from 8 steps on, 2 from 16 steps on, and so on.
     */
    static int costPenalty(int steps) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(steps / CHEAP_STEPS);
    }

    /** The number of CPUs for the job with the number {@code job} among the jobs of one generator. */
    public static int cpusForJob(int job, Capabilities kernel) {
        boolean isTurnOfTwoCpus = job > JOBS_BEFORE_TWO_CPUS && job % TWO_CPUS_EVERY == 0;
        return isTurnOfTwoCpus && kernel.has(Feature.TWO_CPUS) ? 2 : 1;
    }
}
