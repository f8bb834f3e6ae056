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
 * Translates the implementation's page tables into the types of {@link ContpteBlocks}. The core has only a dirty bit,
 * so each instance tracks either the real dirty or the real young bit as that.
 */
public final class ContpteTranslator {
    public enum TrackedBit {
        DIRTY,
        YOUNG
    }

    /** The operations of {@code MADV_FREE}, which clears both the dirty and the young bit. */
    private static final Set<String> LAZY_FREE = Set.of("batch.free", "lazy-free.mark");

    // The core only compares protections for equality.
    private static final int WRITABLE = 1;
    private static final int TAGGED = 2;

    private final Bounds bounds;
    private final KernelView view;
    private final TrackedBit bit;
    private final Set<Address> addresses = new HashSet<>();

    public ContpteTranslator(Bounds bounds, KernelView view, TrackedBit bit) {
        this.bounds = bounds;
        this.view = view;
        this.bit = bit;
        // Round up to whole blocks of CONT_PTES pages. The extra addresses never get a PTE, so the core refuses to fold
        // a block that reaches beyond the end of the address space.
        int blocksPerProcess = Math.ceilDiv(bounds.vas(), bounds.contPtes());
        for (int mm = 0; mm < bounds.mms(); mm++) {
            for (int va = 0; va < blocksPerProcess * bounds.contPtes(); va++) {
                addresses.add(address(mm, va));
            }
        }
    }

    /** Leaves out PMD mappings, and invalid PTEs such as swap entries and {@code PROT_NONE}. */
    public Map<Address, Pte> ptes() {
        Map<Address, Pte> ptes = new HashMap<>();
        for (int mm = 0; mm < bounds.mms(); mm++) {
            for (int va = 0; view.alive(mm) && va < bounds.vas(); va++) {
                long word = view.rawPte(mm, va);
                int firstOfPmd = (va >> bounds.order()) << bounds.order();
                if (PteCodec.isValid(word) && !view.beginsPmdMapping(mm, firstOfPmd)) {
                    ptes.put(address(mm, va), pte(word));
                }
            }
        }
        return ptes;
    }

    public ContpteBlocks coreWith(Map<Address, Pte> ptes) {
        return new ContpteBlocks(
                addresses,
                new HashMap<>(ptes),
                /* held= */ new HashMap<>(),
                /* unflushed= */ new HashSet<>(),
                /* tlb= */ new HashSet<>());
    }

    boolean mayClean(Op op) {
        String operation = Ops.kindOf(Raced.withoutRace(op)).name();
        boolean clearsYoungBit = operation.startsWith("age.");
        return LAZY_FREE.contains(operation) || (bit == TrackedBit.YOUNG && clearsYoungBit);
    }

    int blockSize() {
        return bounds.contPtes();
    }

    /** The core has no processes, so their blocks interleave: of two, the first has blocks 0, 2, 4 and so on. */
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
