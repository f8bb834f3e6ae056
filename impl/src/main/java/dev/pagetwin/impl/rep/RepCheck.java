package dev.pagetwin.impl.rep;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import java.util.Arrays;

/**
 * Checks that the data structures of the model kernel {@code k} agree with each other. The kernel stores much
 * information twice: for example, a page's mapcount must equal the number of PTEs that map the page. The check works in
 * two passes:
 *
 * <ol>
 *   <li>It walks everything that refers to a frame or slot (the shmem file, the system calls and faults in progress,
 *       PTEs and pins), and counts the references.
 *   <li>It compares the counters, flags and back pointers of each frame and slot with those counts.
 * </ol>
 *
 * <p>For example, suppose that two PTEs map a page that is also in the swap cache. The first pass counts two mappings
 * and two references. The second pass adds the swap cache's reference, and so expects the mapcount 2 and the refcount
 * 3. {@code Kernel.checkRep} runs this check.
 *
 * <p>An index is validated before it is used, so that corrupt state cannot crash the check.
 *
 * <p>{@code k.geometry} gives the size of the machine, {@code k.mms} holds the address spaces, and {@code k.calls} has
 * the system call or fault in progress in each. {@code k.cache} is the page cache of the model's one shmem file. Such
 * parts of the kernel check their own fields, in methods called {@code malformed} or {@code miscounted}. These methods
 * return the description of a problem, or an empty string if there is none.
 */
public final class RepCheck {
    private final Core k;

    // The counts of the first pass. They are allocated on first use, since a large kernel may never be checked.

    /** For each frame, the PTEs that map it. */
    private int[] mappings = new int[0];

    /** For each head page, the references that the shmem file, calls in progress, PTEs and pins hold on its folio. */
    private int[] references = new int[0];

    /** For each head page, its pins. */
    private int[] pins = new int[0];

    /** For each slot, its swap entries in page tables and in the file. */
    private int[] swapEntries = new int[0];

    /**
     * For each slot, the number of faults that have <em>claimed</em> it. A fault that reads a slot without using the
     * swap cache claims it by setting {@code SWAP_HAS_CACHE}.
     */
    private int[] bypassClaims = new int[0];

    public RepCheck(Core k) {
        this.k = k;
    }

    private void allocateCounters() {
        if (mappings.length == 0) {
            mappings = new int[k.geometry.frames()];
            references = new int[k.geometry.frames()];
            pins = new int[k.geometry.frames()];
            swapEntries = new int[k.geometry.slots()];
            bypassClaims = new int[k.geometry.slots()];
        }
    }

    /**
     * Checks the whole representation.
     *
     * @throws RepError at the first count, flag or back pointer that disagrees with the rest
     */
    public void run() {
        allocateCounters();
        checkCounts();
        Arrays.fill(mappings, 0);
        Arrays.fill(references, 0);
        Arrays.fill(pins, 0);
        Arrays.fill(swapEntries, 0);
        Arrays.fill(bypassClaims, 0);

        // The first pass.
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

        // The second pass.
        for (int i = 0; i < k.geometry.frames(); i++) {
            checkFrame(Ids.pfn(i));
            checkMigration(Ids.pfn(i));
        }
        for (int i = 0; i < k.geometry.slots(); i++) {
            checkSlot(Ids.slot(i));
        }
        for (int i = 0; i < k.geometry.frames(); i++) {
            checkSlotPointsBack(Ids.pfn(i));
        }
        // With dynamic tag storage, a fault reserves the memory for a page's tags on demand. Some of that memory must
        // be marked "being reserved" (anyClaimed) if and only if some fault is making a reservation (anyReserving).
        if (k.storage.anyClaimed() != k.calls.anyReserving()) {
            throw new RepError("tag storage: " + (k.storage.anyClaimed() ? "is" : "is not") + " being reserved, and "
                    + (k.calls.anyReserving() ? "a" : "no") + " call is reserving it");
        }
    }

