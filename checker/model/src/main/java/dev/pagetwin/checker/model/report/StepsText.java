package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Formats the steps of a failure as text. Each line has the step's number, the step in the syntax of a counterexample
 * file, and its meaning in words. The failing step is marked with {@code >}:
 *
 * <pre>{@code
 *    9  swapoff             swapoff begins
 * > 10    unuse mm=A va=v0  swapoff swaps in v0 of A
 * }</pre>
 *
 * <p>One kernel call, such as this swapoff, may take several steps, and other calls can run between them. The later
 * steps of a call are indented below its first step. Step numbers start at 1.
 *
 * <p>If a user wrote the implementation under test, {@link HookText} lists below each step which of the user's methods
 * (<em>hooks</em>) have run in it.
 */
public final class StepsText {
    /**
     * The highest column at which the meanings may start. Without this limit, one long step would push all meanings far
     * to the right.
     */
    private static final int MAX_MEANING_COLUMN = 52;

    /** The least number of spaces between a step and its meaning. */
    private static final int MIN_SPACES = 2;

    /** The further indentation of a step that continues a call, and of the hooks below a step. */
    private static final String NESTED = "  ";

    private final Counterexample cex;
    private final RecordedRun recording;
    private final NumberedSteps steps;
    private final List<String> lines = new ArrayList<>();

    private StepsText(Counterexample cex, RecordedRun recording) {
        this.cex = cex;
        this.recording = recording;
        this.steps = new NumberedSteps(cex);
    }

    /**
     * Returns the text, which has these parts:
     *
     * <ol>
     *   <li>the steps up to the failure. In a long run, {@link ReportFocus} selects only the relevant steps;
     *   <li>any further steps after which the harm shows, such as a load that reads the lost tag;
     *   <li>if a user's implementation gets stuck or leaks, the further steps that show this;
     *   <li>a legend, and a note if steps are left out.
     * </ol>
     */
    public static List<String> lines(Counterexample cex, RecordedRun recording) {
        StepsText text = new StepsText(cex, recording);
        List<Integer> shown = text.numbersToShow();
        text.addSteps(shown);
        text.addStepsToHangOrLeak();
        text.addLegend(shown);
        text.addNoteOnOmittedSteps();
        return text.lines;
    }

    /** The selected steps up to the failure, and all steps after it. */
    private List<Integer> numbersToShow() {
        List<Integer> shown = new ArrayList<>(recording.focus().steps());
        IntStream.rangeClosed(steps.failingNumber + 1, steps.lastNumber()).forEach(shown::add);
        return shown;
    }

    private void addSteps(List<Integer> shown) {
        int meaningColumn = meaningColumn(shown);
        int previous = 0;
        for (int number : shown) {
            addRemarksAbove(number, previous);
            addStep(number, meaningColumn);
            addHooks(recording.calls().getOrDefault(number, TracedStep.EMPTY), number == steps.failingNumber);
            previous = number;
        }
    }

    /** The column at which the meanings start: just right of the widest step that is not too wide. */
    private int meaningColumn(List<Integer> shown) {
        int column = MIN_SPACES;
        for (int number : shown) {
            int needed = steps.margin(number).length() + steps.text(number).length() + MIN_SPACES;
            if (needed <= MAX_MEANING_COLUMN) {
                column = Math.max(column, needed);
            }
        }
        return column;
    }

    /**
     * Adds a remark above a step in three cases: steps are left out before it, it is the first step after the failure,
     * or it resumes an earlier call.
     *
     * @param previous the number of the step that was shown last, or 0 if there is none
     */
    private void addRemarksAbove(int number, int previous) {
        String indent = steps.blankMargin();
        if (number > previous + 1) {
            lines.add(indent + "... " + Phrases.count(number - previous - 1, "step"));
        }
        if (number == steps.failingNumber + 1) {
            lines.add(indent + "The program sees it after these steps:");
        }
        int first = steps.firstOfCall(number);
        boolean followsStepOfSameCall = previous != 0 && steps.firstOfCall(previous) == first;
        if (steps.continuesCall(number) && !followsStepOfSameCall) {
            // codePath() is the call's name: the operation's name up to the dot, such as "reclaim" in "reclaim.unmap".
            String callName = Ops.kindOf(steps.get(first).op()).codePath();
            lines.add(indent + callName + ", from step " + first + ", goes on:");
        }
    }

    /** Adds a step and its meaning. The meaning starts beside the step's last line if there is room, else below it. */
    private void addStep(int number, int meaningColumn) {
        List<String> stepLines = Wrap.words(steps.margin(number), steps.text(number));
        int last = stepLines.size() - 1;
        String lastLine = stepLines.get(last);
        lines.addAll(stepLines.subList(0, last));
        boolean fitsBeside = lastLine.length() + MIN_SPACES <= meaningColumn;
        if (fitsBeside) {
            lines.addAll(Wrap.words(CexText.pad(lastLine, meaningColumn), steps.meaning(number)));
        } else {
            lines.add(lastLine);
            lines.addAll(Wrap.words(CexText.pad("", meaningColumn), steps.meaning(number)));
        }
    }

    private void addHooks(TracedStep traced, boolean isFailingStep) {
        String indent = steps.blankMargin() + NESTED;
        lines.addAll(HookText.lines(indent, traced, recording.focus(), cex.divergence(), isFailingStep));
    }

