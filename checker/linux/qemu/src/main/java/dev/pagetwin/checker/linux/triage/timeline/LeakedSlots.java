package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import java.util.List;
import java.util.Map;

/** Finds the swap slots that have a count or saved tags although no PTE refers to them. */
final class LeakedSlots {
    private LeakedSlots() {}

    static PageReading describeFirst(GuestState pluginState, boolean readsSavedTags) {
        List<GuestState.Slot> leaked = pluginState.slots().stream()
                .filter(slot -> isLeaked(slot, pluginState))
                .toList();
        Map<PageField, String> words = PageReading.allFieldsClear();
        String name = "";
        if (!leaked.isEmpty()) {
            GuestState.Slot first = leaked.get(0);
            name = GuestState.Slot.name(first.entry());
            words.put(PageField.SWAP_COUNT, first.count() == 0 ? "free" : "swap-count=" + first.count());
            words.put(PageField.SAVED_TAGS, first.savedTags() ? Flag.SAVED_TAGS.text() : "");
        }
        if (!readsSavedTags) {
            words.remove(PageField.SAVED_TAGS);
        }
        return new PageReading(words, /* frame= */ "", name);
    }

    private static boolean isLeaked(GuestState.Slot slot, GuestState pluginState) {
        boolean inPte = pluginState.mappings().stream().anyMatch(mapping -> mapping.slot() == slot.entry());
        boolean isFreeWithTags = slot.use() == GuestState.Use.FREE && slot.savedTags();
        return !inPte && (slot.use() == GuestState.Use.COUNTED || isFreeWithTags);
    }
}
