package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.triage.timeline.StateTable.PageRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** Says in words, for a mail or the terminal, where the two kernels of a {@link StateTable} differ. */
final class DifferenceText {
    /** Fits in a mail. */
    private static final int WIDTH = 78;

    private static final int MAX_DIFFERENCES = 8;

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

    /** A difference that persists is listed only for the first call. */
    private List<Difference> differences() {
        record Key(String pages, String base, String patch) {}
        Map<Key, Difference> differences = new LinkedHashMap<>();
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
}
