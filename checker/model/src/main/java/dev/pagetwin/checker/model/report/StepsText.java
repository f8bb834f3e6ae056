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

/** Formats the steps of a failure, each with its meaning in words. The later steps of a call are indented. */
public final class StepsText {
    /** Without this limit, one long step would push all meanings far to the right. */
    private static final int MAX_MEANING_COLUMN = 52;

    private static final int MIN_SPACES = 2;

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

    public static List<String> lines(Counterexample cex, RecordedRun recording) {
        StepsText text = new StepsText(cex, recording);
        List<Integer> shown = text.numbersToShow();
        text.addSteps(shown);
        text.addStepsToHangOrLeak();
        text.addLegend(shown);
        text.addNoteOnOmittedSteps();
        return text.lines;
    }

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

    /** {@code previous} is the step that was shown last, or 0. */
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
            String callName = Ops.kindOf(steps.get(first).op()).codePath();
            lines.add(indent + callName + ", from step " + first + ", goes on:");
        }
    }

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

    private void addStepsToHangOrLeak() {
        for (RecordedRun.ProgressCheckStep step : recording.progressCheckSteps()) {
            lines.addAll(Wrap.words("  then ", OpText.brief(step.op())));
            addHooks(step.calls(), /* isFailingStep= */ false);
        }
    }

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

    private static void addLegendClause(
            List<String> clauses, Set<Id> used, List<? extends Id> idsOfKind, String singular, String plural) {
        List<String> symbols =
                idsOfKind.stream().filter(used::contains).map(Id::symbol).toList();
        if (!symbols.isEmpty()) {
            clauses.add(String.join(", ", symbols) + (symbols.size() == 1 ? " is " + singular : " are " + plural));
        }
    }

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

    private static final class NumberedSteps {
        private final Counterexample cex;

        private final List<Counterexample.Step> allSteps;

        /** For each step, the index in {@link #allSteps} of the step that began its kernel call. */
        private final List<Integer> firstIndexOfCall;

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

        int firstOfCall(int number) {
            return firstIndexOfCall.get(number - 1) + 1;
        }

        boolean continuesCall(int number) {
            return firstOfCall(number) != number;
        }

        String margin(int number) {
            String mark = number == failingNumber ? "> " : "  ";
            String alignment = " ".repeat(digits(lastNumber()) - digits(number));
            String indentation = continuesCall(number) ? NESTED : "";
            return mark + alignment + number + "  " + indentation;
        }

        String blankMargin() {
            return "  " + " ".repeat(digits(lastNumber())) + "  ";
        }

        private static int digits(int number) {
            return String.valueOf(number).length();
        }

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
