package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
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

    /** Fits in a mail. */
    private static final int WIDTH = 78;

    private static final int MAX_DIFFERENCES = 8;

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

    // Where the two kernels differ, in words for a mail or the terminal.

    /** Empty if no row differs. */
    public List<String> firstDifferenceLines() {
        List<Difference> differences = differences();
        if (differences.isEmpty()) {
            return List.of();
        }
        List<String> lines = differences.get(0).lines("First difference: ");
        if (isPartial()) {
            lines.add("  Not every page was read after every call, so there may be an earlier one.");
        }
        return lines;
    }

    public List<String> differenceLines() {
        List<Difference> differences = differences();
        List<String> lines = new ArrayList<>(firstDifferenceLines());
        for (int i = 1; i < Math.min(differences.size(), MAX_DIFFERENCES); i++) {
            lines.addAll(differences.get(i).lines("Also: "));
        }
        if (differences.size() > MAX_DIFFERENCES) {
            lines.add("And " + (differences.size() - MAX_DIFFERENCES) + " more, which replay --html shows.");
        }
        boolean noPageWasRead = rowsByLastCall().isEmpty();
        if (noPageWasRead) {
            notes().forEach(note -> lines.addAll(Wrap.words("", note, WIDTH)));
        } else if (!whereReadingStopped().isEmpty()) {
            lines.addAll(Wrap.words("", whereReadingStopped(), WIDTH));
        } else if (differences.isEmpty()) {
            lines.add("Base and patch do not differ in what was read of their pages.");
        }
        return lines;
    }

    /** A difference that persists is listed only for the first call. */
    private List<Difference> differences() {
        record Key(String pages, String base, String patch) {}
        Map<Key, Difference> differences = new LinkedHashMap<>();
        rowsByLastCall().forEach((call, rows) -> {
            for (PageRow row : rows) {
                PageReading onBase = row.base();
                PageReading onPatched = row.tested();
                List<PageField> fields = onBase.differences(onPatched);
                if (!fields.isEmpty()) {
                    String base = describe(onBase, onPatched, fields);
                    String patch = describe(onPatched, onBase, fields);
                    differences.putIfAbsent(
                            new Key(row.pages(), base, patch), new Difference(call, row.pages(), base, patch));
                }
            }
        });
        return List.copyOf(differences.values());
    }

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

    private static String words(PageReading page, List<PageField> fields) {
        return fields.stream().map(page::word).filter(word -> !word.isEmpty()).collect(Collectors.joining(" "));
    }

    private record Difference(int call, String pages, String base, String patch) {
        List<String> lines(String heading) {
            List<String> lines = new ArrayList<>(Wrap.words(heading, "after call " + call + ", in " + pages, WIDTH));
            lines.addAll(Wrap.words("  base:  ", base, WIDTH));
            lines.addAll(Wrap.words("  patch: ", patch, WIDTH));
            return lines;
        }
    }
}
