package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Address;
import dev.pagetwin.spec.core.ContpteBlocks.Page;
import dev.pagetwin.spec.core.ContpteBlocks.Pte;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Translates the page tables of a running kernel into the types of {@link ContpteBlocks}, the small specification
 * (core) of contiguous PTEs. The core has only one bit that hardware sets, which it calls dirty. In each instance of
 * this class, the core's dirty bit stands either for the kernel's dirty bit or for its young bit.
 */
public final class ContpteStates {
    /** The bit of a PTE for which the core's dirty bit stands. */
    public enum TrackedBit {
        DIRTY,
        YOUNG
    }

    /** The operations of {@code MADV_FREE}, which clears both the dirty and the young bit. */
    private static final Set<String> LAZY_FREE = Set.of("batch.free", "lazy-free.mark");

    // The core only compares protections, so each is an int made of these bits.
    private static final int WRITABLE = 1;
    private static final int TAGGED = 2;

    private final Bounds bounds;
    private final KernelView view;
    private final TrackedBit bit;
    private final Set<Address> addresses = new HashSet<>();

    public ContpteStates(Bounds bounds, KernelView view, TrackedBit bit) {
        this.bounds = bounds;
        this.view = view;
        this.bit = bit;
        // If the address space ends within a block, the core gets the whole block, and so refuses to fold a part of it.
        int wholeBlocks = (bounds.vas() + bounds.contPtes() - 1) / bounds.contPtes();
        for (int mm = 0; mm < bounds.mms(); mm++) {
            for (int va = 0; va < wholeBlocks * bounds.contPtes(); va++) {
                addresses.add(address(mm, va));
            }
        }
    }

    /**
     * The abstraction function: the kernel's valid PTEs now. It does not see PMD mappings, or PTEs that are not valid,
     * such as swap entries and {@code PROT_NONE}.
     */
    public Map<Address, Pte> ptes() {
        Map<Address, Pte> ptes = new HashMap<>();
        for (int mm = 0; mm < bounds.mms(); mm++) {
            for (int va = 0; view.alive(mm) && va < bounds.vas(); va++) {
                long word = view.rawPte(mm, va);
                // Round the address down to a multiple of the PMD size, 2^order pages.
                int firstOfPmd = (va >> bounds.order()) << bounds.order();
                if (PteCodec.isValid(word) && !view.pteHuge(mm, firstOfPmd)) {
                    ptes.put(address(mm, va), pte(word));
                }
            }
        }
        return ptes;
    }

    /** The core's state between two operations, with these PTEs: no cleared PTE is pending, and no TLB flush is due. */
    public ContpteBlocks coreWith(Map<Address, Pte> ptes) {
        return new ContpteBlocks(addresses, new HashMap<>(ptes), new HashMap<>(), new HashSet<>(), new HashSet<>());
    }

    /** Whether an operation may clear the tracked bit of a PTE that stays valid. */
    boolean mayClean(Op op) {
        String operation = Ops.kindOf(Raced.without(op)).name();
        return LAZY_FREE.contains(operation) || (bit == TrackedBit.YOUNG && operation.startsWith("age."));
    }

    int blockSize() {
        return bounds.contPtes();
    }

    /**
     * The core's address for a virtual page: a block number and an index in the block. The core has no processes, so
     * the blocks of all processes are interleaved in one numbering.
     */
    Address address(int mm, int va) {
        int blockInProcess = va / bounds.contPtes();
        return new Address(blockInProcess * bounds.mms() + mm, va % bounds.contPtes());
    }

    Pte pte(Translation valid) {
        return new Pte(
                page(valid.page().index()),
                prot(valid.writable(), valid.tagged()),
                valid.contiguous(),
                bit == TrackedBit.DIRTY ? valid.dirty() : valid.young(),
                /* written= */ false);
    }

    private Pte pte(long word) {
        return new Pte(
                page(PteCodec.isZero(word) ? zeroPage() : PteCodec.pfn(word)),
                prot(PteCodec.prot(word) == Prot.RW, PteCodec.isTagged(word)),
                PteCodec.isCont(word),
                bit == TrackedBit.DIRTY ? PteCodec.isDirty(word) : PteCodec.isYoung(word),
                /* written= */ false);
    }

    /** The core's page for a frame: its folio, its aligned physical block, and its index in that block. */
    private Page page(int pfn) {
        int folio = pfn == zeroPage() ? pfn : view.head(pfn);
        return new Page(folio, pfn / bounds.contPtes(), pfn % bounds.contPtes());
    }

    /** The frame number that stands for the zero page: one past the last real frame. */
    private int zeroPage() {
        return bounds.pages();
    }

    private static int prot(boolean writable, boolean tagged) {
        return (writable ? WRITABLE : 0) | (tagged ? TAGGED : 0);
    }
}