    /** Adds the steps that the checker itself has taken at the end, and in which the implementation hangs or leaks. */
    private void addStepsToHangOrLeak() {
        for (RecordedRun.ProgressCheckStep step : recording.progressCheckSteps()) {
            lines.addAll(Wrap.words("  then ", OpText.brief(step.op())));
            addHooks(step.calls(), /* isFailingStep= */ false);
        }
    }

    /** Explains the ids used in the steps, as in "A is a process; v0, v1 are virtual pages." */
    private void addLegend(List<Integer> shown) {
        Bounds bounds = cex.bounds();
        Set<Id> used = new HashSet<>();
        shown.forEach(number -> used.addAll(OpText.ids(steps.get(number).op())));
        List<String> clauses = new ArrayList<>();
        addLegendClause(clauses, used, bounds.mmIds(), "a process", "processes");
        addLegendClause(clauses, used, bounds.vaIds(), "a virtual page", "virtual pages");
        addLegendClause(clauses, used, bounds.pfns(), "a page frame", "page frames");
        addLegendClause(clauses, used, bounds.slotIds(), "a swap slot", "swap slots");
        addLegendClause(clauses, used, bounds.offsetIds(), "a page of the shared file", "pages of the shared file");
        if (bounds.cont() > 0) {
            clauses.add("a contpte block has " + bounds.cont() + " PTEs");
        }
        if (clauses.isEmpty()) {
            return;
        }
        List<String> punctuated = new ArrayList<>();
        for (int i = 0; i < clauses.size(); i++) {
            punctuated.add(clauses.get(i) + (i == clauses.size() - 1 ? "." : ";"));
        }
        lines.add("");
        lines.addAll(Wrap.pieces("  ", punctuated, /* gap= */ " "));
    }

    /** Adds a clause such as "v0, v1 are virtual pages" if any id of this kind is used. */
    private static void addLegendClause(
            List<String> clauses, Set<Id> used, List<? extends Id> idsOfKind, String singular, String plural) {
        List<String> symbols =
                idsOfKind.stream().filter(used::contains).map(Id::symbol).toList();
        if (!symbols.isEmpty()) {
            clauses.add(String.join(", ", symbols) + (symbols.size() == 1 ? " is " + singular : " are " + plural));
        }
    }

    /** If the run is too long to be shown whole, says how the steps were selected. */
    private void addNoteOnOmittedSteps() {
        ReportFocus focus = recording.focus();
        int shownSteps = focus.steps().size();
        int stepsOfRun = cex.steps().size();
        if (shownSteps >= stepsOfRun) {
            return;
        }
        String selection = "the last of the run";
        if (!focus.suspectSymbols().isEmpty()) {
            selection += ", and the last about " + String.join(", ", focus.suspectSymbols());
        }
        String count = shownSteps + " of " + Phrases.count(stepsOfRun, "step");
        lines.addAll(Wrap.words("  ", "Shown are " + count + ": " + selection + ". The file has them all."));
    }

    /** Looks up a counterexample's steps by their numbers, and gives the three parts of a step's line. */
    private static final class NumberedSteps {
        private final Counterexample cex;

        /** The steps up to the failure, and any steps after it. */
        private final List<Counterexample.Step> allSteps;

        /** For each step, the index in {@link #allSteps} of the step that began its kernel call. */
        private final List<Integer> firstIndexOfCall;

        /** The number of the step that fails. */
        final int failingNumber;

        NumberedSteps(Counterexample cex) {
            this.cex = cex;
            allSteps = cex.allSteps();
            firstIndexOfCall =
                    StepGroups.groupByCall(cex.bounds(), cex.allOps()).firstSteps();
            failingNumber = cex.steps().size();
        }

        Counterexample.Step get(int number) {
            return allSteps.get(number - 1);
        }

        int lastNumber() {
            return allSteps.size();
        }

        /** The number of the step that began this step's kernel call. */
        int firstOfCall(int number) {
            return firstIndexOfCall.get(number - 1) + 1;
        }

        boolean continuesCall(int number) {
            return firstOfCall(number) != number;
        }

        /** The start of a step's line: the mark of the failing step, the number, and the indentation. */
        String margin(int number) {
            String mark = number == failingNumber ? "> " : "  ";
            String alignment = " ".repeat(digits(lastNumber()) - digits(number));
            String indentation = continuesCall(number) ? NESTED : "";
            return mark + alignment + number + "  " + indentation;
        }

        /** Spaces in place of the mark, the number and the gap after it. */
        String blankMargin() {
            return "  " + " ".repeat(digits(lastNumber())) + "  ";
        }

        private static int digits(int number) {
            return String.valueOf(number).length();
        }

        /**
         * The step, with its result unless that is a plain success. If the implementation's result differs from the
         * result that the specification expects, both are shown.
         */
        String text(int number) {
            Counterexample.Step step = get(number);
            String expected = step.result().text();
            String found = number == failingNumber ? cex.divergence().implResult(expected) : expected;
            if (!found.equals(expected)) {
                return OpText.brief(step.op()) + " = " + found + ", expected " + expected;
            }
            return OpText.brief(step.op()) + (step.result().equals(Result.OK) ? "" : " = " + expected);
        }

        String meaning(int number) {
            Counterexample.Step step = get(number);
            return (step.wasInVain() ? "tried: " : "") + OpText.phrase(step.op());
        }
    }
}
