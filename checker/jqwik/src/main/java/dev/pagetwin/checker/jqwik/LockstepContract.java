package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.model.bug.input.LitmusFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.check.litmus.DesignColumn;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.Question;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;
import org.opentest4j.TestAbortedException;

/**
 * A base class for testing a design against the specification: extend it and implement {@link #design}. A failure
 * prints the shortest run found and writes its counterexample file and HTML report to {@link #reports}.
 */
@PropertyDefaults(tries = 2_000)
@API(status = API.Status.MAINTAINED, since = "1.0")
public abstract class LockstepContract {
    private static final Path DEFAULT_COUNTEREXAMPLES = Path.of("src", "test", "counterexamples");

    private static final Path DEFAULT_LITMUS_TESTS = Path.of("src", "test", "litmus");

    /** Small presets in which swap, tag storage and contpte each meet fork, mremap, mprotect, zap and migration. */
    private static final List<String> DEFAULT_EXHAUSTED = List.of(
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

    /** The design, a class with a public constructor without arguments. */
    protected abstract Class<? extends DesignHooks> design();

    /**
     * The presets to search: combinations of features such as {@code swapoff+mremap}, or names from {@code pagetwin
     * list presets}. With none, which is the default, chains run in the presets of {@code pagetwin check}, and some
     * small ones are exhausted.
     */
    protected List<String> presets() {
        return List.of();
    }

    /**
     * The directory with counterexamples of fixed bugs. If the default one is missing, their replay is reported as
     * skipped; any other missing directory, or one without counterexamples, fails.
     */
    protected Path counterexamples() {
        return DEFAULT_COUNTEREXAMPLES;
    }

    /** The directory with litmus tests. A missing or empty one is treated as that of {@link #counterexamples} is. */
    protected Path litmusTests() {
        return DEFAULT_LITMUS_TESTS;
    }

    /** The output directory for counterexample files and HTML reports. */
    protected Path reports() {
        return FailureReport.DEFAULT_DIRECTORY;
    }

    /** The chains of {@link #randomRunsAgree}. To restrict them, override it and start from {@code super.chains()}. */
    protected LockstepChains chains() {
        return LockstepChains.of(design(), presets().toArray(String[]::new)).reportingTo(reports());
    }

    /** The design agrees with the specification on jqwik's chains of operations. */
    @Property
    public void randomRunsAgree(@ForAll("anyChain") ActionChain<Twin> chain) {
        chain.run();
    }

    /**
     * The design agrees with the specification in every reachable state. Skipped, with the reason, if its states cannot be copied or are endless. The chains judge {@code @Sometimes}.
     *
     * @throws AssertionError if the design diverges, or the search of a preset is incomplete
     * @throws TestAbortedException if the design's states cannot be copied or are endless
     */
    @Example
    public void everyStateAgrees() {
        Design design = LockstepChains.load(design());
        List<Preset> asked = PresetSelection.of("preset", presets().isEmpty() ? DEFAULT_EXHAUSTED : presets());
        DesignPresets.notes(asked, design).forEach(note -> System.out.println("pagetwin: " + note));
        List<Preset> presets = DesignPresets.onEachCpu(DesignPresets.applying(asked, design), design).stream()
                .map(preset -> DesignPresets.forExhaustiveSearch(preset, design))
                .toList();
        try {
            design.checkFinite();
            design.boot(presets.get(0).bounds()).snapshot();
        } catch (Unsupported e) {
            failIfUntested(design);
            System.out.println("pagetwin: SKIP the exhaustive search: " + e.getMessage());
            throw new TestAbortedException(String.valueOf(e.getMessage()), e);
        }
        Compare compare = chains().compare();
        for (Preset preset : presets) {
            explore(design, preset, compare);
        }
        failIfUntested(design);
    }

    private static void failIfUntested(Design design) {
        if (!design.untested().isEmpty()) {
            throw new AssertionError("INCONCLUSIVE: " + String.join("; ", design.untested()));
        }
    }

    private void explore(Design design, Preset preset, Compare compare) {

        Heartbeat progress = Heartbeat.start("exploring " + preset.name());
        ExplorationResult result = Exploration.of(
                Question.all(preset, design, /* symmetry= */ false).comparing(compare),
                Options.defaults().withStop(progress));
        List<Op> failing = result.failing();
        if (failing != null) {
            Counterexample cex = Hunt.shortest(design, result.compare(), null, preset, failing);
            throw FailureReport.write(cex, design, reports(), getClass().getName() + ".everyStateAgrees");
        }
        if (!result.isExhausted()) {
            throw new AssertionError(
                    preset.name() + " was not exhausted: " + result.outcome().reason());
        }
        if (!result.provesProgress()) {
            throw new AssertionError(
                    preset.name() + ": the progress check gave up in " + result.progressUndecided() + " states");
        }
        if (result.featuresNeverMet()) {
            throw new AssertionError("the features of " + preset.name() + " never met on one page");
        }
    }

    /**
     * The design passes the counterexamples of all fixed bugs.
     *
     * @throws AssertionError if the design diverges, or the chosen directory has no counterexample
     * @throws TestAbortedException if the default directory does not exist
     * @throws IOException if a file cannot be read
     * @throws CexException if a file is malformed
     */
    @Example
    public void fixedCounterexamplesPass() throws IOException, CexException {
        Design design = LockstepChains.load(design());
        for (Path file : files(counterexamples(), DEFAULT_COUNTEREXAMPLES, Counterexamples.ENDING)) {
            Counterexample cex = Counterexamples.load(file);
            Divergence divergence =
                    TargetReplay.of(cex, design, chains().compare()).divergence();
            if (divergence != null) {
                throw new AssertionError(file + ": " + design.name() + " " + divergence.tree());
            }
        }
    }

    /**
     * The design passes the litmus tests, and their claims hold. A test that the model cannot run is printed as SKIP.
     *
     * @throws AssertionError if a test fails, its {@code assume} lines leave no run, or the chosen directory has none
     * @throws TestAbortedException if the default directory does not exist, all tests are skipped, or a limit of
     *     pagetwin leaves a test inconclusive
     * @throws IOException if the directory cannot be read
     * @throws BadInput if a test cannot be read, or has a mistake
     */
    @Example
    public void litmusTestsPass() throws IOException {
        List<Path> files = files(litmusTests(), DEFAULT_LITMUS_TESTS, Litmus.ENDING);
        Design design = LockstepChains.load(design());
        boolean passedOne = false;
        List<String> inconclusive = new ArrayList<>();
        for (Path file : files) {
            TestResult result = run(LitmusFiles.read(file), design);
            passedOne |= result.verdict() == Verdict.PASS;
            if (result.verdict() == Verdict.INCONCLUSIVE) {
                inconclusive.add(result.name() + ": " + result.text());
            }
        }
        if (!inconclusive.isEmpty()) {
            throw new TestAbortedException(String.join(System.lineSeparator(), inconclusive));
        }
        if (!passedOne) {
            throw new TestAbortedException(litmusTests() + ": every test was skipped");
        }
    }

    /** Returns the result, unless the design or the test is wrong. */
    private TestResult run(Litmus test, Design design) {
        Compare compare = chains().compare();
        DesignColumn column =
                DesignColumn.run(test, design, compare, Progress.NONE, Heartbeat.start("running " + test.fileName()));
        List<TestResult> claims = column.brokenClaims(testCase -> false);
        TestResult result = column.verdict(claims);
        List<String> lines = new ArrayList<>(List.of(test.name() + ": " + result.text()));
        lines.addAll(column.lines());
        claims.forEach(claim -> lines.add(claim.name() + ": " + claim.text()));
        if (!column.failures().isEmpty()) {
            Counterexample cex = column.failures().get(0).shrunk(design, compare, Stop.NEVER);
            lines.add(String.valueOf(
                    FailureReport.write(cex, design, reports(), getClass().getName() + ".litmusTestsPass")
                            .getMessage()));
        }
        String report = String.join(System.lineSeparator(), lines);
        if (result.verdict() == Verdict.FAIL || column.assumesTooMuch()) {
            throw new AssertionError(report);
        }
        System.out.println("pagetwin: " + report);
        return result;
    }

    private static List<Path> files(Path directory, Path defaultDirectory, String ending) throws IOException {
        if (!Files.isDirectory(directory)) {
            if (directory.equals(defaultDirectory)) {
                throw new TestAbortedException(directory + ": no such directory, nothing to run");
            }
            throw new AssertionError(directory + ": found no directory, expected one with " + ending + " files");
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            List<Path> files =
                    paths.filter(f -> f.toString().endsWith(ending)).sorted().toList();
            if (files.isEmpty()) {
                throw new AssertionError(directory + ": found no " + ending + " file, expected at least one");
            }
            return files;
        }
    }

    /** One of the {@link #chains}. jqwik would not find an overriding method that lacks the annotation. */
    @Provide
    protected final Arbitrary<ActionChain<Twin>> anyChain() {
        return chains();
    }
}
