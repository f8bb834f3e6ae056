package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.ZapReason;
import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One address space ({@code mm_struct}), as an immutable value: each {@code with} method returns a changed copy. An
 * address ({@link Va}) is the number of a virtual page. All maps are keyed by address, and a map's {@code universe()}
 * lists every possible address.
 *
 * @param vmas the VMA attributes of each page that lies in a VMA
 * @param ptes the PTEs that are not empty
 * @param ghost the data and tags that the process last stored in each page of a private VMA, and so must read back. A
 *     kernel has no such state; the invariants compare memory with it. During a munmap, an entry stays until the
 *     page's PTE is cleared. {@link SharedFile} keeps the same record for shmem
 * @param call the system call or fault in progress, or null
 * @param pins the pinned pages, keyed by the address through which they were pinned
 * @param leaves the PMD mappings ({@code pmd_leaf}), keyed by their first address. A PMD mapping is only a mark on a
 *     range: each page of the range still has its own entry in {@code ptes}
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Mm(
        IdMap<Va, Vma> vmas,
        IdMap<Va, Pte> ptes,
        IdMap<Va, Content> ghost,
        @Nullable Call call,
        IdMap<Va, PinnedPage> pins,
        IdMap<Va, Leaf> leaves) {
    /** An address space without PMD mappings. */
    public Mm(
            IdMap<Va, Vma> vmas,
            IdMap<Va, Pte> ptes,
            IdMap<Va, Content> ghost,
            @Nullable Call call,
            IdMap<Va, PinnedPage> pins) {
        this(vmas, ptes, ghost, call, pins, IdMap.empty(ptes.universe()));
    }

    /** An address space without pins or PMD mappings. */
    public Mm(IdMap<Va, Vma> vmas, IdMap<Va, Pte> ptes, IdMap<Va, Content> ghost, @Nullable Call call) {
        this(vmas, ptes, ghost, call, IdMap.empty(ptes.universe()));
    }

    /** An address space with nothing mapped; {@code vas} lists every possible address. */
    public static Mm empty(List<Va> vas) {
        return new Mm(IdMap.empty(vas), IdMap.empty(vas), IdMap.empty(vas), /* call= */ null);
    }

    public Mm withVmas(IdMap<Va, Vma> value) {
        return new Mm(value, ptes, ghost, call, pins, leaves);
    }

    public Mm withPte(Va va, Pte pte) {
        return new Mm(vmas, ptes.with(va, pte), ghost, call, pins, leaves);
    }

    public Mm withoutPte(Va va) {
        return new Mm(vmas, ptes.without(va), ghost, call, pins, leaves);
    }

    public Mm withGhost(IdMap<Va, Content> value) {
        return new Mm(vmas, ptes, value, call, pins, leaves);
    }

    public Mm withCall(@Nullable Call value) {
        return new Mm(vmas, ptes, ghost, value, pins, leaves);
    }

    public Mm withPins(IdMap<Va, PinnedPage> value) {
        return new Mm(vmas, ptes, ghost, call, value, leaves);
    }

    /** Marks the range as PMD-mapped; its per-page PTEs must already be set. */
    public Mm withLeaf(Va first, Leaf leaf) {
        return new Mm(vmas, ptes, ghost, call, pins, leaves.with(first, leaf));
    }

    /** Splits a PMD mapping. Its pages have their own entries in {@link #ptes} already, so only the mark is removed. */
    public Mm withoutLeaf(Va first) {
        return new Mm(vmas, ptes, ghost, call, pins, leaves.without(first));
    }

    /** The first address of the PMD mapping that covers {@code va}, or null if none does. */
    public @Nullable Va leafOf(Va va) {
        // Search downwards for the nearest PMD mapping. Only that mapping can cover the address.
        for (int i = va.index(); i >= 0 && !leaves.isEmpty(); i--) {
            Leaf leaf = leaves.get(Va.of(i));
            if (leaf != null) {
                return va.index() < i + leaf.pages() ? Va.of(i) : null;
            }
        }
        return null;
    }

    /** Whether a PMD mapping covers the address. During a migration, the mapping stands for a PMD migration entry. */
    public boolean pmdMapped(Va va) {
        return leafOf(va) != null;
    }

    /** All pages of the PMD mapping at the address, or only this page if there is none. */
    public List<Va> pagesAt(Va va) {
        Va first = leafOf(va);
        if (first == null) {
            return List.of(va);
        }
        List<Va> allAddresses = leaves.universe();
        int end = first.index() + leaves.at(first).pages();
        return allAddresses.subList(first.index(), end);
    }

    /** If a page was pinned through this address, records that the address no longer maps that page. */
    public Mm withPinDisplaced(Va va) {
        PinnedPage pin = pins.get(va);
        return pin == null ? this : withPins(pins.with(va, pin.displaced()));
    }

    /** Whether the address space is being torn down. */
    public boolean exiting() {
        return call instanceof Call.Zapping z && z.reason() == ZapReason.EXIT;
    }

    /** How many references the call in progress holds on the page. */
    public int holds(Pfn page) {
        return call == null ? 0 : call.references(page);
    }

    /** The page that a PTE maps, or will map again after a migration, or null. */
    public @Nullable Pfn page(Va va) {
        Pte pte = ptes.get(va);
        if (pte instanceof Pte.Present p) {
            return p.page();
        }
        return pte instanceof Pte.Migration e ? e.page() : null;
    }

    /** How many PTEs map any frame of a group: the aligned 2^order frames that include {@code page}. */
    public int mappings(Pfn page, int order) {
        int count = 0;
        for (Object pte : ptes.byIndex()) {
            if (pte instanceof Pte.Present entry && (entry.page().index() >> order) == (page.index() >> order)) {
                count++;
            }
        }
        return count;
    }

    /** How many swap entries refer to the slot. */
    public int users(SlotId slot) {
        int count = 0;
        for (Object pte : ptes.byIndex()) {
            if (pte instanceof Pte.Swap entry && entry.slot().equals(slot)) {
                count++;
            }
        }
        return count;
    }

    /** The address of the first non-empty PTE from {@code first} to {@code last} inclusive, or null. */
    public @Nullable Va firstPopulated(Va first, Va last) {
        for (int i = first.index(); i <= last.index(); i++) {
            if (ptes.has(Va.of(i))) {
                return Va.of(i);
            }
        }
        return null;
    }

    /** The PTE if it maps an ordinary page, else null. A PTE for the zero page does not count as present. */
    public Pte.@Nullable Present present(Va va) {
        return ptes.get(va) instanceof Pte.Present p ? p : null;
    }

    /**
     * The PTE, which is known to be present.
     *
     * @throws IllegalStateException if the PTE is empty, is a swap or migration entry, or maps the zero page
     */
    public Pte.Present presentAt(Va va) {
        if (ptes.get(va) instanceof Pte.Present p) {
            return p;
        }
        throw new IllegalStateException("no present entry at " + va);
    }

    /** The PTE if it maps a page or the zero page, else null. */
    public Pte.@Nullable Mapped mapped(Va va) {
        return ptes.get(va) instanceof Pte.Mapped entry ? entry : null;
    }

    /** The PTE if it maps the zero page, else null. */
    public Pte.@Nullable Zero zero(Va va) {
        return ptes.get(va) instanceof Pte.Zero z ? z : null;
    }

    /** The PTE if it is a migration entry, else null. */
    public Pte.@Nullable Migration migration(Va va) {
        return ptes.get(va) instanceof Pte.Migration e ? e : null;
    }

    /** The PTE if it is a swap entry, else null. */
    public Pte.@Nullable Swap swap(Va va) {
        return ptes.get(va) instanceof Pte.Swap s ? s : null;
    }
}
