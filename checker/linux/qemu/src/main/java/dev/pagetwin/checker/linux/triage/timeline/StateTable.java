package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The state of a failing program's pages after each step, on the tested kernel and on its base, if it has one.
 *
 * @param rowsByLastCall by a step's last call, from 1: the pages that it has changed, or for the last step all in use.
 *     A step that was not read is missing.
 * @param isPartial whether the program is too large to read every page after every step
 * @param whereReadingStopped a sentence; empty if both kernels were read to the end
 */
public record StateTable(
        SortedMap<Integer, List<PageRow>> rowsByLastCall,
        boolean hasBase,
        boolean isPartial,
        String whereReadingStopped,
        List<String> notes) {
    /** Pages of one process that are in the same state, apart from frames and slots. The readings are of the first. */
    public record PageRow(String pages, PageReading base, PageReading tested) {
        public boolean differs() {
            return !base.differences(tested).isEmpty();
        }
    }

    public static StateTable unread(String why) {
        return new StateTable(
                new TreeMap<>(),
                /* hasBase= */ false,
                /* isPartial= */ true,
                /* whereReadingStopped= */ "",
                List.of(why));
    }

    /**
     * Runs a failing program again on each kernel. If a kernel or its VM fails meanwhile, the table gets a note.
     *
     * @param callsBeforeSnapshot the calls before the snapshot from which the failing run has started; else 0
     */
    public static StateTable read(
            Finding finding,
            int callsBeforeSnapshot,
            InspectedKernel tested,
            @Nullable InspectedKernel base,
            Stop stop) {
        return StateTableReader.read(finding, callsBeforeSnapshot, tested, base, stop);
    }

    /** The last call of the first step after which the kernels differ, or 0. */
    public int firstDifferingCall() {
        for (Map.Entry<Integer, List<PageRow>> step : rowsByLastCall.entrySet()) {
            if (step.getValue().stream().anyMatch(PageRow::differs)) {
                return step.getKey();
            }
        }
        return 0;
    }

    /** Empty if no row differs. */
    public List<String> firstDifferenceLines() {
        return new DifferenceText(this).firstDifferenceLines();
    }

    public List<String> differenceLines() {
        return new DifferenceText(this).allLines();
    }
}