    /**
     * Checks the running totals, such as the number of used swap slots. The address spaces, the swap map and the memory
     * for tags keep such totals so that they need not count each time.
     *
     * @throws RepError if a counter differs from a recount
     */
    public void checkCounts() {
        throwIfAny(k.mms.miscounted());
        throwIfAny(k.swap.miscounted());
        throwIfAny(k.frames.tagMemory().malformed());
    }

    private static void throwIfAny(String problem) {
        if (!problem.isEmpty()) {
            throw new RepError(problem);
        }
    }

    /** Whether a frame or slot number is below {@code count}, or is -1 for "none". */
    private static boolean isIndexOrNone(int number, int count) {
        return number >= -1 && number < count;
    }

    // ---- the shmem file

    /** Checks the shmem file, and counts its references to pages and swap slots. */
    private void checkAndCountFile() {
        throwIfAny(k.cache.malformed(k.geometry));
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
            // A copy-on-write fault holds the old page (from) and its new copy (page).
            case COPYING -> {
                countReference(k.calls.from(mm));
                countReference(k.calls.page(mm));
            }
            // These calls hold one page: a ptrace write of tags (POKING), a fault that reserves memory for tags
            // (RESERVING), and a swap fault that is about to install its PTE (INSTALLING).
            case POKING, RESERVING, INSTALLING -> countReference(k.calls.page(mm));
            // A swap fault holds a page once it has found the page in the swap cache, or has read it.
            case SWAPPING_IN -> {
                @PfnNo int page = k.calls.page(mm);
                if (page != Ids.NO_PFN) {
                    countReference(page);
                }
                if (k.calls.bypass(mm)) {
                    // The fault bypasses the swap cache, so it has claimed one slot for each page of the folio.
                    // k.calls.slot is the slot of the faulting page.
                    int indexInFolio = page - k.frames.head(page);
                    int firstSlot = k.calls.slot(mm) - indexInFolio;
                    for (int i = 0; i < k.frames.pages(page); i++) {
                        bypassClaims[firstSlot + i]++;
                    }
                }
            }
            // A THP collapse holds its new huge page.
            case COLLAPSING -> countReference(k.calls.page(mm));
            case NONE, ZAPPING, PROTECTING, MOVING -> {}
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

    /**
     * Checks and counts the pin that was taken through this address, if there is one. A pin has two flags:
     * {@code pinWrite} (it is for writing) and {@code pinPlaced} (its page is still mapped here). At an address without
     * a pin, both must be clear.
     */
    private void checkAndCountPin(int mm, int va) {
        @PfnNo int pfn = k.mms.pin(mm, Ids.vpn(va));
        // The pinned frame must exist, and so must the address space that has pinned it.
        if (!isIndexOrNone(pfn, k.geometry.frames()) || (pfn != Ids.NO_PFN && !k.mms.alive(mm))) {
            throw new RepError("mm " + mm + ", va " + va + ": pin with an invalid PFN or mm");
        }
        if (pfn != Ids.NO_PFN) {
            pins[k.frames.head(pfn)]++;
            references[k.frames.head(pfn)]++;
        } else if (k.mms.pinWrite(mm, Ids.vpn(va)) || k.mms.pinPlaced(mm, Ids.vpn(va))) {
            throw new RepError("mm " + mm + ", va " + va + ": pin flags without a pin");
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

    // ---- frames

    /** Compares a frame's counters with the counts of the first pass, and checks its flags. */
    private void checkFrame(@PfnNo int pfn) {
        @SlotNo int slot = k.frames.slot(pfn);
        if (!isIndexOrNone(slot, k.geometry.slots())) {
            throw new RepError("pfn " + pfn + ": is cached for a slot that does not exist");
        }
        @PfnNo int head = k.frames.head(pfn);
        // The swap cache holds one reference for each page of the folio.
        int swapCacheRefs = k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0;
        // Whoever holds the folio's lock also holds a reference.
        int lockHolderRefs = k.frames.locked(pfn) ? 1 : 0;
        int expectedRefcount = references[head] + swapCacheRefs + lockHolderRefs;
        if (k.frames.refcount(pfn) != expectedRefcount) {
            throw new RepError(
                    "pfn " + pfn + ": _refcount is " + k.frames.refcount(pfn) + ", references " + expectedRefcount);
        }
        if (k.frames.pincount(pfn) != pins[head]) {
            throw new RepError("pfn " + pfn + ": _pincount is " + k.frames.pincount(pfn) + ", pins " + pins[head]);
        }
        if (k.frames.mapcount(pfn) != mappings[pfn]) {
            throw new RepError("pfn " + pfn + ": _mapcount is " + k.frames.mapcount(pfn) + ", PTEs " + mappings[pfn]);
        }
        // A tail page must be in use, and must lie within the folio of its head page.
        boolean isTailPage = head != pfn;
        if (isTailPage && (k.frames.isFree(pfn) || pfn >= head + k.frames.pages(head))) {
            throw new RepError("pfn " + pfn + ": is a free or out-of-range tail page of pfn " + head);
        }
        // A free frame must have no references, and must be cleared. A frame in use must have a reference.
        boolean consistent = k.frames.isFree(pfn) ? isCleared(pfn) && expectedRefcount == 0 : expectedRefcount != 0;
        if (!consistent) {
            throw new RepError("pfn " + pfn
                    + (expectedRefcount == 0
                            ? ": has no references, but is not free and cleared"
                            : ": is free, but referenced"));
        }
        checkCacheFlags(pfn, slot);
    }

    /** Checks that the frame's flags fit its place in the swap cache or page cache. */
    private void checkCacheFlags(@PfnNo int pfn, @SlotNo int slot) {
        if (k.frames.inSwapCache(pfn) && k.swap.cachedAt(slot) != pfn) {
            throw new RepError("pfn " + pfn + ": is cached for slot " + slot + ", which does not point back");
        }
        if (k.frames.inSwapCache(pfn) && k.frames.lazyFree(pfn)) {
            throw new RepError("pfn " + pfn + ": is lazily freed, but in the swap cache");
        }
        // The folio lock records who holds it: RECLAIM is swapping the folio out, and PAGEOUT is moving a shmem page
        // from the page cache to the swap cache.
        boolean underReclaim = k.frames.lock(pfn) == FolioLock.RECLAIM || k.frames.writeback(pfn);
        if (k.frames.lock(pfn) == FolioLock.PAGEOUT && !k.cache.holds(pfn)) {
            throw new RepError("pfn " + pfn + ": is under pageout, but not in the page cache");
        }
        if (k.frames.inSwapCache(pfn) && k.cache.holds(pfn)) {
            throw new RepError("pfn " + pfn + ": is in the page cache and in the swap cache");
        }
        if (!k.frames.inSwapCache(pfn) && underReclaim) {
            throw new RepError("pfn " + pfn + ": is under reclaim, but not in the swap cache");
        }
    }

    /** Checks that a migration source and its destination are consistent. */
    private void checkMigration(@PfnNo int pfn) {
        @PfnNo int to = k.frames.migrationTo(pfn);
        if (!isIndexOrNone(to, k.geometry.frames())) {
            throw new RepError("pfn " + pfn + ": migrates to a frame that does not exist");
        }
        if (to != Ids.NO_PFN && !areLockedForMigration(pfn, to)) {
            throw new RepError("pfn " + pfn + ": migrates to pfn " + to + ", but not both are locked for it");
        }
        // moved means that the destination has taken this folio's place.
        if (to == Ids.NO_PFN && k.frames.moved(pfn)) {
            throw new RepError("pfn " + pfn + ": migrated without a destination");
        }
        if (k.frames.lock(pfn) == FolioLock.DESTINATION && countSources(pfn) != 1) {
            throw new RepError("pfn " + pfn + ": is the destination of " + countSources(pfn) + " pages");
        }
    }

    private boolean areLockedForMigration(@PfnNo int source, @PfnNo int destination) {
        return k.frames.lock(source) == FolioLock.MIGRATION && k.frames.lock(destination) == FolioLock.DESTINATION;
    }

    /** The number of pages whose migration destination is this page. */
    private int countSources(@PfnNo int pfn) {
        int sources = 0;
        for (int i = 0; i < k.geometry.frames(); i++) {
            sources += k.frames.migrationTo(Ids.pfn(i)) == pfn ? 1 : 0;
        }
        return sources;
    }

    /** Whether the frame's data and flags are all clear, as a free frame requires. */
    private boolean isCleared(@PfnNo int pfn) {
        return k.frames.data(pfn) == 0
                && !k.frames.locked(pfn)
                && k.frames.migrationTo(pfn) == Ids.NO_PFN
                && !k.frames.dirty(pfn)
                && !k.frames.anonExclusive(pfn)
                && !k.frames.writeback(pfn)
                && !k.frames.lazyFree(pfn)
                && !k.frames.ksm(pfn)
                // If memory for tags is reserved on demand, a free frame must have given its share back.
                && !(k.storage.isDynamic() && k.frames.reserved(pfn));
    }

    /** Checks that the slot of a page in the swap cache points back to the page. */
    private void checkSlotPointsBack(@PfnNo int pfn) {
        if (k.frames.inSwapCache(pfn) && k.swap.cachedAt(k.frames.slot(pfn)) != pfn) {
            throw new RepError("pfn " + pfn + ": is cached for a slot that has another page, or none");
        }
    }

    // ---- slots

    /** Compares a slot's swap count with the first pass, and checks its flags and its page in the swap cache. */
    private void checkSlot(@SlotNo int slot) {
        // The swap count cannot exceed MAX_COUNT.
        if (k.swap.count(slot) != Math.min(swapEntries[slot], SwapMap.MAX_COUNT)) {
            throw new RepError(
                    "slot " + slot + ": counts " + k.swap.count(slot) + ", swap entries " + swapEntries[slot]);
        }
        @PfnNo int cached = k.swap.cachedAt(slot);
        if (!isIndexOrNone(cached, k.geometry.frames())) {
            throw new RepError("slot " + slot + ": caches a frame that does not exist");
        }
        if (cached != Ids.NO_PFN && k.frames.slot(cached) != slot) {
            throw new RepError("slot " + slot + ": caches pfn " + cached + ", which does not point back");
        }
        // SWAP_HAS_CACHE has at most one owner: a page in the swap cache, a fault that has claimed the slot, or the
        // swap slot cache. The swap slot cache holds no pages: it is a list of unused slots that wait to be freed.
        int swapCacheOwners = cached == Ids.NO_PFN ? 0 : 1;
        int slotCacheOwners = k.swap.inSlotCache(slot) ? 1 : 0;
        int cacheOwners = swapCacheOwners + bypassClaims[slot] + slotCacheOwners;
        if (cacheOwners > 1) {
            throw new RepError("slot " + slot + ": SWAP_HAS_CACHE has several owners");
        }
        if (k.swap.hasCache(slot) != (cacheOwners == 1)) {
            throw new RepError(
                    "slot " + slot + ": SWAP_HAS_CACHE is " + k.swap.hasCache(slot) + ", for " + cacheOwners);
        }
        if (k.swap.inSlotCache(slot) && (swapEntries[slot] > 0 || !mayBeInSlotCache(Ids.slot(slot)))) {
            throw new RepError("slot " + slot + ": is in the swap slot cache, but in use or the cache is off");
        }
        boolean isFreed = k.swap.isFree(slot) || k.swap.inSlotCache(slot);
        if (isFreed && k.swap.data(slot) != 0) {
            throw new RepError("slot " + slot + ": is freed, but still has data");
        }
        if (!k.swap.isFree(slot) && k.swap.deviceStateOf(Ids.slot(slot)) == SwapDeviceState.OFF) {
            throw new RepError("slot " + slot + ": is not free, but its swap device is off");
        }
    }

    /**
     * Whether the swap slot cache may hold the slot: it is configured, the slot's device is on, and no swapoff runs.
     */
    private boolean mayBeInSlotCache(@SlotNo int slot) {
        return k.tuning.slotCache()
                && k.swap.deviceStateOf(slot) == SwapDeviceState.ON
                && !k.swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF);
    }
}
