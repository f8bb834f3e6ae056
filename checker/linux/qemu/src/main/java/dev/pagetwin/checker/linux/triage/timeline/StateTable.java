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
 * The table that explains a failure: the PTE, folio, swap slot, saved tags and content of the program's pages after
 * each step, on the patched kernel and on its base, the kernel without the patch. A step is one call, or calls that
 * race.
 *
 * <p>{@link #read} gets a {@link Timeline} from each kernel and merges them into rows. A timeline has a
 * {@link PageReading} for each page after each step. A reading has one word for each field of the page, such as
 * {@code writable} or {@code mapcount=2}. The other methods summarize, as text, where the two kernels differ. The
 * patched kernel is also called the <i>tested</i> kernel.
 *
 * @param steps the rows of each step, by the number of its last call. A step has rows for the pages that it has
 *     changed. The last step has rows for all pages in use. A step that was not read is missing.
 * @param hasBase whether a base was read too
 * @param partial whether the program is too large to read every page after every step
 * @param gap a sentence such as "The base could not be read from call 5 on."; empty if both kernels were read to the
 *     end
 * @param notes sentences on what was not read, and why
 */
public record StateTable(
        SortedMap<Integer, List<PageRow>> steps, boolean hasBase, boolean partial, String gap, List<String> notes) {
    /** The column at which the text is wrapped, so that it fits in a mail. */
    private static final int WIDTH = 78;

    /** The most rows that {@link #differenceLines} lists. */
    private static final int MAX_DIFFERENCES = 8;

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

    /** Pages share a row if they are in the same process, and each kernel describes them with the same words. */
    private record RowKey(int mm, Map<PageField, String> base, Map<PageField, String> tested) {}

    /**
     * How the pages of a row differ after a call. {@code base} and {@code patch} describe the differing fields on each
     * kernel.
     */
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
        return new StateTable(new TreeMap<>(), /* hasBase= */ false, /* partial= */ true, /* gap= */ "", List.of(why));
    }

    /**
     * Runs a failing program again on the tested kernel, and on the base if there is a base. Whatever goes wrong in a
     * guest becomes a note.
     *
     * @param savedAfter if the failing run has started from a snapshot of the VM, the number of calls that had run
     *     before that snapshot; otherwise 0
     */
    public static StateTable read(
            Finding finding, int savedAfter, ShownKernel tested, @Nullable ShownKernel base, Stop stop) {
        // The plan says which pages are read, and after which steps.
        ReadingPlan plan = ReadingPlan.of(finding);
        Failure failure = finding.failure();
        // The call in which the tested kernel hangs, or 0 if it does not hang.
        int stallingCall = failure.kind() == Failure.Kind.STALL ? failure.call() : 0;
        Timeline testedTimeline = new TimelineReader(plan, savedAfter, tested).read(stallingCall, stop);
        Timeline baseTimeline = base == null
                ? Timeline.NONE
                : new TimelineReader(plan, savedAfter, base).read(/* stallingCall= */ 0, stop);
        // The table must not reveal a security bug of a released kernel. The base may be a released kernel, and without
        // a base the tested kernel may be. A timeline is "sensitive" if its runs have shown a possible security bug.
        Timeline released = base == null ? testedTimeline : baseTimeline;
        if (released.sensitive()) {
            return unread("The pages are not shown, since they may reveal a security bug of a released kernel.");
        }
        SortedMap<Integer, List<PageRow>> steps = rowsByStep(plan, baseTimeline, testedTimeline);
        List<String> notes = new ArrayList<>(plan.notes());
        notes.addAll(base == null ? testedTimeline.notes() : mergeNotes(baseTimeline.notes(), testedTimeline.notes()));
        String testedStop = whereReadingStopped(base == null ? "kernel" : "patched kernel", testedTimeline, plan);
        String baseStop = base == null ? "" : whereReadingStopped("base", baseTimeline, plan);
        String gap = (testedStop + " " + baseStop).strip();
        return new StateTable(steps, base != null, plan.partial(), gap, notes);
    }

    /** Merges two timelines. A page gets a row in a step if it has changed on either kernel. */
    private static SortedMap<Integer, List<PageRow>> rowsByStep(ReadingPlan plan, Timeline base, Timeline tested) {
        SortedMap<Integer, List<PageRow>> steps = new TreeMap<>();
        int previous = 0;
        for (Pause pause : plan.pauses()) {
            // A pause is a step after which the pages are read. first() and last() are the numbers of its calls.
            int call = pause.last();
            if (tested.steps().containsKey(call) || base.steps().containsKey(call)) {
                boolean isLastStep =
                        call == plan.pauses().get(plan.pauses().size() - 1).last();
                SortedSet<PageAddress> shown = changedPages(tested, previous, call, isLastStep);
                shown.addAll(changedPages(base, previous, call, isLastStep));
                steps.put(call, rows(shown, base.after(call), tested.after(call)));
            }
            previous = call;
        }
        return steps;
    }

    /**
     * Returns a sentence that names the call at which reading a kernel has stopped; empty if it was read to the end.
     */
    private static String whereReadingStopped(String kernel, Timeline timeline, ReadingPlan plan) {
        for (Pause pause : plan.pauses()) {
            if (!timeline.steps().containsKey(pause.last())) {
                return "The " + kernel + " could not be read from call " + pause.first() + " on.";
            }
        }
        return "";
    }

    /**
     * The pages that have changed between two calls. With {@code includeUnchanged}, unchanged pages are included too,
     * unless they are <i>vacant</i>. A vacant page has no PTE, folio or slot.
     */
    private static SortedSet<PageAddress> changedPages(
            Timeline timeline, int previous, int call, boolean includeUnchanged) {
        SortedSet<PageAddress> changed = new TreeSet<>();
        timeline.after(call).forEach((address, now) -> {
            PageReading before = timeline.after(previous).getOrDefault(address, PageReading.UNREAD);
            // NO_PTE is a pseudo-page for a swap slot that no PTE refers to. Our QEMU plugin, which reads the kernel's
            // state, may lose sight of that slot although it is still leaked. So if this pseudo-page becomes vacant,
            // that does not count as a change.
            boolean wasInUse = !before.isVacant() && !address.equals(PageAddress.NO_PTE);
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
        for (int i = 1; i < Math.min(differences.size(), MAX_DIFFERENCES); i++) {
            lines.addAll(differences.get(i).lines("Also: "));
        }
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

    /**
     * The rows in which the kernels differ. A difference that lasts for several steps is listed only at its first step.
     */
    private List<Difference> differences() {
        record Key(String pages, String base, String patch) {}
        Map<Key, Difference> differences = new LinkedHashMap<>();
        steps.forEach((call, rows) -> {
            for (PageRow row : rows) {
                List<PageField> fields = row.base().differences(row.tested());
                if (!fields.isEmpty()) {
                    String base = describe(row.base(), row.tested(), fields);
                    String patch = describe(row.tested(), row.base(), fields);
                    differences.putIfAbsent(
                            new Key(row.pages(), base, patch), new Difference(call, row.pages(), base, patch));
                }
            }
        });
        return List.copyOf(differences.values());
    }

    /**
     * Describes the differing fields of a page on one kernel, such as {@code PTE writable; folio without dirty}. The
     * fields are grouped by what they describe, such as the PTE or the folio.
     *
     * @param other the same page on the other kernel
     */
    private static String describe(PageReading page, PageReading other, List<PageField> fields) {
        StringJoiner text = new StringJoiner("; ");
        for (PageField.Group group : PageField.Group.values()) {
            List<PageField> differing =
                    group.fields().stream().filter(fields::contains).toList();
            if (differing.isEmpty()) {
                continue;
            }
            String ownWords = words(page, differing);
            if (words(page, group.fields()).isEmpty()) {
                // The whole group is absent on this kernel, as in "no folio".
                text.add("no " + group.title());
            } else if (ownWords.isEmpty()) {
                // The differing flags are set only on the other kernel, so name what is missing here.
                text.add(group.title() + " without " + words(other, differing));
            } else {
                // A word such as "dirty" needs its group's title. A word such as "data=1" explains itself.
                boolean needsGroupTitle =
                        group == PageField.Group.PTE || group == PageField.Group.FOLIO || group == PageField.Group.SLOT;
                text.add(needsGroupTitle ? group.title() + " " + ownWords : ownWords);
            }
        }
        return text.toString();
    }

    /** A page's words for these fields, separated by spaces. A flag that is clear has no word. */
    private static String words(PageReading page, List<PageField> fields) {
        return fields.stream().map(page::word).filter(word -> !word.isEmpty()).collect(Collectors.joining(" "));
    }
}
