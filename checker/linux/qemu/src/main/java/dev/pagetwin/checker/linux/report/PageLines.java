package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.triage.timeline.PageField;
import dev.pagetwin.checker.linux.triage.timeline.PageReading;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lays out the pages of a {@link StateTable} as lines of the table in {@code kernel-cex.mustache}. Pages that are the
 * same on the patched kernel and on its base get one line. Otherwise there is a line for each kernel, with the
 * differences marked.
 */
final class PageLines {
    /** {@code pages} is empty in the second line of a pair. */
    record Line(String pages, String kernel, List<PageCell> cells) {}

    /**
     * The cell for one group of fields.
     *
     * @param number the page frame or swap slot, if the group has one
     * @param partial whether one of the fields could not be read
     * @param blank whether all were read, and there is nothing to show
     */
    record PageCell(List<MarkedWord> words, String number, boolean partial, boolean blank) {}

    record MarkedWord(String text, boolean differs) {}

    private PageLines() {}

    static List<Line> of(List<StateTable.PageRow> rows, boolean hasBase) {
        List<Line> lines = new ArrayList<>();
        for (StateTable.PageRow row : rows) {
            if (!hasBase || row.base().words().equals(row.tested().words())) {
                lines.add(new Line(row.pages(), "both", cells(row.tested(), row.base())));
            } else {
                lines.add(new Line(row.pages(), "base", cells(row.base(), row.tested())));
                lines.add(new Line("", "patch", cells(row.tested(), row.base())));
            }
        }
        return lines;
    }

    private static List<PageCell> cells(PageReading page, PageReading other) {
        return Stream.of(PageField.Group.values())
                .map(group -> cell(group, page, other))
                .toList();
    }

    private static PageCell cell(PageField.Group group, PageReading page, PageReading other) {
        List<PageField> differences = page.differences(other);
        List<MarkedWord> words = new ArrayList<>();
        for (PageField field : group.fields()) {
            if (!page.word(field).isEmpty()) {
                words.add(new MarkedWord(page.word(field), differences.contains(field)));
            }
        }
        String number = switch (group) {
            case FOLIO -> page.frame();
            case SLOT -> page.slot();
            default -> "";
        };
        boolean partial = !page.words().keySet().containsAll(group.fields());
        return new PageCell(words, number, partial, words.isEmpty() && !partial);
    }
}
