package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Vma;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes a state as a list of independent attributes for each object (mm, PTE, page, swap slot). The record of
 * user-space stores is omitted.
 */
final class Cells {
    private final Map<LaneKind.Key, List<String>> cells = new LinkedHashMap<>();

    private Cells() {}

    /** The attributes by object name. All states with the same bounds have the same keys and order. */
    static Map<LaneKind.Key, List<String>> of(RecordedRun.Side side) {
        Cells out = new Cells();
        Machine m = side.machine();
        for (var mm : m.bounds().mmIds()) {
            Mm space = m.mms().get(mm);
            out.put(LaneKind.MM.named(mm.symbol()), space == null ? "does not exist" : "exists");
            out.put(LaneKind.CALL.named(mm + " call"), space == null ? "none" : ValueText.text(space.call()));
            for (var va : m.bounds().vaIds()) {
                Vma vma = space == null ? null : space.vmas().get(va);
                out.put(
                        LaneKind.PTE.named(mm + " " + va, va),
                        vma(vma),
                        entryText(space == null ? null : space.ptes().get(va))
                                + (space == null || space.leafOf(va) == null ? "" : " PMD-mapped"),
                        pin(space == null ? null : space.pins().get(va)));
            }
        }
        m.pages()
                .forEach((pfn, page) ->
                        out.page(pfn, use(m, pfn), page, m.folios().get(pfn)));
        m.slots()
                .forEach((id, slot) -> out.put(
                        LaneKind.SLOT.named(id.symbol(), id),
                        ValueText.text(slot.state()),
                        content(ReportedMachine.content(m, id))));
        for (var offset : m.bounds().offsetIds()) {
            out.put(
                    LaneKind.OFFSET.named(offset.symbol(), offset),
                    entryText(m.file().entries().get(offset)));
        }
        m.devices().forEach((id, device) -> {
            String number = m.bounds().devices() == 1 ? "" : " " + id;
            out.put(LaneKind.DEVICE.named("swap device" + number), ValueText.text(device));
        });
        side.accounting()
                .storageUsers()
                .forEach((block, users) -> out.put(
                        LaneKind.TAG_BLOCK.named(block + " tag block", block),
                        users == 0 ? "holds no tags" : "holds the tags of " + Phrases.count(users, "page")));
        out.put(
                LaneKind.LEAKED_TAGS.named("leaked tag storage"),
                ValueText.text(side.accounting().leakedTags()));
        return out.cells;
    }

    /** The reference counts by name. They are derived, so reports show them only on a mismatch. */
    static Map<LaneKind.Key, List<String>> counters(RecordedRun.Side side) {
        Cells out = new Cells();
        side.accounting().references().forEach((pfn, n) -> out.put(LaneKind.COUNTER.named(pfn + " refcount", pfn), n.toString()));
        side.accounting().mappings().forEach((pfn, n) -> out.put(LaneKind.COUNTER.named(pfn + " mapcount", pfn), n.toString()));
        side.accounting().users().forEach((slot, n) -> out.put(LaneKind.COUNTER.named(slot + " swap count", slot), n.toString()));
        return out.cells;
    }

    private void put(LaneKind.Key object, String... attributes) {
        cells.put(object, List.of(attributes));
    }

    private static String vma(@Nullable Vma vma) {
        if (vma == null) {
            return "no VMA";
        }
        String offsetText = vma.offset() == null ? "" : " of " + vma.offset();
        return "VMA " + ValueText.text(vma.prot()) + (vma.mte() ? " mte" : "") + (vma.locked() ? " locked" : "")
                + offsetText;
    }

    private static String entryText(@Nullable FileEntry entry) {
        if (entry instanceof FileEntry.Resident r) {
            return "-> " + r.page();
        }
        return entry instanceof FileEntry.Swapped s ? "-> swap " + s.slot() : "hole";
    }

    private static String age(AccessFlag age) {
        return switch (age) {
            case YOUNG -> "";
            case OLD -> " old";
            case UNKNOWN -> " old or young";
        };
    }

    private static String entryText(@Nullable Pte pte) {
        if (pte instanceof Pte.Present p) {
            String flags = (p.tagged() ? " tagged" : "") + (p.dirty() ? " dirty" : "");
            return "-> " + p.page() + " " + ValueText.text(p.prot()) + flags + age(p.age());
        }
        if (pte instanceof Pte.Zero z) {
            return "-> the zero page " + ValueText.text(z.prot()) + (z.tagged() ? " tagged" : "");
        }
        if (pte instanceof Pte.Migration e) {
            String kind;
            if (e.writable()) {
                kind = " rw";
            } else if (e.exclusive()) {
                kind = " ro exclusive";
            } else {
                kind = " ro";
            }
            return "-> " + e.page() + " migrating" + kind + (e.dirty() ? " dirty" : "");
        }
        return pte instanceof Pte.Swap s ? "-> swap " + s.slot() + (s.exclusive() ? " exclusive" : "") : "no PTE";
    }

    private static String pin(@Nullable PinnedPage pin) {
        if (pin == null) {
            return "not pinned";
        }
        return "pinned " + pin.page() + (pin.write() ? " rw" : " ro") + (pin.placed() ? "" : " elsewhere");
    }

    private static String use(Machine m, Pfn pfn) {
        if (m.free(pfn)) {
            return "free";
        }
        return m.folios().has(pfn) ? "allocated" : "in folio " + m.head(pfn);
    }

    private void page(Pfn pfn, String use, Page page, @Nullable Folio folio) {
        SlotId slot = folio == null ? null : folio.slot();
        put(
                LaneKind.PAGE.named(pfn.symbol(), pfn),
                use,
                page.exclusive() ? "exclusive" : "not exclusive",
                "data " + Integer.toHexString(page.data()),
                tags(page),
                slot == null ? "not in swap cache" : "in swap cache at " + slot,
                lock(folio == null ? FolioLock.NONE : folio.lock()),
                to(folio == null ? null : folio.to()),
                folio != null && folio.dirty() ? "dirty" : "clean",
                folio != null && folio.writeback() ? "under writeback" : "not under writeback",
                folio != null && folio.lazyFree() ? "lazyfree" : "not lazyfree",
                folio != null && folio.ksm() ? "merged" : "not merged");
    }

    private static String lock(FolioLock lock) {
        return switch (lock) {
            case NONE -> "unlocked";
            case RECLAIM -> "locked";
            case MIGRATION -> "locked to migrate";
            case DESTINATION -> "locked as a destination";
            case PAGEOUT -> "locked to page out";
            case COLLAPSE -> "locked to collapse";
            case OFFLINE -> "offline";
        };
    }

    private static String to(@Nullable Destination to) {
        if (to == null) {
            return "no destination";
        }
        if (to.empty()) {
            return "to be copied to " + to.page();
        }
        return (to.moved() ? "moved to " : "copied to ") + to.page();
    }

    private static String content(Page saved) {
        boolean nothing = saved.data() == 0 && !saved.tagged();
        return nothing ? "holds nothing" : "holds data " + Integer.toHexString(saved.data()) + ", " + tags(saved);
    }

    private static String tags(Page page) {
        return switch (page.tagState()) {
            case UNTAGGED -> "untagged";
            case LOCKED -> "tags being written";
            case TAGGED -> "tags " + RunLengths.ofTags(page.tags().toString());
        };
    }
}
