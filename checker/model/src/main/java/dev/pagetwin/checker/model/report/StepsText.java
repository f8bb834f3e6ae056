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
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Prints the steps of a failure, each with its meaning and the design's part in it. The later steps of a call are
 * indented below its first, and the failing step is marked.
 */
public final class StepsText {
    /** The meanings begin no further right, so that one long step does not squeeze them all. */
    private static final int MAX_MEANING_COLUMN = 52;

    private static final String NESTED = "  ";

    private final Counterexample cex;
    private final List<Counterexample.Step> steps;
    private final List<Integer> firstSteps;
    private final int digits;
    private final int meaningColumn;
    private final List<String> lines = new ArrayList<>();

    private StepsText(Counterexample cex, List<Integer> shown) {
        this.cex = cex;
        steps = cex.allSteps();
        firstSteps = StepGroups.of(cex.bounds(), cex.allOps()).firstSteps();
        digits = String.valueOf(steps.size()).length();
        meaningColumn = 2
                + shown.stream()
                        .mapToInt(
                                number -> margin(number).length() + call(number).length())
                        .filter(width -> width + 2 <= MAX_MEANING_COLUMN)
                        .max()
                        .orElse(0);
    }

    /** The steps that matter, those that then show the failure to the program, and a legend. */
    public static List<String> lines(Counterexample cex, RecordedRun recording) {
        Focus focus = recording.focus();
        int failing = cex.steps().size();
        List<Integer> shown = new ArrayList<>(focus.steps());
        IntStream.rangeClosed(failing + 1, cex.allSteps().size()).forEach(shown::add);
        StepsText text = new StepsText(cex, shown);
        String indent = " ".repeat(text.digits + 6);
        int previous = 0;
        for (int number : shown) {
            text.introduce(number, previous);
            text.step(number);
            TracedStep calls = recording.calls().getOrDefault(number, TracedStep.EMPTY);
            text.lines.addAll(HookText.lines(indent, calls, focus, cex.divergence(), number == failing));
            previous = number;
        }
        for (RecordedRun.LaterStep later : recording.progressCheck()) {
            text.lines.addAll(Wrap.words("  then ", OpText.brief(later.op())));
            text.lines.addAll(HookText.lines(indent, later.calls(), focus, cex.divergence(), /* failing= */ false));
        }
        text.legend(shown);
        if (focus.steps().size() < failing) {
            String others = focus.ids().isEmpty() ? "" : ", and the last about " + String.join(", ", focus.ids());
            text.lines.addAll(Wrap.words(
                    "  ",
                    "Shown are " + focus.steps().size() + " of " + Phrases.count(failing, "step")
                            + ": the last of the run" + others + ". The file has them all."));
        }
        return text.lines;
    }

    /** Says how a step follows the one shown above it, unless that is plain. */
    private void introduce(int number, int previous) {
        String indent = " ".repeat(digits + 4);
        if (number > previous + 1) {
            lines.add(indent + "... " + Phrases.count(number - previous - 1, "step"));
        }
        if (number == cex.steps().size() + 1) {
            lines.add(indent + "The program sees it after these steps:");
        }
        int first = firstSteps.get(number - 1);
        if (continuesCall(number) && (previous == 0 || firstSteps.get(previous - 1) != first)) {
            lines.add(indent + Ops.kindOf(steps.get(first).op()).path() + ", from step " + (first + 1) + ", goes on:");
        }
    }

    private boolean continuesCall(int number) {
        return firstSteps.get(number - 1) != number - 1;
    }

    private void step(int number) {
        List<String> call = new ArrayList<>(Wrap.words(margin(number), call(number)));
        String last = call.get(call.size() - 1);
        String prefix = "";
        if (last.length() + 2 <= meaningColumn) {
            prefix = call.remove(call.size() - 1);
        }
        lines.addAll(call);
        lines.addAll(Wrap.words(CexText.pad(prefix, meaningColumn), meaning(steps.get(number - 1))));
    }

    private static String meaning(Counterexample.Step step) {
        boolean hasSucceeded = !(step.result() instanceof Result.Failed || step.result() instanceof Result.Rejected);
        return (hasSucceeded ? "" : "tried: ") + OpText.phrase(step.op());
    }

    private String margin(int number) {
        return (number == cex.steps().size() ? "> " : "  ")
                + " ".repeat(digits - String.valueOf(number).length()) + number + "  "
                + (continuesCall(number) ? NESTED : "");
    }

    /** The step, with its result unless that is a plain success. */
    private String call(int number) {
        Counterexample.Step step = steps.get(number - 1);
        String expected = step.result().text();
        String found = number == cex.steps().size() ? cex.divergence().implResult(expected) : expected;
        if (!found.equals(expected)) {
            return OpText.brief(step.op()) + " = " + found + ", expected " + expected;
        }
        return OpText.brief(step.op()) + (step.result().equals(Result.OK) ? "" : " = " + expected);
    }

    /** Explains the ids used in the steps. */
    private void legend(List<Integer> shown) {
        Bounds b = cex.bounds();
        String text = shown.stream()
                .map(number -> OpText.args(steps.get(number - 1).op()))
                .collect(Collectors.joining(" ", "", " "));
        List<String> names = new ArrayList<>();
        name(names, text, b.mmIds(), "a process", "processes");
        name(names, text, b.vaIds(), "a virtual page", "virtual pages");
        name(names, text, b.pfns(), "a page frame", "page frames");
        name(names, text, b.slotIds(), "a swap slot", "swap slots");
        name(names, text, b.offsetIds(), "a page of the shared file", "pages of the shared file");
        if (b.cont() > 0) {
            names.add("a contpte block has " + b.cont() + " PTEs");
        }
        if (!names.isEmpty()) {
            lines.add("");
            lines.addAll(Wrap.pieces(
                    "  ", List.of(String.join(";\n", names).concat(".").split("\n")), " "));
        }
    }

    private static void name(
            List<String> names, String steps, List<? extends Id> ids, String singular, String several) {
        List<String> used = ids.stream()
                .map(Id::symbol)
                .filter(id -> steps.contains("=" + id + " "))
                .toList();
        if (!used.isEmpty()) {
            names.add(String.join(", ", used) + (used.size() == 1 ? " is " + singular : " are " + several));
        }
    }
}
