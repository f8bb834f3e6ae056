package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.triage.timeline.StateTable.PageRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/**
 * Says in words how the pages of a failing program differ between the patched kernel and its base, the kernel without
 * the patch. The input is a {@link StateTable}, which lists the state of the pages after each call. A row of that table
 * is a group of pages in the same state. The text is for a mail or the terminal. This example is about virtual page 0
 * of process A:
 *
 * <pre>
 * First difference: after call 3, in mm=A va=0
 *   base:  PTE dirty
 *   patch: PTE without dirty
 * </pre>
 */
final class DifferenceText {
    /** The column at which the text is wrapped, so that it fits in a mail. */
    private static final int WIDTH = 78;

    /** The most rows that {@link #allLines} lists. */
    private static final int MAX_DIFFERENCES = 8;

    /**
     * How the pages of a row differ after a call.
     *
     * @param pages names the pages, such as {@code mm=A va=0-3}
     * @param base describes the differing fields on the base
     * @param patch describes the same fields on the patched kernel
     */
    private record Difference(int call, String pages, String base, String patch) {
        List<String> lines(String heading) {
            List<String> lines = new ArrayList<>(Wrap.words(heading, "after call " + call + ", in " + pages, WIDTH));
            lines.addAll(Wrap.words("  base:  ", base, WIDTH));
            lines.addAll(Wrap.words("  patch: ", patch, WIDTH));
            return lines;
        }
    }

    private final StateTable table;

    DifferenceText(StateTable table) {
        this.table = table;
    }

    /** A heading and a line for each kernel, about the first pages that differ. Empty if none do. */
    List<String> firstDifferenceLines() {
        List<Difference> differences = differences();
        if (differences.isEmpty()) {
            return List.of();
        }
        List<String> lines = differences.get(0).lines("First difference: ");
        if (table.isPartial()) {
            lines.add("  Not every page was read after every call, so there may be an earlier one.");
        }
        return lines;
    }

    /** The first difference, the other rows that differ, and what could not be compared. */
    List<String> allLines() {
        List<Difference> differences = differences();
        List<String> lines = new ArrayList<>(firstDifferenceLines());
        for (int i = 1; i < Math.min(differences.size(), MAX_DIFFERENCES); i++) {
            lines.addAll(differences.get(i).lines("Also: "));
        }
        if (differences.size() > MAX_DIFFERENCES) {
            lines.add("And " + (differences.size() - MAX_DIFFERENCES) + " more, which replay --html shows.");
        }
        boolean noPageWasRead = table.rowsByLastCall().isEmpty();
        if (noPageWasRead) {
            table.notes().forEach(note -> lines.addAll(Wrap.words("", note, WIDTH)));
        } else if (!table.whereReadingStopped().isEmpty()) {
            lines.addAll(Wrap.words("", table.whereReadingStopped(), WIDTH));
        } else if (differences.isEmpty()) {
            lines.add("Base and patch do not differ in what was read of their pages.");
        }
        return lines;
    }

    /** The rows in which the kernels differ. A difference that persists is listed only for the first call. */
    private List<Difference> differences() {
        record Key(String pages, String base, String patch) {}
        Map<Key, Difference> differences = new LinkedHashMap<>();
        // A row's call is the one after which its pages were read. With a base, the tested kernel is the patched one.
        table.rowsByLastCall().forEach((call, rows) -> {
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

    /** Joins the values of these fields, as in {@code writable dirty}. A flag that is clear is left out. */
    private static String words(PageReading page, List<PageField> fields) {
        return fields.stream().map(page::word).filter(word -> !word.isEmpty()).collect(Collectors.joining(" "));
    }
}
