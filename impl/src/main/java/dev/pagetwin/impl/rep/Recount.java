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
 * The first pass of {@link RepCheck}: counts the references to each frame and swap slot from scratch. They come from
 * the model's one shmem file ({@code k.cache}), the system calls and faults in progress ({@code k.calls}), and the PTEs
 * and pins of the address spaces ({@code k.mms}). {@code k} is the kernel's state.
 *
 * <p>Each of these is checked before it is counted, so that corrupt state causes a {@link RepError} and not a crash.
 * The methods named {@code malformed} describe a problem, or return an empty string if there is none.
 */
final class Recount {
    private final Core k;

    // The arrays are allocated on first use, since a large kernel may never be checked.

    /** For each frame, the PTEs that map it. */
    private int[] mappings = new int[0];

    /** For each head page, the references that the shmem file, calls in progress, PTEs and pins hold on its folio. */
    private int[] references = new int[0];

    /** For each head page, its pins. */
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

    /** Counts everything again. */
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

    /** Checks the shmem file, and counts its references to pages and swap slots. */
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

    /** Checks the call in progress, and counts the references and slots that it holds. */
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
            // These calls hold one page: a ptrace write of tags (POKING), a fault that reserves memory for tags
            // (RESERVING), and a swap fault that is about to install its PTE (INSTALLING).
            case POKING, RESERVING, INSTALLING -> countReference(k.calls.page(mm));
            case SWAPPING_IN -> countSwapFault(mm);
            // A THP collapse holds its new huge page.
            case COLLAPSING -> countReference(k.calls.page(mm));
            case NONE, ZAPPING, PROTECTING, MOVING -> {}
        }
    }

    /** Counts the page of a swap fault, if the fault has found or read one yet, and the slots that the fault holds. */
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

    /** Counts one reference to the page's folio. */
    private void countReference(@PfnNo int pfn) {
        references[k.frames.head(pfn)]++;
    }

    /** Checks a PTE and its VMA's file offset, and counts the mapping or swap entry. */
    private void checkAndCountPte(int mm, int va) {
        long pte = k.mms.pte(mm, Ids.vpn(va));
        byte vma = k.mms.vma(mm, Ids.vpn(va)); // the flags of the VMA at this address
        boolean isUnmapped = pte == PteCodec.NONE && !k.mms.isPmdMapped(mm, va) && !VmaFlags.mapped(vma);
        int fileOffset = k.mms.offset(mm, Ids.vpn(va));
        boolean hasOffset = fileOffset >= 0;
        // A page of a shared VMA must have an offset within the file. Every other page must have none (-1).
        if (fileOffset >= k.geometry.offsets() || hasOffset != VmaFlags.shared(vma)) {
            throw new RepError("mm " + mm + ", va " + va + ": maps offset " + fileOffset + " of the file");
        }
        // An address space that does not exist must have neither a PTE nor a VMA.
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

    /** Describes why the PTE is malformed or refers to something that does not exist, or returns an empty string. */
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

    /** Describes why no migration entry may refer to this frame, or returns an empty string. */
    private String describeBadMigration(@PfnNo int pfn) {
        if (pfn >= k.geometry.frames()) {
            return "the migration entry refers to a frame that does not exist";
        }
        boolean locked = k.frames.lock(pfn) == FolioLock.MIGRATION;
        return locked ? "" : "the migration entry refers to pfn " + pfn + ", which migration has not locked";
    }

    /**
     * Checks and counts the pin that was taken through this address, if there is one. A pin has two flags:
     * {@code isForWrite} (it is for writing) and {@code isStillMapped} (the process has not unmapped or moved the page
     * since). At an address without a pin, both must be clear.
     */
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
