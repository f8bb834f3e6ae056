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
 * Prints the steps of a failure. Each line has the step's number, the step as a file has it, and its meaning in words.
 * Below a step come the hook calls of a user's design; see {@link HookText}. The failing step is marked with {@code >}.
 *
 * <p>One call of the kernel, such as the reclaim of a page, may take several steps, between which other calls can run.
 * The later steps of a call are indented below its first step. Step numbers start at 1.
 */
public final class StepsText {
    /**
     * The column of meanings starts at this position at the latest, so that one long step does not leave all meanings
     * too little room.
     */
    private static final int MAX_MEANING_COLUMN = 52;

    /** The least number of spaces between a step and its meaning. */
    private static final int MIN_SPACES = 2;

    /** The width of the margin without the number: the mark before it, and two spaces after it. */
    private static final int MARGIN_WITHOUT_NUMBER = 4;

    /** The further indentation of a step that continues a call, and of the hook calls below a step. */
    private static final String NESTED = "  ";

    private final Counterexample cex;
    private final List<Counterexample.Step> steps;

    /** For each step, the index of the step that began its call. Indices start at 0. */
    private final List<Integer> firstStepOfCall;

    /** The digits of the highest step number. */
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
     * Formats three parts: the steps that the recording's {@link ReportFocus} selects as relevant, any further steps
     * that the program needs to see the failure, and a legend.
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
        int first = firstStepOfCall.get(number - 1);
        boolean followsStepOfSameCall = previous != 0 && firstStepOfCall.get(previous - 1) == first;
        if (continuesCall(number) && !followsStepOfSameCall) {
            lines.add(indent + Ops.kindOf(steps.get(first).op()).path() + ", from step " + (first + 1) + ", goes on:");
        }
    }

    /** Whether the step belongs to a call that an earlier step began. */
    private boolean continuesCall(int number) {
        return firstStepOfCall.get(number - 1) != number - 1;
    }

    private void addStep(int number) {
        List<String> call = new ArrayList<>(Wrap.words(margin(number), stepText(number)));
        String last = call.get(call.size() - 1);
        String prefix = "";
        if (last.length() + MIN_SPACES <= meaningColumn) {
            // The meaning fits beside the step. Otherwise it starts on the next line.
            prefix = call.remove(call.size() - 1);
        }
        lines.addAll(call);
        lines.addAll(Wrap.words(CexText.pad(prefix, meaningColumn), meaning(steps.get(number - 1))));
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

    /** The step, with its result unless that is a plain success. */
    private String stepText(int number) {
        Counterexample.Step step = steps.get(number - 1);
        String expected = step.result().text();
        String found = number == cex.steps().size() ? cex.divergence().implResult(expected) : expected;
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
