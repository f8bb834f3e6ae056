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

final class DescriptionDraft {
    private static final int WIDTH = 96;

    private static final int MAX_STEPS = 40;

    private static final int LAST_STEPS = 8;

    private DescriptionDraft() {}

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
