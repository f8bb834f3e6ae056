package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.random.PlannedRun;
import java.util.List;
import java.util.function.Consumer;

/**
 * The parts of the reference implementation's test suite. {@code ReferenceSearchTest} has a test for each. A default
 * {@code check} runs them too, except {@link #CORE_MM}, which its own random search covers.
 */
public enum SuitePart {
    /** Has enough runs to reach each large machine once. */
    CORE_MM(SuitePartRuns::coreMm),
    TAG_STORES(SuitePartRuns::tagStores),
    CONTPTE(SuitePartRuns::contpte),
    TAG_STORAGE(SuitePartRuns::tagStorage),
    LARGE_FOLIOS(SuitePartRuns::largeFolios),
    /** The code through which the implementation calls <em>hooks</em>, which are the methods of a user's design. */
    HOOK_ADAPTERS(SuitePartRuns::hookAdapters),
    HOOK_CALLS(SuitePartRuns::hookCalls),
    BULK_CALLS(SuitePartRuns::bulkCalls),
    FAST_LOOPS(SuitePartRuns::fastLoops),
    SNAPSHOTS(SuitePartRuns::snapshots),
    /** Many processes and tags, on machines whose structures change their form within a few steps. */
    TINY_THRESHOLDS(SuitePartRuns::tinyThresholds),
    /** Tiny thresholds in the store that keeps only some saved tags in memory. */
    SPILLED_TAGS(SuitePartRuns::spilledTags),
    /** Each run is a whole exhaustive search. */
    BULK_SEARCH(SuitePartRuns::bulkSearch),
    REAL_THRESHOLDS(SuitePartRuns::realThresholds);

    /** The seed for mutation testing. {@code check} has another by default, and so tests other runs. */
    public static final long SEED = 1;

    private final Consumer<SuiteRuns> runAdder;

    SuitePart(Consumer<SuiteRuns> runAdder) {
        this.runAdder = runAdder;
    }

    /** The runs depend only on the seed. */
    public List<PlannedRun> runs(long seed) {
        SuiteRuns runs = new SuiteRuns(seed);
        runAdder.accept(runs);
        return runs.list();
    }

    public String text() {
        return Output.lowerCaseName(this).replace('_', ' ');
    }
}
