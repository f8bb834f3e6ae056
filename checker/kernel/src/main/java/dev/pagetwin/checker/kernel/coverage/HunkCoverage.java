package dev.pagetwin.checker.kernel.coverage;

import dev.pagetwin.checker.kernel.patch.Series;
import java.util.SortedMap;

/**
 * The coverage of one hunk.
 *
 * @param reason why it was not built; otherwise empty
 * @param lines its executable lines; empty for a deletion or a label, which count by the surrounding code
 */
public record HunkCoverage(
        Series.FileChange file, Series.Hunk hunk, Status status, String reason, SortedMap<Integer, Status> lines) {
    /** The result for a line or a hunk, worst first. A hunk ran if one of its lines did. */
    public enum Status {
        NOT_BUILT("not built"),
        NEVER_RAN("never ran"),
        /** Part of built code, but with no instruction of its own to show that it ran. */
        FOLDED("folded"),
        RAN("ran"),
        NO_CODE("no executable code");

        private final String text;

        Status(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    public boolean untested() {
        return status != Status.RAN && status != Status.NO_CODE;
    }

    public int linesRan() {
        return (int) lines.values().stream().filter(Status.RAN::equals).count();
    }

    /** Its first line in the patched file; for a deletion, the line before. */
    public int line() {
        return Math.max(1, hunk.newStart());
    }

    /** Such as {@code mm/memory.c:10-12}. */
    public String location() {
        return file.path() + ":" + line() + (hunk.newCount() > 1 ? "-" + hunk.newLast() : "");
    }

    /** Such as {@code 2 of 3 lines ran}. */
    public String text() {
        return switch (status) {
            case NO_CODE -> status.text();
            case NOT_BUILT -> status.text() + " (" + reason + ")";
            case NEVER_RAN -> lines.isEmpty() ? "surrounding code never ran" : status.text();
            case FOLDED -> "folded: cannot tell whether it ran";
            case RAN ->
                lines.isEmpty()
                        ? "surrounding code ran"
                        : linesRan() + " of " + lines.size() + (lines.size() == 1 ? " line ran" : " lines ran");
        };
    }
}
