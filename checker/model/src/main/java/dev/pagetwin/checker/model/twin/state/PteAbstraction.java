package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/** Reads the implementation's raw PTEs, and decodes them as the MMU would. */
public final class PteAbstraction {
    private final KernelView view;
    private final Bounds bounds;

    public PteAbstraction(KernelView view, Bounds bounds) {
        this.view = view;
        this.bounds = bounds;
    }

    /**
     * Null if the PTE is invalid. An old PTE is decoded too, since the TLB may still hold it from when it was young.
     */
    public static HardwareEvent.@Nullable Translation translation(Bounds bounds, long pte) {
        return PteCodec.isValid(pte) ? validTranslation(bounds, pte) : null;
    }

    static HardwareEvent.Translation validTranslation(Bounds bounds, long pte) {
        // The two differ for a writable PTE that is still clean.
        boolean softwareAllowsWrites = PteCodec.prot(pte) == Prot.RW;
        boolean hardwareAllowsWrites = PteCodec.permits(pte);
        return new HardwareEvent.Translation(
                PteCodec.isZero(pte) ? zeroPage(bounds) : Pfn.of(PteCodec.pfn(pte)),
                PteCodec.isCont(pte),
                softwareAllowsWrites,
                hardwareAllowsWrites,
                PteCodec.isTagged(pte),
                PteCodec.isDirty(pte),
                PteCodec.isYoung(pte));
    }

    /** The PFN that stands for the shared zero page: the number after the model's last page frame. */
    private static Pfn zeroPage(Bounds bounds) {
        return new Pfn(bounds.pages());
    }

    long rawPte(MmId mm, Va va) {
        return view.rawPte(mm.index(), va.index());
    }

    /** The non-empty PTEs, by keys such as {@code "A v0"}. */
    public Map<String, Long> rawPtesByAddress(Machine spec) {
        Map<String, Long> rawPtes = new LinkedHashMap<>();
        for (MmId mm : spec.bounds().mmIds()) {
            for (Va va : spec.bounds().vaIds()) {
                long pte = view.alive(mm.index()) ? view.rawPte(mm.index(), va.index()) : PteCodec.NONE;
                if (pte != PteCodec.NONE) {
                    rawPtes.put(mm + " " + va, pte);
                }
            }
        }
        return rawPtes;
    }

    boolean usesContpte() {
        return view.usesContpte();
    }

    public boolean isFolded(MmId mm, Va va) {
        return view.alive(mm.index()) && PteCodec.isCont(view.rawPte(mm.index(), va.index()));
    }

    /** A key that is equal for two PTEs exactly if they are in the same contpte block of the same process. */
    static int blockKey(Bounds bounds, MmId mm, Va va) {
        return mm.index() * bounds.vas() + startOfBlock(bounds, va.index());
    }

    /** Rounds a virtual page down to the start of its contpte block, whose size is a power of two. */
    private static int startOfBlock(Bounds bounds, int va) {
        return va & ~(bounds.contPtes() - 1);
    }

    /** The current PTEs and folios of the contpte block that contains a written PTE; null if its process has exited. */
    HardwareEvent.@Nullable BlockAfterStep blockAround(HardwareEvent.PteWritten written) {
        int size = bounds.contPtes();
        int mm = written.mm().index();
        if (!view.alive(mm)) {
            return null;
        }
        int first = startOfBlock(bounds, written.va().index());
        List<HardwareEvent.@Nullable Translation> entries = new ArrayList<>();
        Set<Pfn> folios = new HashSet<>();
        for (int va = first; va < first + size; va++) {
            HardwareEvent.Translation translation = va < bounds.vas() ? translation(bounds, view.rawPte(mm, va)) : null;
            entries.add(translation);
            if (translation != null) {
                Pfn page = translation.page();
                // A folio is named by its head page. The zero page has no folio, and stands for itself.
                folios.add(page.equals(zeroPage(bounds)) ? page : Pfn.of(view.head(page.index())));
            }
        }
        return new HardwareEvent.BlockAfterStep(
                written.mm(), Va.of(first), Collections.unmodifiableList(entries), folios);
    }

    /** Appends all values that {@link #blockAround} would read, so that equal keys mean equal blocks. */
    void appendBlock(int mm, int writtenVa, LongArrayList key) {
        key.add(view.alive(mm) ? 1 : 0);
        if (!view.alive(mm)) {
            return;
        }
        int first = startOfBlock(bounds, writtenVa);
        int end = Math.min(first + bounds.contPtes(), bounds.vas());
        for (int va = first; va < end; va++) {
            long pte = view.rawPte(mm, va);
            key.add(pte);
            if (PteCodec.isValid(pte) && !PteCodec.isZero(pte)) {
                key.add(view.head(PteCodec.pfn(pte)));
            }
        }
    }
}
