package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.script.steps.StepRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs hand-written files of model steps on a design. */
public final class StepFileRunner {
    private final @Nullable Design selected;
    private final Design design;
    private final Compare compare;
    private final RunContext context;

    /** Runs on the selected design, or on the reference if that is null. */
    public StepFileRunner(@Nullable Design selected, Compare compare, RunContext context) {
        this.selected = selected;
        this.design = selected == null ? Designs.reference() : selected;
        this.compare = compare;
        this.context = context;
    }

    /** Whether a file holds model steps. Its name decides first, since a short litmus test can look the same. */
    public static boolean accepts(Path file) {
        if (file.toString().endsWith(StepFile.ENDING)) {
            return true;
        }
        return !file.toString().endsWith(".litmus")
                && Files.isRegularFile(file)
                && Files.isReadable(file)
                && StepFile.hasOnlySteps(CexFiles.input(file).bytes());
    }

    /**
     * Rejects model steps that were given to a kernel, before the kernel is fetched, built or booted.
     *
     * @throws BadInput if a file has the extension of model steps
     */
    public static void rejectOnKernel(List<Path> files) {
        for (Path file : files) {
            if (file.toString().endsWith(StepFile.ENDING)) {
                throw new BadInput(file + ": found model steps, expected a litmus test with --kernel or --linux");
            }
        }
    }

    /**
     * Runs every file, even if some cannot be read. Counterexamples among the files are replayed.
     *
     * @throws BadInput if the only file has steps that cannot be run
     */
    public RunResult run(List<Path> files) {
        List<TestResult> tests = new ArrayList<>();
        for (Path file : files) {
            if (context.stop().requested()) {
                break;
            }
            if (accepts(file)) {
                tests.add(runFile(file, /* isOnlyFile= */ files.size() == 1));
            } else {
                Replays replays = Replays.of(List.of(file), selected, compare, context);
                replays.showDesignOutput();
                replays.unreadable().forEach(context.errors());
                tests.addAll(replays.tests());
            }
        }
        boolean failed = tests.stream().anyMatch(TestResult::isNewFailure);
        tests.addAll(Failures.gaps("coverage", SourceNotes.untested(design)));
        return new RunResult(tests, SourceNotes.withCoverage(design, List.of(), failed));
    }

    private TestResult runFile(Path path, boolean isOnlyFile) {
        try {
            return runSteps(
                    path, StepFile.parse(path.toString(), CexFiles.input(path).bytes()));
        } catch (CexException | BadInput e) {
            if (isOnlyFile) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
            String.valueOf(e.getMessage()).lines().forEach(context.errors());
            return TestResult.of(path.toString(), Verdict.INCONCLUSIVE, "the steps cannot be run");
        }
    }

    private TestResult runSteps(Path path, StepFile file) {
        String name = path.toString();
        String skipReason = file.skipReason(design);
        if (skipReason != null) {
            return TestResult.of(name, Verdict.SKIP, skipReason);
        }
        Bounds bounds = file.bounds(design);
        Twin twin;
        try {
            twin = new Twin(bounds, design, compare, Observer.NONE);
        } catch (RuntimeException | LinkageError e) {
            Unsupported.rethrow(e);
            return TestResult.of(
                    name, Verdict.SKIP, "the design does not boot within the file's bounds, " + Thrown.describe(e));
        }
        StepRun steps = file.runOn(twin);
        Run run = steps.run();
        Divergence divergence = run.divergence();
        if (divergence != null) {
            Preset preset = new Preset(String.valueOf(path.getFileName()), name, bounds, Preset.MORE, Set.of());

            Counterexample cex = new Hunt(context.seed(), context.stop())
                    .chainOfOwnOps(design, compare, new RandomSearch.Found(preset, run.ops(), divergence))
                    .withSource("hand-written steps");
            DesignOutput.show(cex.bounds(), design, cex.compare(), cex.ops());
            return Failures.found(cex, RecordedRun.of(cex, design), SourceNotes.description(design, cex), context);
        }
        DesignOutput.show(bounds, design, compare, run.ops());
        return steps.result();
    }
}
