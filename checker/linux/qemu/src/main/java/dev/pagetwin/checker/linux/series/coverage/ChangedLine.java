package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A line of code that a series changes, and whether it ran. A deletion is represented by a line next to it, until
 * {@link DeletedLines} has measured the deleted lines on the base, the kernel without the series.
 *
 * @param function empty outside functions
 * @param reason why it is not built or not counted; otherwise {@link Reason#NONE}
 * @param deleted whether it is a line of the base, and numbered as there
 */
public record ChangedLine(String path, int number, String function, Status status, Reason reason, boolean deleted) {
    /** Whether a line ran, the worst status first. */
    public enum Status {
        NEVER_RAN,
        /** Left out by the config or the compiler. It counts as a line that did not run. */
        NOT_BUILT,
        /** The line's condition ran, but the line has no instruction of its own. Not counted. */
        FOLDED,
        /** This guest cannot run the line, whatever the program. Not counted. */
        EXEMPT,
        RAN;

        public String text() {
            return Output.lowerCaseName(this).replace('_', ' ');
        }
    }

    SourceLine sourceLine() {
        return new SourceLine(path, number);
    }

    public boolean ran() {
        return status == Status.RAN;
    }

    /** Returns a copy that is marked as not run, with the status that belongs to the reason. */
    ChangedLine notRun(Reason why) {
        return new ChangedLine(path, number, function, why.status(), why, deleted);
    }

    /** Returns a copy that is marked as not run, although it is built and nothing excuses it. */
    ChangedLine neverRan() {
        return notRun(Reason.NONE);
    }

    ChangedLine asDeleted() {
        return new ChangedLine(path, number, function, status, reason, /* deleted= */ true);
    }

    /** The path, marked if the line is one of the base. */
    String fileLabel() {
        return (deleted ? "deleted " : "") + path;
    }

    /** Whether the line is among those that should run. */
    public boolean isExpectedToRun() {
        return status != Status.FOLDED && status != Status.EXEMPT;
    }

    /** Lines of one file in ascending order, such as {@code mm/a.c:1-3,7}. */
    static String location(List<ChangedLine> lines) {
        BitSet numbers = new BitSet();
        lines.forEach(line -> numbers.set(line.number()));
        List<String> ranges = new ArrayList<>();
        int first = numbers.nextSetBit(0);
        while (first >= 0) {
            int last = numbers.nextClearBit(first) - 1;
            ranges.add(first == last ? Integer.toString(first) : first + "-" + last);
            first = numbers.nextSetBit(last + 1);
        }
        return lines.get(0).fileLabel() + ":" + String.join(",", ranges);
    }
}
