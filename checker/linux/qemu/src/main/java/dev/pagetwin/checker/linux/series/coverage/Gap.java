package dev.pagetwin.checker.linux.series.coverage;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Changed lines of one function that are built but never ran, all for the same reason. {@code condition} is the last
 * one that ran on the way to them, and {@code knobs} are the unset ones that they depend on.
 */
public record Gap(
        List<ChangedLine> lines,
        boolean wholeFunction,
        @Nullable Condition condition,
        List<Knob> knobs) {
    public String function() {
        return lines.get(0).function();
    }

    public String place() {
        String location = ChangedLine.location(lines);
        if (function().isEmpty()) {
            return location;
        }
        return location + (wholeFunction ? ", all of " : " in ") + function() + "()";
    }

    public String text() {
        return place() + (condition == null ? "" : "; the last condition that ran is " + condition);
    }

    Gap withLines(List<ChangedLine> newLines) {
        return new Gap(newLines, wholeFunction, condition, knobs);
    }

    boolean isBehindKnob() {
        return !knobs.isEmpty();
    }
}
