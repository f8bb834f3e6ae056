package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.triage.timeline.PageField;
import dev.pagetwin.checker.linux.triage.timeline.PageReading;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The lines of {@code kernel-cex.mustache} for a range of pages: one, or one for each kernel if the base differs. */
final class PageLines {
    /** {@code kernel} is "base", "patch" or "both". A "patch" line has no {@code pages}, since the line above does. */
    record Line(String pages, String kernel, List<PageCell> cells) {}

    /**
     * @param number the frame or the slot in those columns, and otherwise empty
     * @param partial whether one of the fields could not be read
     * @param blank whether all fields were read, but none has a word to show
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

    /** {@code onOtherKernel} only decides which words are marked. */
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
