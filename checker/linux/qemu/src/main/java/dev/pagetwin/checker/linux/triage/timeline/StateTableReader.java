package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.triage.timeline.ReadingPlan.Pause;
import dev.pagetwin.checker.linux.triage.timeline.StateTable.PageRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Makes a {@link StateTable}: reads a {@link Timeline} from the tested kernel and from its base, the kernel without the
 * patch, and merges the two into rows.
 */
final class StateTableReader {
    /** Stands in for the call before the first. Calls are numbered from 1. */
    private static final int BEFORE_FIRST_CALL = 0;

    /** Pages share a row if they are in the same process, and each kernel describes them with the same words. */
    private record RowKey(int mm, Map<PageField, String> base, Map<PageField, String> tested) {}

    private StateTableReader() {}

    static StateTable read(
            Finding finding, int callsBeforeSnapshot, ShownKernel tested, @Nullable ShownKernel base, Stop stop) {
        ReadingPlan plan = ReadingPlan.of(finding);
        Failure failure = finding.failure();
        int stallingCall = failure.kind() == Failure.Kind.STALL ? failure.call() : TimelineReader.NO_STALL;
        Timeline testedTimeline = new TimelineReader(plan, callsBeforeSnapshot, tested).read(stallingCall, stop);
        Timeline baseTimeline = base == null
                ? Timeline.NONE
                : new TimelineReader(plan, callsBeforeSnapshot, base).read(TimelineReader.NO_STALL, stop);
        // The table must not reveal a security bug of a released kernel. The base may be a released kernel, and without
        // a base the tested kernel may be.
        Timeline released = base == null ? testedTimeline : baseTimeline;
        if (released.mayShowSecurityBug()) {
            return StateTable.unread(
                    "The pages are not shown, since they may reveal a security bug of a released kernel.");
        }
        SortedMap<Integer, List<PageRow>> steps = rowsByStep(plan, baseTimeline, testedTimeline);
        List<String> notes = new ArrayList<>(plan.notes());
        notes.addAll(base == null ? testedTimeline.notes() : mergeNotes(baseTimeline.notes(), testedTimeline.notes()));
        String testedStop = whereReadingStopped(base == null ? "kernel" : "patched kernel", testedTimeline, plan);
        String baseStop = base == null ? "" : whereReadingStopped("base", baseTimeline, plan);
        String gap = (testedStop + " " + baseStop).strip();
        return new StateTable(steps, base != null, plan.isPartial(), gap, notes);
    }

    /** Merges two timelines. A page gets a row in a step if it has changed on either kernel. */
    private static SortedMap<Integer, List<PageRow>> rowsByStep(ReadingPlan plan, Timeline base, Timeline tested) {
        SortedMap<Integer, List<PageRow>> steps = new TreeMap<>();
        int previous = BEFORE_FIRST_CALL;
        for (Pause pause : plan.pauses()) {
            int call = pause.lastCall();
            if (tested.steps().containsKey(call) || base.steps().containsKey(call)) {
                boolean isLastStep =
                        call == plan.pauses().get(plan.pauses().size() - 1).lastCall();
                SortedSet<PageAddress> shown = changedPages(tested, previous, call, isLastStep);
                shown.addAll(changedPages(base, previous, call, isLastStep));
                steps.put(call, rows(shown, base.pagesAfter(call), tested.pagesAfter(call)));
            }
            previous = call;
        }
        return steps;
    }

    /**
     * The pages that have changed between two calls. With {@code includeUnchanged}, unchanged pages are included too,
     * if they have a PTE, a folio or a slot.
     */
    private static SortedSet<PageAddress> changedPages(
            Timeline timeline, int previous, int call, boolean includeUnchanged) {
        SortedSet<PageAddress> changed = new TreeSet<>();
        timeline.pagesAfter(call).forEach((address, now) -> {
            PageReading before = timeline.pagesAfter(previous).getOrDefault(address, PageReading.UNREAD);
            // Our QEMU plugin may lose sight of a leaked swap slot although it is still leaked. So if the pseudo-page
            // for leaked slots becomes vacant, that does not count as a change.
            boolean wasInUse = !before.isVacant() && !address.equals(PageAddress.LEAKED_SLOTS);
            boolean hasBecomeVacant = now.isVacant() && wasInUse;
            boolean isInUseAndListed = !now.isVacant() && (includeUnchanged || !now.equals(before));
            if (hasBecomeVacant || isInUseAndListed) {
                changed.add(address);
            }
        });
        return changed;
    }

    /** Groups the pages into rows. Pages with an equal {@link RowKey} share a row. */
    private static List<PageRow> rows(
            SortedSet<PageAddress> shown, Map<PageAddress, PageReading> base, Map<PageAddress, PageReading> tested) {
        Map<RowKey, List<PageAddress>> groups = new LinkedHashMap<>();
        for (PageAddress address : shown) {
            RowKey key = new RowKey(
                    address.mm(),
                    readingOf(base, address).words(),
                    readingOf(tested, address).words());
            groups.computeIfAbsent(key, unused -> new ArrayList<>()).add(address);
        }
        return groups.values().stream()
                .map(pages -> new PageRow(
                        PageAddress.text(pages), readingOf(base, pages.get(0)), readingOf(tested, pages.get(0))))
                .toList();
    }

    private static PageReading readingOf(Map<PageAddress, PageReading> pages, PageAddress address) {
        return pages.getOrDefault(address, PageReading.UNREAD);
    }

    /** The notes of both kernels. A note that only one kernel has gets "Base: " or "Patch: " in front. */
    private static Set<String> mergeNotes(List<String> baseNotes, List<String> patchedNotes) {
        Set<String> notes = new LinkedHashSet<>();
        baseNotes.forEach(note -> notes.add(patchedNotes.contains(note) ? note : "Base: " + note));
        patchedNotes.forEach(note -> notes.add(baseNotes.contains(note) ? note : "Patch: " + note));
        return notes;
    }
    /**
     * Returns a sentence that names the call at which reading a kernel has stopped; empty if it was read to the end.
     */
    private static String whereReadingStopped(String kernel, Timeline timeline, ReadingPlan plan) {
        for (Pause pause : plan.pauses()) {
            if (!timeline.steps().containsKey(pause.lastCall())) {
                return "The " + kernel + " could not be read from call " + pause.firstCall() + " on.";
            }
        }
        return "";
    }
}
