package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A table that explains the failure of a test program. It shows the state of the program's pages after each step: their
 * PTE, folio, swap slot, saved tags and content. A step is one call, or several calls that race.
 *
 * <p>The table compares two kernels: the <i>tested</i> kernel, which has the patch, and its <i>base</i>, which does
 * not. If no patch is being tested, there is no base.
 *
 * <p>{@link StateTableReader} makes the table, and {@link DifferenceText} says in words where the two kernels differ.
 *
 * @param rowsByLastCall the rows of each step. The key is the number of the step's last call, counted from 1. A step
 *     has rows only for the pages that it has changed, but the last step has rows for all pages in use. A step that was
 *     not read is missing.
 * @param hasBase whether there is a base to compare with
 * @param isPartial whether the program is too large to read every page after every step
 * @param whereReadingStopped a sentence such as "The base could not be read from call 5 on."; empty if both kernels
 *     were read to the end
 * @param notes sentences on what was not read, and why
 */
public record StateTable(
        SortedMap<Integer, List<PageRow>> rowsByLastCall,
        boolean hasBase,
        boolean isPartial,
        String whereReadingStopped,
        List<String> notes) {
    /**
     * One row: a group of pages of one process that are in the same state, apart from their frame numbers and swap
     * slots.
     *
     * @param pages names the pages; {@code mm=A va=0-3} means virtual pages 0 to 3 of process A
     * @param base the state of the first of these pages on the base
     * @param tested the state of the same page on the tested kernel
     */
    public record PageRow(String pages, PageReading base, PageReading tested) {
        public boolean differs() {
            return !base.differences(tested).isEmpty();
        }
    }

    /** Returns an empty table whose only note is {@code why}, a sentence that says why no page is shown. */
    public static StateTable unread(String why) {
        return new StateTable(
                new TreeMap<>(),
                /* hasBase= */ false,
                /* isPartial= */ true,
                /* whereReadingStopped= */ "",
                List.of(why));
    }

    /**
     * Makes the table by running a failing program again on each kernel. If a kernel or its VM fails meanwhile, the
     * table gets a note about that.
     *
     * @param finding the failure, with its program
     * @param callsBeforeSnapshot if the failing run has started from a snapshot of the VM, the number of calls that
     *     had run before that snapshot; otherwise 0
     */
    public static StateTable read(
            Finding finding,
            int callsBeforeSnapshot,
            InspectedKernel tested,
            @Nullable InspectedKernel base,
            Stop stop) {
        return StateTableReader.read(finding, callsBeforeSnapshot, tested, base, stop);
    }

    /** Finds the first step after which the kernels differ. Returns the number of its last call, or 0 for no step. */
    public int firstDifferingCall() {
        for (Map.Entry<Integer, List<PageRow>> step : rowsByLastCall.entrySet()) {
            if (step.getValue().stream().anyMatch(PageRow::differs)) {
                return step.getKey();
            }
        }
        return 0;
    }

    /** Describes the first row that differs: a heading, and a line for each kernel. Empty if no row differs. */
    public List<String> firstDifferenceLines() {
        return new DifferenceText(this).firstDifferenceLines();
    }

    /** The first difference, the other rows that differ, and what could not be compared. */
    public List<String> differenceLines() {
        return new DifferenceText(this).allLines();
    }
}
