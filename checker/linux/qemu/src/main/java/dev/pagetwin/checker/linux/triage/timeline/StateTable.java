package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The table that explains a failure: the PTE, folio, swap slot, saved tags and content of the program's pages after
 * each step, on the patched kernel and on its base, the kernel without the patch. A step is one call, or calls that
 * race.
 *
 * <p>{@link StateTableReader} makes the table, and {@link DifferenceText} says in words where the two kernels differ.
 *
 * @param steps the rows of each step, by the number of its last call. A step has rows for the pages that it has
 *     changed. The last step has rows for all pages in use. A step that was not read is missing.
 * @param hasBase whether a base was read too
 * @param isPartial whether the program is too large to read every page after every step
 * @param whereReadingStopped a sentence such as "The base could not be read from call 5 on."; empty if both kernels
 *     were read to the end
 * @param notes sentences on what was not read, and why
 */
public record StateTable(
        SortedMap<Integer, List<PageRow>> steps,
        boolean hasBase,
        boolean isPartial,
        String whereReadingStopped,
        List<String> notes) {
    /**
     * One row: the pages of one process that differ only in their frame numbers and swap slots. The row shows the first
     * of these pages, as each kernel has it.
     *
     * @param pages such as {@code mm=A va=0-3}
     */
    public record PageRow(String pages, PageReading base, PageReading tested) {
        public boolean differs() {
            return !base.differences(tested).isEmpty();
        }
    }

    /** A table without pages. The sentence says why. */
    public static StateTable unread(String why) {
        return new StateTable(new TreeMap<>(), /* hasBase= */ false, /* partial= */ true, /* gap= */ "", List.of(why));
    }

    /**
     * Runs a failing program again on the tested kernel, and on the base if there is a base. Whatever goes wrong in a
     * guest becomes a note.
     *
     * @param callsBeforeSnapshot if the failing run has started from a snapshot of the VM, the number of calls that
     *     had run before that snapshot; otherwise 0
     */
    public static StateTable read(
            Finding finding, int callsBeforeSnapshot, ShownKernel tested, @Nullable ShownKernel base, Stop stop) {
        return StateTableReader.read(finding, callsBeforeSnapshot, tested, base, stop);
    }

    /** The last call of the first step after which the kernels differ, or 0 if there is none. */
    public int firstDifferingCall() {
        for (Map.Entry<Integer, List<PageRow>> step : steps.entrySet()) {
            if (step.getValue().stream().anyMatch(PageRow::differs)) {
                return step.getKey();
            }
        }
        return 0;
    }

    /** A heading and a line for each kernel, about the first pages that differ. Empty if none do. */
    public List<String> firstDifferenceLines() {
        return new DifferenceText(this).firstDifferenceLines();
    }

    /** The first difference, the other rows that differ, and what could not be compared. */
    public List<String> differenceLines() {
        return new DifferenceText(this).allLines();
    }
}
