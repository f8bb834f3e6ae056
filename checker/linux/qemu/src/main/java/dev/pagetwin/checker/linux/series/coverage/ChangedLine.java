package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A line that a series changes, and whether it ran. The patched kernel cannot run a deleted line, so a line next to it
 * is recorded until {@link DeletedLines} measures it on the base.
 *
 * @param function empty outside functions
 * @param deleted if so, the number is the one in the unpatched file
 */
public record ChangedLine(String path, int number, String function, Status status, Reason reason, boolean deleted) {
    /** Ordered from worst to best. */
    public enum Status {
        NEVER_RAN,
        /** Left out by the config or the compiler. It counts as a line that did not run. */
        NOT_BUILT,
        /** Merged by the compiler into nearby code that ran. The line may have run, and is not counted. */
        FOLDED,
        /** No test can run the line in this virtual machine, so it is not counted. */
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

    ChangedLine notRun(Reason why) {
        return new ChangedLine(path, number, function, why.status(), why, deleted);
    }

    ChangedLine neverRan() {
        return notRun(Reason.NONE);
    }

    ChangedLine asDeleted() {
        return new ChangedLine(path, number, function, status, reason, /* deleted= */ true);
    }

    String fileLabel() {
        return (deleted ? "deleted " : "") + path;
    }

    public boolean isExpectedToRun() {
        return status != Status.FOLDED && status != Status.EXEMPT;
    }

    /** Formats the location of some lines of one file, such as {@code mm/a.c:1-3,7}. */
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
