package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.knob.Knob;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A group of changed lines in one function that are built but never ran, all for the same reason. {@link GapFinder}
 * makes the groups.
 *
 * @param wholeFunction whether the function was never entered
 * @param condition the last condition that ran on the way to the lines, if one was found
 * @param knobs the run-time settings that the series adds, that this run did not set, and on which the lines depend
 */
public record Gap(
        List<ChangedLine> lines,
        boolean wholeFunction,
        @Nullable Condition condition,
        List<Knob> knobs) {
    public String function() {
        return lines.get(0).function();
    }

    /** The lines and their function, such as {@code mm/a.c:3-5 in f()}. */
    public String place() {
        String location = ChangedLine.location(lines);
        if (function().isEmpty()) {
            return location;
        }
        return location + (wholeFunction ? ", all of " : " in ") + function() + "()";
    }

    /** The place, and the condition if there is one. */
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
