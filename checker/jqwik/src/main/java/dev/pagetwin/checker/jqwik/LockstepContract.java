package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.ExhaustiveCheck;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunBatch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;
import org.opentest4j.TestAbortedException;

/**
 * A base class for testing a design against the specification: extend it and implement {@link #design}. The subclass
 * inherits five tests:
 *
 * <ul>
 *   <li>{@link #randomRunsAgree} runs <em>chains</em>, which are random sequences of operations that jqwik draws.
 *   <li>{@link #searchAgrees} runs pagetwin's own random search, which finds more bugs than the chains.
 *   <li>{@link #everyStateAgrees} visits every state of some small machines.
 *   <li>{@link #seededBugsAreAbsent} replays runs that expose well-known mistakes.
 *   <li>{@link #fixedCounterexamplesPass} replays the counterexamples (failing runs) of your earlier bugs.
 * </ul>
 *
 * <p>The tests run in the {@code presets}. A failed test prints the shortest failing run that it has found. It also
 * writes that run's counterexample file and HTML report to the directory {@link #reports}.
 *
 * <p>The system property {@code pagetwin.seed} sets the seed. {@code pagetwin.tries} sets the number of chains of
 * {@link #randomRunsAgree}, and {@link #searchAgrees} then makes twice that number of runs.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public abstract class LockstepContract {
    static final Path DEFAULT_COUNTEREXAMPLES = Path.of("src", "test", "counterexamples");

    static final List<String> SUFFIXES = CexFiles.REPLAYED;

    /**
     * For a user's design, 2,000 runs include the first lap through the machines of real size, and all exhaustive runs.
     */
    private static final int DEFAULT_RUNS = 2_000;

    /** The default numbers of runs and of chains have the same ratio. */
    private static final int RUNS_PER_TRY = 2;

    /**
     * Combines each area of a design (swap, tag storage and contiguous PTEs) with fork, mremap, mprotect, zap and
     * migration.
     */
    private static final List<String> DEFAULT_EXHAUSTIVE_PRESETS = List.of(
            "swap+zap",
            "swap+mremap+swapoff",
            "swap+mprotect+migration",
            "swap+fork+shmem",
            "swap+fork+swapoff",
            "tiny-tag-init",
            "tag-storage+mremap+zap",
            "tag-storage+mprotect+zap",
            "tag-storage+fork+migration",
            "tiny-storage-large",
            "contpte+fork+zap",
            "contpte+mremap+mprotect",
            "contpte+zap+migration");

    /** The design, a class with a public constructor that takes the {@link #parameters}. */
    protected abstract Class<? extends DesignHooks> design();

    /**
     * The arguments of the design's constructor, as for {@link LockstepChains#of(Class, List, String...)}; by default
     * none.
     */
    protected List<?> parameters() {
        return List.of();
    }

    /**
     * The presets to search: combinations of features such as {@code swapoff+mremap}, or names from {@code pagetwin
     * list presets}. By default the list is empty. {@link #randomRunsAgree} and {@link #searchAgrees} then use the same
     * presets as the command {@code pagetwin check}, and {@link #everyStateAgrees} uses a fixed list of small presets.
     */
    protected List<String> presets() {
        return List.of();
    }

    /**
     * The directory whose files {@link #fixedCounterexamplesPass} replays: counterexamples of fixed bugs, and
     * hand-written lists of steps (step files). If the default directory does not exist, the test passes without
     * running anything. In all other cases, the directory must exist and contain at least one such file.
     */
    protected Path counterexamples() {
        return DEFAULT_COUNTEREXAMPLES;
    }

    /** The output directory for counterexample files and HTML reports. */
    protected Path reports() {
        return FailureReport.DEFAULT_DIRECTORY;
    }

    /**
     * The chains of {@link #randomRunsAgree}. To restrict them, override it and start from {@code super.chains()}. The
     * restrictions also hold for {@link #seededBugsAreAbsent} and {@link #searchAgrees}.
     */
    protected LockstepChains chains() {
        return LockstepChains.of(design(), parameters(), presets().toArray(String[]::new))
                .reportingTo(reports());
    }

    /** The design agrees with the specification on jqwik's chains of operations. */
    @Property
    public void randomRunsAgree(@ForAll("anyChain") ActionChain<Twin> chain) {
        chain.run();
    }

    /**
     * The design has none of the seeded bugs. This test replays each seeded bug's counterexample that applies to your
     * design. Each counterexample needs its own preset, so nothing is run if {@link #presets} is not empty.
     *
     * @throws AssertionError if the design diverges
     */
    @Example
    public void seededBugsAreAbsent() {
        TestSetup setup = new TestSetup(chains().leavingCoverageToSearch());
        RunSchedule schedule = setup.searchSchedule();
        // The search's schedule begins with the replays of the counterexamples. This test makes only those runs, and
        // leaves it to searchAgrees to check whether enough of the design was tested.
        if (schedule.replayCount() == 0) {
            printNothingToRun("seededBugsAreAbsent", "presets were named");
            return;
        }
        setup.searchExecutor()
                .execute("seededBugsAreAbsent", planRuns(schedule, schedule.replayCount(), /* seed= */ 0));
    }

    /**
     * The design passes the random search of {@code pagetwin check}. Unless you name {@link #presets}, the search
     * includes machines of real size and exhaustive runs. jqwik supplies only the seed, and pagetwin generates the
     * runs. The test also fails if a method that the design marks with {@code @Sometimes} never returns true.
     *
     * @throws AssertionError if the design diverges
     */
    @Property(tries = 1)
    public void searchAgrees(@ForAll("anySeed") long seed) {
        TestSetup setup = new TestSetup(chains());
        RunSchedule schedule = setup.searchSchedule();
        int count = TestOptions.tries().map(tries -> RUNS_PER_TRY * tries).orElse(DEFAULT_RUNS);
        setup.searchExecutor().execute("searchAgrees", planRuns(schedule, count, seed));
        ChainStatistics statistics = ChainStatistics.current();
        // A PASS lists the parts of the schedule that this number of runs has not reached.
        schedule.progressAfter(count).describeOmissions().forEach(statistics::addUntested);
        statistics.addDetailLine("real sizes: " + schedule.progressAfter(count).describeStressRuns());
        statistics.addDetailLine("exhaustive: " + schedule.progressAfter(count).describeExhaustiveRuns());
    }

    private static List<PlannedRun> planRuns(RunSchedule schedule, int count, long seed) {
        return IntStream.range(0, count)
                .mapToObj(number -> schedule.planRun(number, RunBatch.seedOfRun(seed, number)))
                .toList();
    }

    /**
     * The design agrees with the specification in every reachable state of the {@link #presets}. The test is skipped,
     * with the reason, if the design's state cannot be copied, or if the design has infinitely many states. The
     * design's {@code @Sometimes} conditions are not checked here, but in {@link #searchAgrees}.
     *
     * @throws AssertionError if the design diverges, or the search of a preset is incomplete
     * @throws TestAbortedException if the design's states cannot be copied or are endless
     */
    @Example
    public void everyStateAgrees() {
        LockstepChains chains = chains();
        List<String> presets = presets().isEmpty() ? DEFAULT_EXHAUSTIVE_PRESETS : presets();
        JunitCheck check = new JunitCheck("everyStateAgrees", reports());
        FailureWriter counterexampleWriter = check;
        check.run(context -> ExhaustiveCheck.ofAllStates(chains.design, chains.compare(), presets)
                .runInJUnitSuite(counterexampleWriter, context));
    }

    /**
     * The design passes the counterexamples of all fixed bugs, as in {@code pagetwin replay}. A file that does not test
     * the design is counted as skipped.
     *
     * @throws AssertionError if the design diverges, or the chosen directory has no counterexample
     * @throws TestAbortedException if all files are skipped
     * @throws IOException if the directory cannot be read
     * @throws BadInput if a file cannot be read, or is malformed
     */
    @Example
    public void fixedCounterexamplesPass() throws IOException {
        if (counterexamples().equals(DEFAULT_COUNTEREXAMPLES) && !Files.isDirectory(DEFAULT_COUNTEREXAMPLES)) {
            printNothingToRun(
                    "fixedCounterexamplesPass", "the optional " + DEFAULT_COUNTEREXAMPLES + " does not exist");
            return;
        }
        List<Path> files = JunitCheck.files(counterexamples(), SUFFIXES);
        Design design = LockstepChains.load(design(), parameters());
        JunitCheck check = new JunitCheck("fixedCounterexamplesPass", reports());
        check.run(context -> new FileCheck(design, chains().compare(), context).run(files, List.of(counterexamples())));
    }

    /** The test passes, since Maven would warn of a skipped test in every build. */
    private static void printNothingToRun(String test, String reason) {
        ConsoleStatusLine.finish(test, "nothing to run, since " + reason);
    }

    /**
     * Provides the {@link #chains} to jqwik. {@code chains()} is not the provider itself, because jqwik would then miss
     * an override that forgets to repeat the {@code @Provide} annotation.
     */
    @Provide
    protected final Arbitrary<ActionChain<Twin>> anyChain() {
        return chains().leavingCoverageToSearch();
    }

    /** The seed of {@link #searchAgrees}. */
    @Provide
    protected final Arbitrary<Long> anySeed() {
        return SearchRunExecutor.SEEDS;
    }
}
