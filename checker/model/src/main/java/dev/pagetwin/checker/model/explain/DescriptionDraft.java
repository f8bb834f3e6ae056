package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample.Impact;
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

    /** If a run has more steps than this, only its last {@link #LAST_STEPS} steps are described. */
    private static final int MAX_STEPS = 40;

    private static final int LAST_STEPS = 8;

    private DescriptionDraft() {}

    /**
     * Describes the steps of a failing run.
     *
     * @param impact the failure's effect on user space, with the steps that lead to it. If it is not null, those
     *     steps are described too, and the last line states the effect
     */
    static List<String> describe(List<Step> steps, @Nullable Impact impact) {
        List<String> lines = new ArrayList<>();
        int skipped = steps.size() > MAX_STEPS ? steps.size() - LAST_STEPS : 0;
        if (skipped > 0) {
            lines.add("After " + Phrases.count(skipped, "step") + ":");
        }
        lines.addAll(narrate(steps.subList(skipped, steps.size())));
        if (impact != null) {
            if (!impact.steps().isEmpty()) {
                lines.addAll(narrate(impact.steps()));
            }
            lines.add("");
            lines.add("In the end " + impact.harm().words() + ".");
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

    /**
     * The clause for one step. A step "fails" if it returns an errno, and is "rejected" if its precondition is false.
     */
    private static String phrase(Op op, Result result) {
        String text = OpText.phrase(op);
        if (result instanceof Result.Failed) {
            return text + " (fails)";
        }
        return result instanceof Result.Rejected ? text + " (rejected)" : text;
    }
}
