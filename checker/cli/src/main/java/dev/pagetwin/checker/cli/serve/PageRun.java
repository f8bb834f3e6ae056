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
import dev.pagetwin.checker.model.script.steps.SettingLines;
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
 * @param marks the run ends at the first. A malformed line below it has a mark too
 */
record PageRun(
        ServedModel model,
        StepText text,
        StepFile file,
        Run run,
        LineResults lines,
        @Nullable Counterexample cex,
        List<MarkedLine> marks,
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
            return ofReadable(
                    model, text, StepFile.parseDraft(FILE_NAME, text.text().getBytes(UTF_8)));
        } catch (CexException e) {
            return ofMalformed(model, text, new BadLine(e));
        }
    }

    private static PageRun ofMalformed(ServedModel model, StepText text, BadLine malformed) {
        try {
            return of(model, text.above(malformed.line())).refusing(text, malformed, "malformed");
        } catch (Skipped | Unsupported _) {
            // replay would not get that far.
            throw malformed;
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
        List<MarkedLine> marks =
                wrong == null ? List.of() : List.of(new MarkedLine(wrong.line(), "fails", List.of(wrong.signature())));
        Headline headline = file.length() == 0
                ? new Headline("", "No steps yet", List.of())
                : Headline.of(agreed.reasons(model.design()));
        return new PageRun(model, text, file, agreed.run(), lines, /* cex= */ null, marks, headline);
    }

    private static PageRun ofDiverged(
            ServedModel model, StepText text, StepFile file, StepFileOutcome.Diverged diverged) {
        Run run = diverged.run();
        Counterexample cex = CounterexampleDrafts.ofHandChosenSteps(
                model.design(), model.compare(), model.bug(), diverged.bounds(), run);
        Headline headline = Headline.of(List.of(FailureResults.resultWithoutFile(cex)));
        List<MarkedLine> marks = IntStream.rangeClosed(1, text.size())
                .filter(line -> diverged.lines().stepsAfter(line) >= run.ops().size())
                .mapToObj(line -> new MarkedLine(line, "fails", List.of()))
                .limit(1)
                .toList();
        return new PageRun(model, text, file, run, diverged.lines(), withWhyOfSeededBug(cex), marks, headline);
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
        // Settings may be incomplete without the bad one below them, such as regions= without its pages=.
        boolean hasOnlySettings =
                file.length() == 0 && SettingLines.isSetting(whole.lines().get(bad.line() - 1));
        return marks.isEmpty() || hasOnlySettings
                ? new PageRun(model, whole, file, ownSteps, lines, /* cex= */ null, List.of(marked), refusal)
                : new PageRun(model, whole, file, run, lines, cex, List.of(marks.getFirst(), marked), refusal);
    }

    /** Whether {@code replay} of the text would miss the page's failure. */
    boolean failsOnlyAsCounterexample() {
        return cex != null && model.needsCounterexample() && !headline.verdict().equals(Headline.ERROR);
    }

    /** Also marks the lines that make the run INCONCLUSIVE, at which it does not end. */
    MarkedLine markOf(int line) {
        String noEffect = lines.noEffectOf(line);
        MarkedLine otherwise = noEffect == null
                ? new MarkedLine(line, "", List.of())
                : new MarkedLine(line, "no effect", List.of(noEffect + "; add '= ok' if you expect that"));
        return marks.stream().filter(mark -> mark.line() == line).findFirst().orElse(otherwise);
    }

    /** The state at the end of the run, or above the line that ends it. */
    Position lastPosition() {
        return requirePositionAfter(
                marks.isEmpty() ? text.size() : marks.getFirst().line() - 1);
    }

    boolean endsAbove(int line) {
        return !marks.isEmpty() && marks.getFirst().line() < line;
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
        if (endsAbove(line + 1)) {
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
