package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

import dev.pagetwin.checker.cli.serve.LivePage;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/**
 * Asks each front end for its verdict on the same steps.
 *
 * @param temp a directory for the files that they read and write
 */
public record FrontEnds(Path temp) {
    public static void assertAll(Map<String, Verdict> byFrontEnd, Verdict expected) {
        assertThat(byFrontEnd.values()).as("%s", byFrontEnd).containsOnly(expected);
    }

    public Map<String, Verdict> verdictsOfCounterexample(Path file, Design design) throws Exception {
        Counterexample cex = Counterexamples.load(file);
        Map<String, Verdict> verdicts = new TreeMap<>();
        verdicts.put("replay", ofFile(file, design));
        verdicts.put("live page", failsIf(LivePage.showsFailure(file, design, Compare.REFINEMENT)));
        // The other front ends cannot ask for a search of all ways to finish.
        if (cex.compare() != Compare.PROGRESS) {
            verdicts.putAll(verdictsOfSteps(
                    cex.bounds().withProfile(design.adaptProfile(cex.bounds().profile())), cex.allOps(), design));
        }
        return verdicts;
    }

    public Map<String, Verdict> verdictsOfSteps(Bounds bounds, List<Op> ops, Design design) throws Exception {
        Map<String, Verdict> verdicts = new TreeMap<>();
        verdicts.put("step file", ofFile(stepFile(bounds, ops, design), design));
        Preset preset = Preset.withAllOperations("steps", "given steps", bounds);
        RunSchedule schedule =
                new RunSchedule(design, Compare.REFINEMENT, List.of(preset), List.of(new SeededBugRun(preset, ops)));
        verdicts.put(
                "random search",
                failsIf(new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, Limit.ofSteps(0), Progress.NONE)
                        != null));
        verdicts.put(
                "jqwik chain",
                failsIf(Jqwik.chainFails(design, DesignPresets.withProfileOfDesign(preset, design), ops)));
        return verdicts;
    }

    private Path stepFile(Bounds bounds, List<Op> ops, Design design) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "bounds " + CexPrinter.formatBounds(bounds), "profile " + CexPrinter.formatProfile(bounds.profile())));
        for (Counterexample.Step step : Counterexample.stepsOf(Run.of(bounds, design, Compare.REFINEMENT, ops))) {
            lines.add(lines.size() - 1 + " " + OpText.of(step.op()) + " = "
                    + step.result().text());
        }
        return Files.write(temp.resolve("test.steps"), lines);
    }

    /** An interrupt once the file has begun saves the time for shrinking. */
    private Verdict ofFile(Path file, Design design) {
        AtomicBoolean hasBegun = new AtomicBoolean();
        RunContext context = context((_, _, _) -> hasBegun.set(true), hasBegun::get);
        return new FileCheck(design, Compare.REFINEMENT, context)
                .run(List.of(file))
                .tests()
                .get(0)
                .verdict();
    }

    public RunContext context(Progress progress, Stop stop) {
        return new RunContext(
                Budget.DEFAULT, 0, null, temp, /* html= */ false, progress, stop, Baseline.NONE, error -> fail(error));
    }

    public static Verdict ofJunit(ThrowingCallable test) {
        Throwable thrown = catchThrowable(test);
        return thrown == null
                ? Verdict.PASS
                : Verdict.valueOf(thrown.getMessage().split(":")[0]);
    }

    public static Verdict failsIf(boolean failed) {
        return failed ? Verdict.FAIL : Verdict.PASS;
    }
}
