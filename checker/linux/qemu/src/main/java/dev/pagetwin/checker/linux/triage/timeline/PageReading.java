package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.model.script.page.PageSummary;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What was read of one page of one kernel.
 *
 * @param words the value of each field. A flag that is clear has an empty word, and a field that was not read has none.
 * @param frame the page frame number, or empty. Like the slot it is shown but never compared, since any patch moves
 *     both.
 * @param slot the swap device and offset, or empty
 */
public record PageReading(Map<PageField, String> words, String frame, String slot) {
    public static final PageReading UNREAD = new PageReading(Map.of(), "", "");

    static Map<PageField, String> allFieldsClear() {
        Map<PageField, String> words = new EnumMap<>(PageField.class);
        for (PageField field : PageField.values()) {
            words.put(field, "");
        }
        return words;
    }

    /** The value of a field; empty if it is clear or was not read. */
    public String word(PageField field) {
        return words.getOrDefault(field, "");
    }

    /** The fields that were read on both kernels, and differ. */
    public List<PageField> differences(PageReading other) {
        return Stream.of(PageField.values())
                .filter(field -> words.containsKey(field) && other.words.containsKey(field))
                .filter(field -> !word(field).equals(other.word(field)))
                .toList();
    }

    boolean isVacant() {
        String noPte = PageSummary.EMPTY.words().get(0);
        return words.values().stream().allMatch(word -> word.isEmpty() || word.equals(noPte));
    }
}
