package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A line of kernel code that a patch series changes, and whether it ran in the tests.
 *
 * <p>The patched kernel cannot run a line that the series deletes. So at first a remaining line next to the deletion
 * is recorded instead. Later, {@link DeletedLines} measures the deleted lines themselves on the unpatched kernel.
 *
 * @param function the name of the function that contains the line; empty outside functions
 * @param reason why the line is not built or is exempt; otherwise {@link Reason#NONE}
 * @param deleted whether the series deletes the line. Its number is then the one in the unpatched file.
 */
public record ChangedLine(String path, int number, String function, Status status, Reason reason, boolean deleted) {
    /** Whether a line ran. The constants are ordered from worst to best. */
    public enum Status {
        NEVER_RAN,
        /** Left out by the config or the compiler. It counts as a line that did not run. */
        NOT_BUILT,
        /** The compiler has merged the line into nearby code, which ran. The line may have run, and is not counted. */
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

    /** Returns a copy that did not run for a reason. The reason gives the status, such as {@code NOT_BUILT}. */
    ChangedLine notRun(Reason why) {
        return new ChangedLine(path, number, function, why.status(), why, deleted);
    }

    /** Returns a copy with the status {@code NEVER_RAN}: the line is built and could have run. */
    ChangedLine neverRan() {
        return notRun(Reason.NONE);
    }

    ChangedLine asDeleted() {
        return new ChangedLine(path, number, function, status, reason, /* deleted= */ true);
    }

    /** The path as a report shows it, with the prefix "deleted" for a deleted line. */
    String fileLabel() {
        return (deleted ? "deleted " : "") + path;
    }

    /** Whether the line counts towards the percentage of coverage. */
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
