package dev.pagetwin.impl.rep;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.Arrays;

/**
 * The first pass of {@link RepCheck}: counts the references to each frame and swap slot from scratch.
 *
 * <p>Each holder is checked before it is counted, so that corrupt state causes a {@link RepError} and not a crash.
 */
final class Recount {
    private final Core k;

    // The arrays are allocated on first use, since a large kernel may never be checked.

    private int[] mappings = new int[0];

    /** For each head page, the references that the shmem file, calls in progress, PTEs and pins hold on its folio. */
    private int[] references = new int[0];

    private int[] pins = new int[0];

    /** For each slot, its swap entries in page tables and in the file. */
    private int[] swapEntries = new int[0];

    /** For each slot, the faults that have set its {@code SWAP_HAS_CACHE} to read it without the swap cache. */
    private int[] bypassingFaults = new int[0];

    Recount(Core k) {
        this.k = k;
    }

    int mappings(@PfnNo int pfn) {
        return mappings[pfn];
    }

    int references(@PfnNo int head) {
        return references[head];
    }

    int pins(@PfnNo int head) {
        return pins[head];
    }

    int swapEntries(@SlotNo int slot) {
        return swapEntries[slot];
    }

    int bypassingFaults(@SlotNo int slot) {
        return bypassingFaults[slot];
    }

    void run() {
        resetCounts();
        checkAndCountFile();
        for (int mm = 0; mm < k.geometry.mms(); mm++) {
            checkAndCountCall(mm);
            String problem = k.mms.tables().malformed(mm);
            if (!problem.isEmpty()) {
                throw new RepError("mm " + mm + ", " + problem);
            }
            for (int va = 0; va < k.geometry.vas(); va++) {
                checkAndCountPte(mm, va);
                checkAndCountPin(mm, va);
            }
        }
    }

    private void resetCounts() {
        if (mappings.length == 0) {
            mappings = new int[k.geometry.frames()];
            references = new int[k.geometry.frames()];
            pins = new int[k.geometry.frames()];
            swapEntries = new int[k.geometry.slots()];
            bypassingFaults = new int[k.geometry.slots()];
        }
        Arrays.fill(mappings, 0);
        Arrays.fill(references, 0);
        Arrays.fill(pins, 0);
        Arrays.fill(swapEntries, 0);
        Arrays.fill(bypassingFaults, 0);
    }

    // ---- the shmem file

    private void checkAndCountFile() {
        String problem = k.cache.malformed(k.geometry);
        if (!problem.isEmpty()) {
            throw new RepError(problem);
        }
        for (int fileOffset = 0; fileOffset < k.geometry.offsets(); fileOffset++) {
            if (k.cache.page(fileOffset) != Ids.NO_PFN) {
                references[k.cache.page(fileOffset)]++;
            } else if (k.cache.slot(fileOffset) != Ids.NO_SLOT) {
                swapEntries[k.cache.slot(fileOffset)]++;
            }
        }
    }

    // ---- address spaces

    private void checkAndCountCall(int mm) {
        String problem = k.calls.malformed(mm, k.geometry);
        if (!problem.isEmpty()) {
            throw new RepError("mm " + mm + ": " + problem);
        }
        if (!k.mms.alive(mm) && !k.calls.is(mm, CallKind.NONE)) {
            throw new RepError("mm " + mm + ": does not exist, but has a call in progress");
        }
        switch (k.calls.kind(mm)) {
            case FORKING -> {
                int child = k.calls.child(mm);
                if (child == mm || !k.mms.alive(child)) {
                    throw new RepError("mm " + mm + ": fork child does not exist");
                }
            }
            // A copy-on-write fault holds the old page and its new copy.
            case COPYING -> {
                countReference(k.calls.cowSource(mm));
                countReference(k.calls.page(mm));
            }
            case POKING, RESERVING, INSTALLING -> countReference(k.calls.page(mm));
            case SWAPPING_IN -> countSwapFault(mm);
            // A THP collapse holds its new huge page.
            case COLLAPSING -> countReference(k.calls.page(mm));
            case NONE, ZAPPING, PROTECTING, MOVING -> {}
        }
    }

