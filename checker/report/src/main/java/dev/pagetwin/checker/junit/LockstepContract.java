package dev.pagetwin.checker.junit;

import dev.pagetwin.checker.cex.AtomicFile;
import dev.pagetwin.checker.cex.CexException;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.design.DesignException;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.engine.Options;
import dev.pagetwin.checker.html.CexPage;
import dev.pagetwin.checker.html.CexReportData;
import dev.pagetwin.checker.report.CexText;
import dev.pagetwin.checker.report.Colours;
import dev.pagetwin.checker.report.RecordedRun;
import dev.pagetwin.checker.search.Hunt;
import dev.pagetwin.checker.search.Limit;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.search.pair.Exploration;
import dev.pagetwin.checker.search.pair.ExplorationResult;
import dev.pagetwin.checker.search.pair.PairModelSource;
import dev.pagetwin.checker.search.pair.Question;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.checker.twin.Divergence;
import dev.pagetwin.checker.twin.Twin;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import org.opentest4j.TestAbortedException;

/**
 * A base class for testing a design against the specification: extend it and implement {@link #design}. A failure
 * prints the shortest run found and writes its counterexample file and HTML report to {@link #reports}.
 */
public abstract class LockstepContract {
    private static final long STEPS_PER_TRY = 2_000;
    private static final Path DEFAULT_COUNTEREXAMPLES = Path.of("src", "test", "counterexamples");

    /** The design, a class with a public constructor without arguments. */
    protected abstract Class<? extends ArchHooks> design();

    /** The named model configurations to search; see {@code pagetwin list presets}. */
    protected List<String> presets() {
        return Presets.family("tiny").stream().map(Preset::name).toList();
    }

    /**
     * The directory with counterexamples of fixed bugs. If the default one is missing, their replay is reported as
     * skipped; any other missing directory, or one without counterexamples, fails.
     */
    protected Path counterexamples() {
        return DEFAULT_COUNTEREXAMPLES;
    }

    /** The output directory for counterexample files and HTML reports. */
    protected Path reports() {
        return Path.of("target", "pagetwin");
    }

    /** The design agrees with the specification in random runs. */
    @Property(tries = 100, edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
    public void randomRunsAgree(@ForAll("chosen") String name, @ForAll int seed) {
        Design made = made();
        Preset preset = fitting(name, made);
        RandomSearch search = new RandomSearch(preset, made, Compare.STATE);
        RandomSearch.Found found = search.run(seed, Limit.ofSteps(STEPS_PER_TRY), Progress.NONE);
        if (found != null) {
            throw assertionError(
                    new Hunt(seed).design(made, preset, found, search.coverage().steps()), made);
        }
    }

    /** The design agrees with the specification in every reachable state. Skipped unless it supports snapshots. */
    @Property(generation = GenerationMode.EXHAUSTIVE, shrinking = ShrinkingMode.OFF)
    public void everyStateAgrees(@ForAll("chosen") String name) throws IOException {
        Design made = made();
        Preset preset = fitting(name, made);
        if (!made.boot(preset.bounds()).canSnapshot()) {
            throw new TestAbortedException(made.name() + " cannot save its state: see ArchHooks.canSave");
        }
        ExplorationResult all = Exploration.of(Question.all(preset, made, false), Options.defaults());
        List<Op> failing = all.failing();
        if (failing != null) {
            throw assertionError(Hunt.shortest(made, null, preset, failing), made);
        }
        if (!all.isExhausted()) {
            throw new AssertionError(
                    name + " was not exhausted: " + all.outcome().reason());
        }
    }

    /** The design passes the counterexamples of all fixed bugs. */
    @Example
    public void fixedCounterexamplesPass() throws IOException, CexException {
        Design made = made();
        for (Path file : counterexampleFiles(counterexamples())) {
            Counterexample cex = Counterexamples.load(file);
            Divergence divergence =
                    Twin.run(cex.bounds(), made, cex.compare(), cex.ops()).divergence();
            if (divergence != null) {
                throw new AssertionError(file + ": " + made.name() + " " + divergence.tree());
            }
        }
    }

    private static List<Path> counterexampleFiles(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            if (directory.equals(DEFAULT_COUNTEREXAMPLES)) {
                throw new TestAbortedException(directory + ": no such directory, nothing to replay");
            }
            throw new AssertionError(directory + ": found no directory, expected one with counterexamples");
        }
        try (Stream<Path> all = Files.walk(directory)) {
            List<Path> files = all.filter(f -> f.toString().endsWith(Counterexamples.ENDING))
                    .sorted()
                    .toList();
            if (files.isEmpty()) {
                throw new AssertionError(directory + ": found no .cex file, expected at least one");
            }
            return files;
        }
    }

    /** One of the presets. */
    @Provide
    protected Arbitrary<String> chosen() {
        return Arbitraries.of(presets());
    }

    private Design made() {
        try {
            return UserDesign.of(design());
        } catch (DesignException e) {
            throw new AssertionError(e.getMessage(), e);
        }
    }

    private static Preset fitting(String name, Design made) {
        Preset preset = Presets.named(name);
        if (preset == null) {
            throw new AssertionError("found preset " + name + ", expected one from pagetwin list presets");
        }
        return PairModelSource.fitting(preset, made);
    }

    /** Writes the counterexample file and HTML report, and returns an error that describes the failure. */
    private AssertionError assertionError(Counterexample cex, Design made) {
        RecordedRun recording = RecordedRun.of(cex, made);
        Path file = reports().resolve(cex.id() + Counterexamples.ENDING);
        Path page = reports().resolve(cex.id() + ".html");
        try {
            Counterexamples.save(file, cex);
            AtomicFile.write(page, CexPage.of(CexReportData.of(cex, recording)).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            return new AssertionError("cannot write to " + reports() + ": " + e.getMessage(), e);
        }
        String text = String.join(System.lineSeparator(), CexText.lines(cex, recording, Colours.PLAIN));
        String places = "written to " + file + " and " + page;
        AssertionError error = new AssertionError(made.name() + " "
                + cex.divergence().summary() + "; " + places + System.lineSeparator() + System.lineSeparator() + text);
        // The stack trace would point here, not at the bug.
        error.setStackTrace(new StackTraceElement[0]);
        return error;
    }
}
