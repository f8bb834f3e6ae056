package dev.pagetwin.spec;

import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/** The structural conditions that every state of the specification meets, besides the invariants. */
final class WellFormed {
    private final Machine m;
    private final List<String> violations = new ArrayList<>();

    private WellFormed(Machine m) {
        this.m = m;
    }

    /** Returns the conditions that a state breaks. */
    static List<String> violations(Machine m) {
        WellFormed checker = new WellFormed(m);
        m.folios().forEach(checker::folio);
        m.slots().forEach(checker::slot);
        m.mms().forEach((id, mm) -> mm.leaves().forEach((va, leaf) -> checker.leaf(va, leaf)));
        m.mms().keys().forEach(checker::ghost);
        m.mms().keys().forEach(checker::ages);
        m.pages()
                .forEach((id, page) ->
                        checker.expect(page.tagged() || page.tags().isZero(), "tags kept untagged", id));
        m.pages().forEach(checker::storage);
        return checker.violations;
    }

    private void expect(boolean holds, String problem, Object where) {
        if (!holds) {
            violations.add(problem + " at " + where);
        }
    }

    private void storage(Pfn id, Page page) {
        expect(!page.reserved() || !m.free(id), "storage reserved for a free frame", id);
        boolean reservable = m.managed() && m.bounds().profile().claim() != Profile.Claim.ALWAYS && m.taggable(id);
        expect(!page.reserved() || reservable, "storage reserved that is not there", id);
    }

    private void leaf(Va va, Leaf leaf) {
        boolean aligned = Bounds.aligned(va.index(), leaf.order(), m.bounds().vas());
        expect(leaf.order() == m.bounds().order() && aligned, "a PMD mapping that is not aligned", va);
    }

    private void folio(Pfn page, Folio folio) {
        expect(m.references(page) > 0, "an allocated frame that nobody holds", page);
        boolean aligned = Bounds.aligned(page.index(), folio.order(), m.bounds().pages());
        expect(folio.order() <= m.bounds().order() && aligned, "a folio that is too large or not aligned", page);
        for (Pfn tail : m.pagesOf(page).subList(1, folio.pages())) {
            expect(!m.folios().has(tail), "a page of two folios", tail);
        }
        expect(folio.lock() != FolioLock.RECLAIM || folio.cached(), "isolated outside the swap cache", page);
        expect(folio.lock() != FolioLock.PAGEOUT || m.file().holds(page), "paged out, but not of the file", page);
        expect(!folio.cached() || !m.file().holds(page), "in both caches", page);
        expect(!folio.writeback() || folio.cached(), "written outside the swap cache", page);
        expect(!folio.writeback() || !folio.locked(), "isolated while it is written", page);
        expect(folio.to() == null || folio.lock() == FolioLock.MIGRATION, "a destination without migration", page);
        expect(folio.to() == null || folio.awaitsCopy() || mapped(page) == 0, "copied, but mapped", page);
        SlotId slot = folio.slot();
        boolean slotsAligned = slot == null
                || Bounds.aligned(slot.index(), folio.order(), m.bounds().slots());
        expect(slotsAligned, "slots that are not aligned", page);
        expect(!folio.moved() || !folio.cached(), "moved, but still in the swap cache", page);
        boolean clean = folio.cached() && !folio.dirty();
        for (Pfn subpage : m.pagesOf(page)) {
            expect(
                    !clean || writtenThrough(subpage) || savedTagsAreCurrent(subpage),
                    "clean, but its saved tags are stale",
                    subpage);
        }
    }

    private int mapped(Pfn page) {
        return m.pagesOf(page).stream().mapToInt(m::mappings).sum();
    }

    private boolean writtenThrough(Pfn page) {
        return m.entries(Pte.Present.class, p -> p.page().equals(page) && p.dirty()) > 0;
    }

    private boolean savedTagsAreCurrent(Pfn page) {
        SlotId slot = m.slotOf(page);
        Page content = m.page(page);
        return slot == null
                || !content.tagged()
                || content.tags().equals(m.slot(slot).expected().tags());
    }

    private void slot(SlotId id, Slot slot) {
        boolean inUse = slot.state() == SlotState.IN_USE;
        expect(inUse || slot.expected().equals(m.blank()), "expected content in an unused slot", id);
        expect(inUse || !m.claimed(id), "claimed outside use", id);
        expect(m.cachedAt(id) == null || !m.claimed(id), "cached and claimed", id);
        expect(m.cachedAt(id) == null || slot.expected().data() == 0, "expected data in a cached slot", id);
        boolean on = m.deviceStateOf(id) == SwapDeviceState.ON && !m.swapoffRunning();
        expect(on || slot.state() != SlotState.IN_SLOT_CACHE, "swap slot cache without swap", id);
        expect(m.deviceStateOf(id) != SwapDeviceState.OFF || slot.state() == SlotState.FREE, "in use without swap", id);
    }

    private void ages(MmId mm) {
        for (Va va : m.bounds().vaIds()) {
            Pte.Present entry = m.mm(mm).present(va);
            boolean old = entry != null && entry.age() == AccessFlag.OLD;
            boolean mixed = entry != null
                    && m.mm(mm)
                            .ptes()
                            .any(pte -> pte instanceof Pte.Present p
                                    && m.head(p.page()).equals(m.head(entry.page()))
                                    && (p.age() == AccessFlag.OLD) != old);
            expect(!mixed, "PTEs of one folio with mixed ages", mm + " " + va);
        }
    }

    private void ghost(MmId mm) {
        for (Va va : m.bounds().vaIds()) {
            boolean mapped = m.mm(mm).vmas().has(va) || m.mm(mm).ptes().has(va);
            boolean wanted = mapped && m.offset(mm, va) == null;
            expect(m.mm(mm).ghost().has(va) == wanted, "expected content outside a private mapping", mm + " " + va);
        }
    }
}
