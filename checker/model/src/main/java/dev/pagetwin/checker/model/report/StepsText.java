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
 * (<em>hooks</em>) the step has called.
 */
public final class StepsText {
    /**
     * The highest column at which the meanings may start. Without this limit, one long step would push all meanings far
     * to the right.
     */
    private static final int MAX_MEANING_COLUMN = 52;

    /** The least number of spaces between a step and its meaning. */
    private static final int MIN_SPACES = 2;

    /** The width of a line's {@link #margin} without the step number: two characters for the mark, and two spaces. */
    private static final int MARGIN_WITHOUT_NUMBER = 4;

    /** The further indentation of a step that continues a call, and of the hook calls below a step. */
    private static final String NESTED = "  ";

    private final Counterexample cex;

    /** The steps of {@code cex.steps()}, which end with the failing step, and then any steps after the failure. */
    private final List<Counterexample.Step> steps;

    /** For each step, the index of the step that began its call. Indices start at 0. */
    private final List<Integer> firstStepOfCall;

    /** How many digits the highest step number has. */
    private final int numberWidth;

    private final int meaningColumn;
    private final List<String> lines = new ArrayList<>();

    private StepsText(Counterexample cex, List<Integer> shown) {
        this.cex = cex;
        steps = cex.allSteps();
        firstStepOfCall = StepGroups.groupByCall(cex.bounds(), cex.allOps()).firstSteps();
        numberWidth = String.valueOf(steps.size()).length();
        int widestStep = shown.stream()
                .mapToInt(number -> margin(number).length() + stepText(number).length())
                .filter(width -> width + MIN_SPACES <= MAX_MEANING_COLUMN)
                .max()
                .orElse(0);
        meaningColumn = widestStep + MIN_SPACES;
    }

    /**
     * Returns the text, which has these parts:
     *
     * <ol>
     *   <li>the steps up to the failure. In a long run, {@link ReportFocus} selects only the relevant steps;
     *   <li>any further steps that the program needs to see the failure;
     *   <li>if a user's implementation gets stuck or leaks, the further steps that show this;
     *   <li>a legend, and a note if steps are left out.
     * </ol>
     */
    public static List<String> lines(Counterexample cex, RecordedRun recording) {
        ReportFocus focus = recording.focus();
        int failing = cex.steps().size();
        List<Integer> shown = new ArrayList<>(focus.steps());
        IntStream.rangeClosed(failing + 1, cex.allSteps().size()).forEach(shown::add);
        StepsText text = new StepsText(cex, shown);
        String indent = " ".repeat(text.numberWidth + MARGIN_WITHOUT_NUMBER) + NESTED;
        int previous = 0;
        for (int number : shown) {
            text.addRemarksAbove(number, previous);
            text.addStep(number);
            TracedStep calls = recording.calls().getOrDefault(number, TracedStep.EMPTY);
            text.lines.addAll(HookText.lines(indent, calls, focus, cex.divergence(), /* failing= */ number == failing));
            previous = number;
        }
        for (RecordedRun.LaterStep later : recording.progressCheckSteps()) {
            text.lines.addAll(Wrap.words("  then ", OpText.brief(later.op())));
            text.lines.addAll(HookText.lines(indent, later.calls(), focus, cex.divergence(), /* failing= */ false));
        }
        text.addLegend(shown);
        text.addNoteOnOmittedSteps(focus);
        return text.lines;
    }

    /** If the run is too long to be shown whole, says how the steps were selected. */
    private void addNoteOnOmittedSteps(ReportFocus focus) {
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

    /**
     * Adds a remark above a step in three cases: steps are left out before it, it is the first step after the failure,
     * or it resumes an earlier call.
     *
     * @param previous the number of the step that was shown last, or 0 if there is none
     */
    private void addRemarksAbove(int number, int previous) {
        String indent = " ".repeat(numberWidth + MARGIN_WITHOUT_NUMBER);
        if (number > previous + 1) {
            lines.add(indent + "... " + Phrases.count(number - previous - 1, "step"));
        }
        if (number == cex.steps().size() + 1) {
            lines.add(indent + "The program sees it after these steps:");
        }
        int firstIndex = firstStepOfCall.get(number - 1);
        boolean followsStepOfSameCall = previous != 0 && firstStepOfCall.get(previous - 1) == firstIndex;
        if (continuesCall(number) && !followsStepOfSameCall) {
            String callName = Ops.kindOf(steps.get(firstIndex).op()).path();
            lines.add(indent + callName + ", from step " + (firstIndex + 1) + ", goes on:");
        }
    }

    /** Whether the step belongs to a call that an earlier step began. */
    private boolean continuesCall(int number) {
        return firstStepOfCall.get(number - 1) != number - 1;
    }

    /** Adds a step and its meaning. The meaning starts beside the step's last line if there is room, else below it. */
    private void addStep(int number) {
        List<String> stepLines = new ArrayList<>(Wrap.words(margin(number), stepText(number)));
        String lastLine = stepLines.get(stepLines.size() - 1);
        String leftOfMeaning = "";
        if (lastLine.length() + MIN_SPACES <= meaningColumn) {
            leftOfMeaning = stepLines.remove(stepLines.size() - 1);
        }
        lines.addAll(stepLines);
        lines.addAll(Wrap.words(CexText.pad(leftOfMeaning, meaningColumn), meaning(steps.get(number - 1))));
    }

    private static String meaning(Counterexample.Step step) {
        boolean hasSucceeded = !(step.result() instanceof Result.Failed || step.result() instanceof Result.Rejected);
        return (hasSucceeded ? "" : "tried: ") + OpText.phrase(step.op());
    }

    /** The start of a step's line: the mark of the failing step, the number, and the indentation. */
    private String margin(int number) {
        String mark = number == cex.steps().size() ? "> " : "  ";
        String rightAlignedNumber =
                " ".repeat(numberWidth - String.valueOf(number).length()) + number;
        String indentation = continuesCall(number) ? NESTED : "";
        return mark + rightAlignedNumber + "  " + indentation;
    }

    /**
     * The step, with its result unless that is a plain success. If the implementation's result differs from the result
     * that the specification expects, both are shown.
     */
    private String stepText(int number) {
        Counterexample.Step step = steps.get(number - 1);
        String expected = step.result().text();
        boolean isFailingStep = number == cex.steps().size();
        String found = isFailingStep ? cex.divergence().implResult(expected) : expected;
        if (!found.equals(expected)) {
            return OpText.brief(step.op()) + " = " + found + ", expected " + expected;
        }
        return OpText.brief(step.op()) + (step.result().equals(Result.OK) ? "" : " = " + expected);
    }

    /** Explains the ids used in the steps. */
    private void addLegend(List<Integer> shown) {
        Bounds bounds = cex.bounds();
        Set<Id> used = new HashSet<>();
        shown.forEach(number -> used.addAll(OpText.ids(steps.get(number - 1).op())));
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
        lines.addAll(Wrap.pieces("  ", punctuated, " "));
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
}