    private void countSwapFault(int mm) {
        @PfnNo int page = k.calls.page(mm);
        if (page != Ids.NO_PFN) {
            countReference(page);
        }
        if (k.calls.bypassedSwapCache(mm)) {
            // The fault bypasses the swap cache, so it holds one slot for each page of the folio.
            int slotOfPage = k.calls.slot(mm);
            int indexInFolio = page - k.frames.head(page);
            int firstSlot = slotOfPage - indexInFolio;
            for (int i = 0; i < k.frames.pages(page); i++) {
                bypassingFaults[firstSlot + i]++;
            }
        }
    }

    private void countReference(@PfnNo int pfn) {
        references[k.frames.head(pfn)]++;
    }

    private void checkAndCountPte(int mm, int va) {
        long pte = k.mms.pte(mm, Ids.vpn(va));
        byte vma = k.mms.vma(mm, Ids.vpn(va));
        boolean isUnmapped = pte == PteCodec.NONE && !k.mms.isPmdMapped(mm, va) && !VmaFlags.mapped(vma);
        int fileOffset = k.mms.offset(mm, Ids.vpn(va));
        boolean hasOffset = fileOffset >= 0;
        if (fileOffset >= k.geometry.offsets() || hasOffset != VmaFlags.shared(vma)) {
            throw new RepError("mm " + mm + ", va " + va + ": maps offset " + fileOffset + " of the file");
        }
        boolean isMappedInDeadMm = !k.mms.alive(mm) && !isUnmapped;
        String problem = isMappedInDeadMm ? "something is mapped in an mm that does not exist" : describeBadPte(pte);
        if (!problem.isEmpty()) {
            throw new RepError("mm " + mm + ", va " + va + ": " + problem);
        }
        if (PteCodec.isPresent(pte)) {
            mappings[PteCodec.pfn(pte)]++;
            // A PMD mapping appears here as one PTE for each page. It holds only one reference, which is counted at its
            // first page.
            boolean isPmdTail = k.mms.isPmdMapped(mm, va) && k.mms.pmdStart(Ids.vpn(va)) != va;
            if (!isPmdTail) {
                countReference(PteCodec.pfn(pte));
            }
        } else if (PteCodec.isSwap(pte)) {
            swapEntries[k.swap.slot(pte)]++;
        }
    }

    private String describeBadPte(long pte) {
        String problem = PteCodec.malformed(pte);
        // An empty PTE and a mapping of the zero page refer to no frame or slot, so nothing more needs a check.
        if (!problem.isEmpty() || pte == PteCodec.NONE || PteCodec.isZero(pte)) {
            return problem;
        }
        if (PteCodec.isPresent(pte)) {
            return PteCodec.pfn(pte) < k.geometry.frames() ? "" : "the PTE maps a frame that does not exist";
        }
        if (PteCodec.isMigration(pte)) {
            return describeBadMigration(PteCodec.migrationPfn(pte));
        }
        boolean exists = PteCodec.swapType(pte) < k.geometry.devices()
                && PteCodec.swapOffset(pte) >= 0
                && PteCodec.swapOffset(pte) < k.geometry.slotsPerDevice();
        return exists ? "" : "the swap entry refers to a slot that does not exist";
    }

    private String describeBadMigration(@PfnNo int pfn) {
        if (pfn >= k.geometry.frames()) {
            return "the migration entry refers to a frame that does not exist";
        }
        boolean locked = k.frames.lock(pfn) == FolioLock.MIGRATION;
        return locked ? "" : "the migration entry refers to pfn " + pfn + ", which migration has not locked";
    }

    private void checkAndCountPin(int mm, int va) {
        @PfnNo int pfn = k.mms.pins().page(mm, Ids.vpn(va));
        boolean hasPin = pfn != Ids.NO_PFN;
        if (hasPin) {
            boolean frameExists = pfn >= 0 && pfn < k.geometry.frames();
            if (!frameExists || !k.mms.alive(mm)) {
                throw new RepError("mm " + mm + ", va " + va + ": pin with an invalid PFN or mm");
            }
            pins[k.frames.head(pfn)]++;
            references[k.frames.head(pfn)]++;
        } else if (k.mms.pins().isForWrite(mm, Ids.vpn(va)) || k.mms.pins().isStillMapped(mm, Ids.vpn(va))) {
            throw new RepError("mm " + mm + ", va " + va + ": pin flags without a pin");
        }
    }
}
