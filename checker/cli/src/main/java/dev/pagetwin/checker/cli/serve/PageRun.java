package dev.pagetwin.checker.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.StepFileOutcome;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.script.steps.BadLine;
import dev.pagetwin.checker.model.script.steps.LineResults;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The page's text, run as {@code replay} runs it. Where {@code replay} only refuses a line, the page also shows the
 * steps above it.
 *
 * @param file the part of the text that can be read
 * @param run includes the cleanup only if that fails
 * @param cex null unless the design leaves the specification
 * @param stop null if the run gets through all lines
 */
record PageRun(
        ServedModel model,
        StepText text,
        StepFile file,
        Run run,
        LineResults lines,
        @Nullable Counterexample cex,
        @Nullable MarkedLine stop,
        Headline headline) {
    static final String FILE_NAME = "by-hand" + StepFile.EXTENSION;

    /** @param verdict empty if there is nothing to judge */
    record Headline(String verdict, String message, List<String> details) {
        static final String ERROR = "ERROR";

        static Headline of(List<TestResult> reasons) {
            TestResult first = reasons.getFirst();
            List<String> details =
                    reasons.stream().flatMap(reason -> reason.detail().lines()).toList();
            return new Headline(first.verdict().toString(), first.message(), details);
        }
    }

    record MarkedLine(int line, String badge, List<String> reasons) {}

    /** Nothing has run, since the design does not support the file's machine. */
    static final class Skipped extends BadInput {
        private static final long serialVersionUID = 1;

        Skipped(String reason) {
            super(reason);
        }
    }

    /**
     * @throws Skipped if the design does not support the file's machine
     * @throws Unsupported if the run is too long for a page
     */
    static PageRun of(ServedModel model, StepText text) {
        try {
            return ofReadable(model, text, StepFile.parseDraft(FILE_NAME, text.text().getBytes(UTF_8)));
        } catch (CexException e) {
            if (e.line() > text.size()) {
                throw new BadLine(e);
            }
            return of(model, text.above(e.line())).refusing(text, new BadLine(e), "malformed");
        }
    }

    private static PageRun ofReadable(ServedModel model, StepText text, StepFile file) {
        ServedModel.requireFewSteps(file.length(), file.bounds(model.design()));
        StepFileOutcome outcome;
        try {
            outcome = StepFileOutcome.of(FILE_NAME, file, model.design(), model.compare());
        } catch (BadLine impossible) {
            return ofReadable(model, text, file.above(impossible.line())).refusing(text, impossible, "not possible");
        }
        return switch (outcome) {
            case StepFileOutcome.Skipped skipped ->
                throw new Skipped(skipped.result().message());
            case StepFileOutcome.Agreed agreed -> ofAgreed(model, text, file, agreed);
            case StepFileOutcome.Diverged diverged -> ofDiverged(model, text, file, diverged);
        };
    }

    private static PageRun ofAgreed(ServedModel model, StepText text, StepFile file, StepFileOutcome.Agreed agreed) {
        ServedModel.requireFewSteps(agreed.run().ops().size(), agreed.bounds());
        LineResults lines = agreed.taken().lines();
        LineResults.WrongResult wrong = lines.wrongResult();
        MarkedLine stop = wrong == null ? null : new MarkedLine(wrong.line(), "fails", List.of(wrong.signature()));
        Headline headline = file.length() == 0
                ? new Headline("", "No steps yet", List.of())
                : Headline.of(agreed.reasons(model.design()));
        return new PageRun(model, text, file, agreed.run(), lines, /* cex= */ null, stop, headline);
    }

    private static PageRun ofDiverged(
            ServedModel model, StepText text, StepFile file, StepFileOutcome.Diverged diverged) {
        Run run = diverged.run();
        Counterexample cex = CounterexampleDrafts.ofHandChosenSteps(
                model.design(), model.compare(), model.bug(), diverged.bounds(), run);
        Headline headline = Headline.of(List.of(FailureResults.resultWithoutFile(cex)));
        MarkedLine stop = IntStream.rangeClosed(1, text.size())
                .filter(line -> diverged.lines().stepsAfter(line) >= run.ops().size())
                .mapToObj(line -> new MarkedLine(line, "fails", List.of()))
                .findFirst()
                .orElse(null);
        return new PageRun(model, text, file, run, diverged.lines(), withWhyOfSeededBug(cex), stop, headline);
    }

    private static Counterexample withWhyOfSeededBug(Counterexample cex) {
        String id = cex.bug();
        SeededBug bug = id == null ? null : SeededBugs.named(id);
        return bug == null
                ? cex
                : cex.withDescription(
                        cex.description(),
                        CexFiles.read(bug.file()).counterexample().why());
    }

    /** This run of the lines above a bad line, without its cleanup. */
    private PageRun refusing(StepText whole, BadLine bad, String badge) {
        int steps = Math.min(run.ops().size(), lines.stepsAfter(bad.line()));
        Run ownSteps = new Run(run.ops().subList(0, steps), run.results().subList(0, steps), /* divergence= */ null);
        MarkedLine marked = new MarkedLine(bad.line(), badge, bad.problem());
        Headline refusal = new Headline(
                Headline.ERROR, "line " + bad.line() + ": " + bad.problem().getFirst(), List.of());
        return stop == null
                ? new PageRun(model, whole, file, ownSteps, lines, /* cex= */ null, marked, refusal)
                : new PageRun(model, whole, file, run, lines, cex, stop, refusal);
    }

    Bounds bounds() {
        return file.bounds(model.design());
    }

    int stepsAfter(int line) {
        return Math.min(run.ops().size(), lines.stepsAfter(line));
    }

    /** Null if the run ends at this line or above it. */
    @Nullable
    Position positionAfter(int line) {
        if (stop != null && stop.line() <= line) {
            return null;
        }
        List<Op> steps = run.ops().subList(0, stepsAfter(line));
        Bounds larger = file.boundsLike(ServedMachineSizes.enlarge(bounds()));
        Bounds roomy = ServedMachineSizes.largerIfSameRun(bounds(), larger, model.design(), model.compare(), steps);
        return new Position(model.design(), model.compare(), roomy, steps, file::allows);
    }

    /** @throws BadInput if the run ends at this line or above it */
    Position requirePositionAfter(int line) {
        Position here = positionAfter(line);
        if (here == null) {
            throw new BadInput("the run ends at the marked line; select a line above it");
        }
        return here;
    }
}
