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

/** Makes a {@link StateTable}, by merging a {@link Timeline} of each kernel into rows. */
final class StateTableReader {
    private static final int BEFORE_FIRST_CALL = 0;

    private record RowKey(int mm, Map<PageField, String> base, Map<PageField, String> tested) {}

    private StateTableReader() {}

    static StateTable read(
            Finding finding,
            int callsBeforeSnapshot,
            InspectedKernel tested,
            @Nullable InspectedKernel base,
            Stop stop) {
        ReadingPlan plan = ReadingPlan.of(finding);
        Failure failure = finding.failure();
        int stallingCall = failure.kind() == Failure.Kind.STALL ? failure.call() : TimelineReader.NO_STALL;
        Timeline testedTimeline = new TimelineReader(plan, callsBeforeSnapshot, tested).read(stallingCall, stop);
        Timeline baseTimeline = base == null
                ? Timeline.NONE
                : new TimelineReader(plan, callsBeforeSnapshot, base).read(TimelineReader.NO_STALL, stop);
        // The table may be published, so it must not reveal a security bug of a released kernel. The kernel that may be
        // a released one is the base or, if there is no base, the tested kernel.
        Timeline possiblyReleased = base == null ? testedTimeline : baseTimeline;
        if (possiblyReleased.mayShowSecurityBug()) {
            return StateTable.unread(
                    "The pages are not shown, since they may reveal a security bug of a released kernel.");
        }
        SortedMap<Integer, List<PageRow>> steps = rowsByStep(plan, baseTimeline, testedTimeline);
        List<String> notes = new ArrayList<>(plan.notes());
        notes.addAll(base == null ? testedTimeline.notes() : mergeNotes(baseTimeline.notes(), testedTimeline.notes()));
        String testedStopped = whereReadingStopped(base == null ? "kernel" : "patched kernel", testedTimeline, plan);
        String baseStopped = base == null ? "" : whereReadingStopped("base", baseTimeline, plan);
        String whereStopped = (testedStopped + " " + baseStopped).strip();
        return new StateTable(steps, /* hasBase= */ base != null, plan.isPartial(), whereStopped, notes);
    }

    private static SortedMap<Integer, List<PageRow>> rowsByStep(ReadingPlan plan, Timeline base, Timeline tested) {
        SortedMap<Integer, List<PageRow>> steps = new TreeMap<>();
        int previousCall = BEFORE_FIRST_CALL;
        for (Pause pause : plan.pauses()) {
            int call = pause.lastCall();
            if (tested.steps().containsKey(call) || base.steps().containsKey(call)) {
                boolean isLastStep = call == plan.pauses().getLast().lastCall();
                SortedSet<PageAddress> shown = new TreeSet<>();
                shown.addAll(pagesToShow(tested.pagesAfter(previousCall), tested.pagesAfter(call), isLastStep));
                shown.addAll(pagesToShow(base.pagesAfter(previousCall), base.pagesAfter(call), isLastStep));
                steps.put(call, rows(shown, base.pagesAfter(call), tested.pagesAfter(call)));
            }
            previousCall = call;
        }
        return steps;
    }

    private static List<PageAddress> pagesToShow(
            Map<PageAddress, PageReading> beforeStep, Map<PageAddress, PageReading> afterStep, boolean isLastStep) {
        List<PageAddress> shown = new ArrayList<>();
        afterStep.forEach((address, after) -> {
            if (shouldShow(address, readingOf(beforeStep, address), after, isLastStep)) {
                shown.add(address);
            }
        });
        return shown;
    }

    private static boolean shouldShow(PageAddress address, PageReading before, PageReading after, boolean isLastStep) {
        boolean isInUse = !after.isVacant();
        if (isInUse) {
            return isLastStep || !after.equals(before);
        }
        if (address.equals(PageAddress.LEAKED_SLOTS)) {
            // If a leaked slot is gone, the plugin may just have lost sight of it. Do not suggest that the leak has
            // ended.
            return false;
        }
        boolean wasInUse = !before.isVacant();
        return wasInUse;
    }

    private static List<PageRow> rows(
            SortedSet<PageAddress> shown, Map<PageAddress, PageReading> base, Map<PageAddress, PageReading> tested) {
        Map<RowKey, List<PageAddress>> groups = new LinkedHashMap<>();
        for (PageAddress address : shown) {
            RowKey key = new RowKey(
                    address.mm(),
                    readingOf(base, address).words(),
                    readingOf(tested, address).words());
            groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(address);
        }
        return groups.values().stream()
                .map(pages -> new PageRow(
                        PageAddress.text(pages), readingOf(base, pages.get(0)), readingOf(tested, pages.get(0))))
                .toList();
    }

    private static PageReading readingOf(Map<PageAddress, PageReading> pages, PageAddress address) {
        return pages.getOrDefault(address, PageReading.UNREAD);
    }

    private static Set<String> mergeNotes(List<String> baseNotes, List<String> patchedNotes) {
        Set<String> notes = new LinkedHashSet<>();
        baseNotes.forEach(note -> notes.add(patchedNotes.contains(note) ? note : "Base: " + note));
        patchedNotes.forEach(note -> notes.add(baseNotes.contains(note) ? note : "Patch: " + note));
        return notes;
    }

    private static String whereReadingStopped(String kernel, Timeline timeline, ReadingPlan plan) {
        for (Pause pause : plan.pauses()) {
            if (!timeline.steps().containsKey(pause.lastCall())) {
                return "The " + kernel + " could not be read from call " + pause.firstCall() + " on.";
            }
        }
        return "";
    }
}
