package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample.End;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Drafts the prose description of a counterexample from its steps. */
final class DescriptionDraft {
    /** Maximum line width. */
    private static final int WIDTH = 96;

    /** A longer run is described by its {@link #LAST_STEPS} alone. */
    private static final int MAX_STEPS = 40;

    private static final int LAST_STEPS = 8;

    private DescriptionDraft() {}

    /**
     * Describes the steps of a failing run and, if {@code end} is given, the further steps that lead to an effect on
     * user space. The last line then states that effect.
     */
    static List<String> describe(List<Step> steps, @Nullable End end) {
        List<String> lines = new ArrayList<>();
        int skipped = steps.size() > MAX_STEPS ? steps.size() - LAST_STEPS : 0;
        if (skipped > 0) {
            lines.add("After " + Phrases.count(skipped, "step") + ":");
        }
        lines.addAll(narrate(steps.subList(skipped, steps.size())));
        if (end != null) {
            if (!end.steps().isEmpty()) {
                lines.addAll(narrate(end.steps()));
            }
            lines.add("");
            lines.add("In the end " + end.harm().words() + ".");
        }
        return lines;
    }

    /** One sentence with a clause for each step. */
    private static List<String> narrate(List<Step> steps) {
        List<String> phrases = new ArrayList<>();
        for (Step step : steps) {
            boolean isLast = phrases.size() == steps.size() - 1;
            phrases.add(phrase(step.op(), step.result()) + (isLast ? "." : ";"));
        }
        return Wrap.pieces("", phrases, " ", WIDTH);
    }

    private static String phrase(Op op, Result result) {
        String text = OpText.phrase(op);
        if (result instanceof Result.Failed) {
            return text + " (fails)";
        }
        return result instanceof Result.Rejected ? text + " (rejected)" : text;
    }
}
