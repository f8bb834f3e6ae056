package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.triage.timeline.ReadingPlan.Pause;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The PTE, folio, swap slot, saved tags and content of a failing program's pages after each step.
 *
 * @param steps by the number of a step's last call; a step that was not read is missing. A step has rows for the pages
 *     that it has changed. The last one has rows for all pages in use.
 * @param partial whether the program has more pages or calls than are read
 * @param gap a sentence that says from which call on a kernel could not be read; empty if each was read to the end
 * @param notes sentences on what was not read, and why
 */
public record StateTable(
        SortedMap<Integer, List<PageRow>> steps, boolean hasBase, boolean partial, String gap, List<String> notes) {
    private static final int WIDTH = 78;

    /** The most rows that {@link #differenceLines} lists. */
    private static final int MAX_DIFFERENCES = 8;

    /**
     * Pages of one process that are alike but for their frames and slots. The readings are those of the first.
     *
     * @param pages such as {@code mm=A va=0-3}
     */
    public record PageRow(String pages, PageReading base, PageReading tested) {
        public boolean differs() {
            return !base.differences(tested).isEmpty();
        }
    }

    /** What the pages of a row have in common. */
    private record Likeness(int mm, Map<PageField, String> base, Map<PageField, String> tested) {}

    /** The fields in which a row differs after a call, in words for each kernel. */
    private record Difference(int call, String pages, String base, String patch) {
        List<String> lines(String heading) {
            List<String> lines = new ArrayList<>(Wrap.words(heading, "after call " + call + ", in " + pages, WIDTH));
            lines.addAll(Wrap.words("  base:  ", base, WIDTH));
            lines.addAll(Wrap.words("  patch: ", patch, WIDTH));
            return lines;
        }
    }

    /** A table without pages. The sentence says why. */
    public static StateTable unread(String why) {
        return new StateTable(new TreeMap<>(), /* hasBase= */ false, /* partial= */ true, "", List.of(why));
    }

    /**
     * Runs a failing program again on a kernel, and on its base if it has one. Whatever goes wrong in a guest becomes a
     * note.
     *
     * @param savedAfter the number of calls before the snapshot from which the failing run has started; 0 if it ran
     *     whole
     */
    public static StateTable read(
            Finding finding, int savedAfter, ShownKernel tested, @Nullable ShownKernel base, Stop stop) {
        ReadingPlan plan = ReadingPlan.of(finding);
        Failure failure = finding.failure();
        int stallingCall = failure.kind() == Failure.Kind.STALL ? failure.call() : 0;
        Timeline ofTested = new TimelineReader(plan, savedAfter, tested).read(stallingCall, stop);
        Timeline ofBase = base == null ? Timeline.NONE : new TimelineReader(plan, savedAfter, base).read(0, stop);
        Timeline ofReleased = base == null ? ofTested : ofBase;
        if (ofReleased.sensitive()) {
            return unread("The pages are not shown, since they may reveal a security bug of a released kernel.");
        }
        SortedMap<Integer, List<PageRow>> steps = new TreeMap<>();
        int previous = 0;
        for (Pause pause : plan.pauses()) {
            int call = pause.last();
            if (ofTested.steps().containsKey(call) || ofBase.steps().containsKey(call)) {
                boolean last =
                        call == plan.pauses().get(plan.pauses().size() - 1).last();
                SortedSet<PageAddress> shown = changedPages(ofTested, previous, call, last);
                shown.addAll(changedPages(ofBase, previous, call, last));
                steps.put(call, rows(shown, ofBase.after(call), ofTested.after(call)));
            }
            previous = call;
        }
        List<String> notes = new ArrayList<>(plan.notes());
        notes.addAll(base == null ? ofTested.notes() : attributed(ofBase.notes(), ofTested.notes()));
        String gap = base == null
                ? gap("kernel", ofTested, plan)
                : (gap("patched kernel", ofTested, plan) + " " + gap("base", ofBase, plan)).strip();
        return new StateTable(steps, base != null, plan.partial(), gap, notes);
    }

    private static String gap(String kernel, Timeline timeline, ReadingPlan plan) {
        for (Pause pause : plan.pauses()) {
            if (!timeline.steps().containsKey(pause.last())) {
                return "The " + kernel + " could not be read from call " + pause.first() + " on.";
            }
        }
        return "";
    }

    /** The pages that a step has changed, and with {@code allInUse} also the others that are not vacant. */
    private static SortedSet<PageAddress> changedPages(Timeline timeline, int previous, int call, boolean allInUse) {
        SortedSet<PageAddress> changed = new TreeSet<>();
        timeline.after(call).forEach((address, now) -> {
            PageReading before = timeline.after(previous).getOrDefault(address, PageReading.UNREAD);
            // A leaked slot that a later state lacks may only be out of its sight.
            boolean vacated = !before.isVacant() && !address.equals(PageAddress.NO_PTE);
            if (now.isVacant() ? vacated : allInUse || !now.equals(before)) {
                changed.add(address);
            }
        });
        return changed;
    }

    private static List<PageRow> rows(
            SortedSet<PageAddress> shown, Map<PageAddress, PageReading> base, Map<PageAddress, PageReading> tested) {
        Map<Likeness, List<PageAddress>> groups = new LinkedHashMap<>();
        for (PageAddress address : shown) {
            Likeness likeness = new Likeness(
                    address.mm(), at(base, address).words(), at(tested, address).words());
            groups.computeIfAbsent(likeness, unused -> new ArrayList<>()).add(address);
        }
        return groups.values().stream()
                .map(pages -> new PageRow(PageAddress.text(pages), at(base, pages.get(0)), at(tested, pages.get(0))))
                .toList();
    }

    private static PageReading at(Map<PageAddress, PageReading> pages, PageAddress address) {
        return pages.getOrDefault(address, PageReading.UNREAD);
    }

    /** The notes of both kernels. One that holds for only one kernel names it. */
    private static Set<String> attributed(List<String> ofBase, List<String> ofPatched) {
        Set<String> notes = new LinkedHashSet<>();
        ofBase.forEach(note -> notes.add(ofPatched.contains(note) ? note : "Base: " + note));
        ofPatched.forEach(note -> notes.add(ofBase.contains(note) ? note : "Patch: " + note));
        return notes;
    }

    /** The last call of the first step after which the kernels differ, or 0 if there is none. */
    public int firstDifference() {
        for (Map.Entry<Integer, List<PageRow>> step : steps.entrySet()) {
            if (step.getValue().stream().anyMatch(PageRow::differs)) {
                return step.getKey();
            }
        }
        return 0;
    }

    /** A heading and a line for each kernel, about the first pages that differ. Empty if none do. */
    public List<String> firstDifferenceLines() {
        List<Difference> differences = differences();
        if (differences.isEmpty()) {
            return List.of();
        }
        List<String> lines = differences.get(0).lines("First difference: ");
        if (partial) {
            lines.add("  Not every page was read after every call, so there may be an earlier one.");
        }
        return lines;
    }

    /** The first difference, the other rows that differ, and what could not be compared. */
    public List<String> differenceLines() {
        List<Difference> differences = differences();
        List<String> lines = new ArrayList<>(firstDifferenceLines());
        differences.stream().limit(MAX_DIFFERENCES).skip(1).forEach(later -> lines.addAll(later.lines("Also: ")));
        if (differences.size() > MAX_DIFFERENCES) {
            lines.add("And " + (differences.size() - MAX_DIFFERENCES) + " more, which replay --html shows.");
        }
        if (steps.isEmpty()) {
            notes.forEach(note -> lines.addAll(Wrap.words("", note, WIDTH)));
        } else if (!gap.isEmpty()) {
            lines.addAll(Wrap.words("", gap, WIDTH));
        } else if (differences.isEmpty()) {
            lines.add("Base and patch do not differ in what was read of their pages.");
        }
        return lines;
    }

    /** The rows that differ, each at the first call after which it differs in that way. */
    private List<Difference> differences() {
        Map<List<String>, Difference> differences = new LinkedHashMap<>();
        steps.forEach((call, rows) -> {
            for (PageRow row : rows) {
                List<PageField> fields = row.base().differences(row.tested());
                if (!fields.isEmpty()) {
                    String base = describe(row.base(), row.tested(), fields);
                    String patch = describe(row.tested(), row.base(), fields);
                    differences.putIfAbsent(
                            List.of(row.pages(), base, patch), new Difference(call, row.pages(), base, patch));
                }
            }
        });
        return List.copyOf(differences.values());
    }

    /** Describes the differing fields of a page, such as {@code PTE writable; folio without dirty}. */
    private static String describe(PageReading page, PageReading other, List<PageField> fields) {
        StringJoiner text = new StringJoiner("; ");
        for (PageField.Group group : PageField.Group.values()) {
            List<PageField> differing =
                    group.fields().stream().filter(fields::contains).toList();
            if (differing.isEmpty()) {
                continue;
            }
            String own = words(page, differing);
            if (words(page, group.fields()).isEmpty()) {
                text.add("no " + group.title());
            } else if (own.isEmpty()) {
                text.add(group.title() + " without " + words(other, differing));
            } else {
                boolean ambiguous =
                        group == PageField.Group.PTE || group == PageField.Group.FOLIO || group == PageField.Group.SLOT;
                text.add(ambiguous ? group.title() + " " + own : own);
            }
        }
        return text.toString();
    }

    private static String words(PageReading page, List<PageField> fields) {
        return fields.stream().map(page::word).filter(word -> !word.isEmpty()).collect(Collectors.joining(" "));
    }
}
