package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.random.PlannedRun;
import java.util.List;
import java.util.function.Consumer;

/**
 * The test suite of the reference implementation, divided into parts. Each part is a list of runs, in which the
 * implementation and the specification take the same steps. {@code ReferenceSearchTest} has one test for each part. A
 * default {@code pagetwin check} runs the parts too, except {@link #CORE_MM}, which its own random search covers.
 * Mutation testing measures which faults the parts detect.
 *
 * <p>{@link RandomSuiteParts} and {@link ScriptedSuiteParts} list the runs of each part. A <em>design</em> is an
 * implementation under test. A <em>bulk call</em> is a whole system call on a range of pages, which the implementation
 * may run in a fast loop instead of step by step.
 */
public enum SuitePart {
    /**
     * The generic memory management code, under the same random tests as in {@code pagetwin check}. There are enough
     * runs to reach each of the large machines of realistic size once.
     */
    CORE_MM(RandomSuiteParts::coreMm),
    /** The built-in designs that save tags while a page is in swap. */
    TAG_STORES(RandomSuiteParts::tagStores),
    /** The designs that map blocks of contiguous PTEs. */
    CONTPTE(RandomSuiteParts::contpte),
    /** Unusual layouts of dynamic tag storage, which is RAM that holds either tags or data. */
    TAG_STORAGE(RandomSuiteParts::tagStorage),
    /** System calls on parts of large folios. */
    LARGE_FOLIOS(ScriptedSuiteParts::largeFolios),
    /** The code through which the implementation calls <em>hooks</em>, which are the methods of a user's design. */
    HOOK_ADAPTERS(RandomSuiteParts::hookAdapters),
    /** Checks that the implementation calls every hook, and with the right arguments. */
    HOOK_CALLS(RandomSuiteParts::hookCalls),
    /** Whole system calls on ranges of pages. */
    BULK_CALLS(ScriptedSuiteParts::bulkCalls),
    /** Checks that bulk calls do use their fast loops. */
    FAST_LOOPS(ScriptedSuiteParts::fastLoops),
    /** Saving and restoring the implementation's state. */
    SNAPSHOTS(RandomSuiteParts::snapshots),
    /** Machines so large that data structures change their form, such as from an array to a hash table. */
    SIZE_THRESHOLDS(ScriptedSuiteParts::sizeThresholds);

    /** The seed for mutation testing. {@code check} has a different seed by default, and so tests other runs. */
    public static final long SEED = 1;

    /** Adds this part's runs to a list. */
    private final Consumer<SuiteRuns> runAdder;

    SuitePart(Consumer<SuiteRuns> runAdder) {
        this.runAdder = runAdder;
    }

    /** The part's runs. They depend only on the seed. */
    public List<PlannedRun> runs(long seed) {
        SuiteRuns runs = new SuiteRuns(seed);
        runAdder.accept(runs);
        return runs.list();
    }

    /** The part's name in reports, such as "bulk calls". */
    public String text() {
        return Output.lowerCaseName(this).replace('_', ' ');
    }
}
