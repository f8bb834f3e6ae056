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
    CORE_MM(RandomSuiteParts::coreMm),
    TAG_STORES(RandomSuiteParts::tagStores),
    CONTPTE(RandomSuiteParts::contpte),
    TAG_STORAGE(RandomSuiteParts::tagStorage),
    LARGE_FOLIOS(ScriptedSuiteParts::largeFolios),
    /** The code through which the implementation calls <em>hooks</em>, which are the methods of a user's design. */
    HOOK_ADAPTERS(RandomSuiteParts::hookAdapters),
    HOOK_CALLS(RandomSuiteParts::hookCalls),
    BULK_CALLS(ScriptedSuiteParts::bulkCalls),
    FAST_LOOPS(ScriptedSuiteParts::fastLoops),
    SNAPSHOTS(RandomSuiteParts::snapshots),
    /** Machines so large that data structures change their form, such as from an array to a hash table. */
    SIZE_THRESHOLDS(ScriptedSuiteParts::sizeThresholds);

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
