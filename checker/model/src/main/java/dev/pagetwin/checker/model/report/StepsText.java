package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.trace.TracedStep;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Prints steps in columns, each with the design's part in it. */
public final class StepsText {
    private final int digits;
    private final int nameWidth;
    private final int argsWidth;
    private final List<String> lines = new ArrayList<>();

    private StepsText(List<Op> shown, int lastNumber) {
        digits = String.valueOf(lastNumber).length();
        nameWidth = shown.stream()
                .mapToInt(op -> Ops.kindOf(op).name().length())
                .max()
                .orElse(0);
        argsWidth =
                shown.stream().mapToInt(op -> OpText.args(op).length()).max().orElse(0);
    }

    /** The steps of a failure that matter, and a legend. */
    public static List<String> lines(Counterexample cex, RecordedRun recording) {
        Focus focus = recording.focus();
        List<Counterexample.Step> steps = cex.steps();
        List<Op> shown =
                focus.steps().stream().map(number -> steps.get(number - 1).op()).toList();
        StepsText text = new StepsText(shown, steps.size());
        String indent = " ".repeat(text.digits + 6);
        int previous = 0;
        for (int number : focus.steps()) {
            if (number > previous + 1) {
                text.lines.add("  ... " + Phrases.count(number - previous - 1, "step"));
            }
            boolean failing = number == steps.size();
            text.step(number, steps.get(number - 1), failing ? cex.divergence().implResult("") : "");
            text.lines.addAll(
                    HookText.lines(indent, recording.calls().getOrDefault(number, TracedStep.EMPTY), focus, failing));
            previous = number;
        }
        for (RecordedRun.LaterStep later : recording.progressCheck()) {
            text.lines.addAll(Wrap.words("  then ", OpText.of(later.op())));
            text.lines.addAll(HookText.lines(indent, later.calls(), focus, /* failing= */ false));
        }
        text.legend(shown, cex.bounds());
        if (shown.size() < steps.size()) {
            String others = focus.ids().isEmpty() ? "" : ", and the last about " + String.join(", ", focus.ids());
            text.lines.addAll(Wrap.words(
                    "  ",
                    "Shown are " + shown.size() + " of " + Phrases.count(steps.size(), "step") + ": the last of the run"
                            + others + ". The file has them all."));
        }
        return text.lines;
    }

    /** Steps without their hooks, numbered from {@code before + 1}. */
    static List<String> plain(List<Counterexample.Step> steps, int before) {
        StepsText text =
                new StepsText(steps.stream().map(Counterexample.Step::op).toList(), before + steps.size());
        for (int i = 0; i < steps.size(); i++) {
            text.step(before + i + 1, steps.get(i), "");
        }
        return text.lines;
    }

    /** @param implResult the implementation's result if it differs, else empty */
    private void step(int number, Counterexample.Step step, String implResult) {
        String prefix = "  " + " ".repeat(digits - String.valueOf(number).length()) + number + "  ";
        String call = CexText.pad(Ops.kindOf(step.op()).name(), nameWidth) + "  "
                + CexText.pad(OpText.args(step.op()), argsWidth);
        String answer = "  = " + step.result().text() + (implResult.isEmpty() ? "" : "   (impl " + implResult + ")");
        lines.addAll(Wrap.pieces(prefix, List.of(call + answer), " "));
    }

    /** Explains the ids used in the steps. */
    private void legend(List<Op> shown, Bounds b) {
        String steps = shown.stream().map(OpText::args).collect(Collectors.joining(" ", "", " "));
        List<String> names = new ArrayList<>();
        name(names, steps, b.mmIds(), "a process", "processes");
        name(names, steps, b.vaIds(), "a virtual page", "virtual pages");
        name(names, steps, b.pfns(), "a page frame", "page frames");
        name(names, steps, b.slotIds(), "a swap slot", "swap slots");
        name(names, steps, b.offsetIds(), "a page of the shared file", "pages of the shared file");
        lines.addAll(Wrap.words("  ", String.join("; ", names)));
    }

    private static void name(
            List<String> names, String steps, List<? extends Id> ids, String singular, String several) {
        List<String> used = ids.stream()
                .map(Id::symbol)
                .filter(id -> steps.contains("=" + id + " "))
                .toList();
        if (!used.isEmpty()) {
            names.add(String.join(", ", used) + " " + (used.size() == 1 ? singular : several));
        }
    }
}
