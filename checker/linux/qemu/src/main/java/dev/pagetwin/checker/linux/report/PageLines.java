package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.triage.timeline.PageField;
import dev.pagetwin.checker.linux.triage.timeline.PageReading;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Prepares the HTML table that shows the state of a failing program's memory pages, for {@code kernel-cex.mustache}.
 * The table has a column for each group of fields: PTE, folio, swap slot, saved tags and content.
 *
 * <p>A range of pages gets one line if it is the same on the patched kernel and on the base (the kernel without the
 * patch). Otherwise it gets a line for each kernel, with the differences marked.
 */
final class PageLines {
    /**
     * One line of the table.
     *
     * @param pages names the range of pages; empty in a "patch" line, since the "base" line above it names the range
     * @param kernel "base", "patch" or "both"; always "both" if there is no base
     */
    record Line(String pages, String kernel, List<PageCell> cells) {}

    /**
     * The cell for one group of fields.
     *
     * @param words the values of the fields. A flag that is clear has no word
     * @param number the page frame in the folio's column, the slot in the swap slot's column, and otherwise empty
     * @param partial whether one of the fields could not be read
     * @param blank whether all fields were read, but none has a word to show
     */
    record PageCell(List<MarkedWord> words, String number, boolean partial, boolean blank) {}

    /** The value of a field, and whether it differs on the other kernel. */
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

    /** The cells of a page on one kernel. {@code onOtherKernel} only decides which words are marked. */
    private static List<PageCell> cells(PageReading page, PageReading onOtherKernel) {
        return Stream.of(PageField.Group.values())
                .map(group -> cell(group, page, onOtherKernel))
                .toList();
    }

    private static PageCell cell(PageField.Group group, PageReading page, PageReading onOtherKernel) {
        List<PageField> differences = page.differences(onOtherKernel);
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
