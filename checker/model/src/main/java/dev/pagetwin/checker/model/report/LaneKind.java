package dev.pagetwin.checker.model.report;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Id;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * The type of object that a timeline follows.
 *
 * @param id a one-word identifier for JSON
 * @param words the display name
 * @param matches whether an object name is of this type
 */
public record LaneKind(String id, String words, BiPredicate<Bounds, String> matches) {
    /** All types in matching order; the last matches anything. */
    public static final List<LaneKind> ALL = List.of(
            new LaneKind("mm", "address space", (b, lane) -> isOne(b.mmIds(), lane)),
            new LaneKind("call", "call in progress", (b, lane) -> lane.endsWith(" call")),
            new LaneKind("pte", "page table entry", (b, lane) -> isPte(b, lane)),
            new LaneKind("page", "page frame", (b, lane) -> isOne(b.pfns(), lane)),
            new LaneKind("slot", "swap slot", (b, lane) -> isOne(b.slotIds(), lane)),
            new LaneKind("saved-tags", "saved tags", (b, lane) -> lane.endsWith(Lanes.SAVED_TAGS)),
            new LaneKind("tag-block", "block of tag storage", (b, lane) -> lane.endsWith(Lanes.TAG_BLOCK)),
            new LaneKind("contpte", "contpte block", (b, lane) -> lane.endsWith(ContpteLanes.BLOCK)),
            new LaneKind("tlb", "TLB flushes", (b, lane) -> lane.equals(ContpteLanes.TLB)),
            new LaneKind("offset", "page of the shared file", (b, lane) -> isOne(b.offsetIds(), lane)),
            new LaneKind("device", "swap device", (b, lane) -> lane.startsWith("swap device")),
            new LaneKind("leaked-tags", "leaked tag storage", (b, lane) -> lane.equals("leaked tag storage")),
            new LaneKind("counter", "counter", (b, lane) -> lane.matches("\\S+ (refcount|mapcount|swap count)")),
            new LaneKind("other", "other", (b, lane) -> true));

    static LaneKind of(Bounds bounds, String lane) {
        return ALL.stream()
                .filter(kind -> kind.matches().test(bounds, lane))
                .findFirst()
                .orElseThrow();
    }

    /** Whether one timeline of this type covers many pages. */
    boolean isSummary() {
        return List.of("tag-block", "contpte", "tlb").contains(id);
    }

    private static boolean isOne(List<? extends Id> ids, String lane) {
        return ids.stream().anyMatch(id -> id.symbol().equals(lane));
    }

    private static boolean isPte(Bounds bounds, String lane) {
        int gap = lane.indexOf(' ');
        return gap > 0
                && isOne(bounds.mmIds(), lane.substring(0, gap))
                && isOne(bounds.vaIds(), lane.substring(gap + 1));
    }
}
