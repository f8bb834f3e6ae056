package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.Scratch;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Arrays;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests that core mm calls every hook with the right arguments, even those that arm64 does not need. It keeps a shadow
 * copy of the PTEs, frames and slots from those arguments, and compares it with the specification. A PTE's target is
 * its frame, -1 if it is empty or maps the zero page, or -2, -3 and so on for slot 0, 1.
 */
public final class TrackingHooks extends MteSwapTags {
    private static final int NOTHING = -1;

    private static final int FIRST_SLOT = -2;

    private static final int NO_SHMEM_PAGE = -1;

    // ---- the shadow copy. Only the checks depend on it, and they bring it up to date, so it is all @Scratch

    /** All arrays and bit sets about PTEs are indexed by {@link #index}. */
    @Scratch
    private int[] targets = {};

    /** The PTEs through which user space can read tags. */
    @Scratch
    private final BitSet exposesTags = new BitSet();

    @Scratch
    private final BitSet alive = new BitSet();

    @Scratch
    private final BitSet allocated = new BitSet();

    /** The slots whose page has left the swap cache. */
    @Scratch
    private final BitSet onlyOnDevice = new BitSet();

    /** The slots that were read since their page left the swap cache. */
    @Scratch
    private final BitSet readFromDevice = new BitSet();

    // ---- for the check that fork calls copyPte for each PTE of the child

    /** Address spaces that a fork is still filling, and any that this step has created. */
    @Scratch
    private final BitSet beingForked = new BitSet();

    /** The PTEs of a child for which fork owes no call of {@link #copyPte}: it has made the call, or needs none. */
    @Scratch
    private final BitSet copied = new BitSet();

    // ---- for recognising the PTEs that reclaim may clear without calling a hook

    /** The PTEs that mapped an {@code MADV_FREE} page after the previous step. */
    @Scratch
    private final BitSet lazyFree = new BitSet();

    /** For each PTE, the file offset of the shmem page that it mapped after the previous step. */
    @Scratch
    private int[] shmemOffsets = {};

    // ---- for recognising the calls of setPte that only unfold a contpte block

    /** For each PTE, its target before a hook changed it in this step, or {@link #NOTHING}. */
    @Scratch
    private int[] oldTargets = {};

    // ---- address spaces

    @Override
    public void initNewContext(int mm) {
        if (targets.length == 0) {
            allocateArrays();
        }
        alive.set(mm);
        // This hook is not told whether a fork has called it. The bit is corrected after the step.
        beingForked.set(mm);
        copied.clear(index(mm, 0), index(mm + 1, 0));
    }

    private void allocateArrays() {
        Geometry geometry = env().geometry();
        targets = new int[geometry.mms() * geometry.vas()];
        shmemOffsets = new int[targets.length];
        oldTargets = new int[targets.length];
        Arrays.fill(targets, NOTHING);
        Arrays.fill(oldTargets, NOTHING);
    }

    @Override
    public void destroyContext(int mm) {
        alive.clear(mm);
    }

    // ---- PTEs

    @Override
    public void setPte(int mm, int va, long newPte) {
        if (!isRewriteByUnfold(mm, va, newPte)) {
            boolean holdsSwapEntry = targets[index(mm, va)] <= FIRST_SLOT;
            requireThat(!holdsSwapEntry, "setPte over a swap entry without restoreOne");
            recordPte(mm, va, newPte);
        }
        super.setPte(mm, va, newPte);
    }

    /**
     * After {@link #zapPte}, an unfold sets each PTE of the block again, and then the kernel clears the PTE without a
     * further hook. So that {@link #setPte} must be ignored.
     */
    private boolean isRewriteByUnfold(int mm, int va, long newPte) {
        boolean hasContpte = env().geometry().cont() != 1;
        return hasContpte && oldTargets[index(mm, va)] == targetOf(newPte);
    }

    @Override
    public void copyPte(int mm, int child, int va, long pte) {
        requireTarget(mm, va, targetOf(pte));
        recordPte(child, va, pte);
        copied.set(index(child, va));
    }

    @Override
    public void movePte(int mm, int from, int to, long pte) {
        requireTarget(mm, from, targetOf(pte));
        recordPte(mm, from, PteCodec.NONE);
        recordPte(mm, to, pte);
    }

    @Override
    public void zapPte(int mm, int va, long oldPte) {
        requireTarget(mm, va, targetOf(oldPte));
        recordPte(mm, va, PteCodec.NONE);
    }

    @Override
    public boolean unmapOne(int mm, int va, long oldPte, int pfn, int slot) {
        requireMapped(mm, va, oldPte, pfn);
        retarget(index(mm, va), slotTarget(slot));
        return true;
    }

    @Override
    public boolean migrateOne(int mm, int va, long oldPte, int pfn) {
        requireMapped(mm, va, oldPte, pfn);
        // The PTE becomes a migration entry, which keeps its target but exposes no tags. If the kernel restores the
        // PTE, it must call remapOne or setPte, which set this bit again.
        exposesTags.clear(index(mm, va));
        return true;
    }

    @Override
    public void remapOne(int mm, int va, long oldPte, int pfn) {
        recordPte(mm, va, oldPte);
        requireTarget(mm, va, pfn);
    }

    @Override
    public void restoreOne(int mm, int va, long newPte, int slot, int pfn) {
        requireTarget(mm, va, slotTarget(slot));
        requireThat(PteCodec.pfn(newPte) == pfn, "restoreOne with the PTE of another page");
        // Only forget the swap entry. The kernel reports the new PTE with setPte.
        recordPte(mm, va, PteCodec.NONE);
    }

    /** Comes after {@link #setPte}, so it only checks. */
    @Override
    public void doSwapPage(int mm, int va, long newPte, int slot, int pfn) {
        requireMapped(mm, va, newPte, pfn);
    }

    // ---- frames and slots

    @Override
    public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
        allocated.set(pfn);
        super.prepNewPage(pfn, zero, zeroTags);
    }

    @Override
    public void freePagesPrepare(int pfn) {
        allocated.clear(pfn);
        super.freePagesPrepare(pfn);
    }

    @Override
    public void swapCacheDropped(int pfn, int slot) {
        onlyOnDevice.set(slot, slot + env().folioPages(pfn));
        readFromDevice.clear(slot, slot + env().folioPages(pfn));
    }

    @Override
    public void swapSlotRead(int slot) {
        readFromDevice.set(slot);
    }

    /** Comes after {@link #swapSlotRead}. */
    @Override
    public void swapCacheRead(int slot, int pfn) {
        requireThat(
                readFromDevice.get(slot) && allocated.get(pfn),
                "swapCacheRead without swapSlotRead, or into a free frame");
        onlyOnDevice.clear(slot);
    }

    @Override
    public void swapInvalidatePage(int slot) {
        onlyOnDevice.clear(slot);
        super.swapInvalidatePage(slot);
    }

    // ---- the comparison

    @Always
    boolean hooksReportEachFrameAndSlot(Machine spec) {
        for (Pfn pfn : spec.bounds().pfns()) {
            if (allocated.get(pfn.index()) != isInUse(spec, pfn)) {
                return false;
            }
        }
        return spec.bounds().slotIds().stream()
                .filter(slot -> spec.slot(slot).state() == SlotState.IN_USE)
                .allMatch(slot -> shadowSlotMatches(spec, slot));
    }

    private boolean shadowSlotMatches(Machine spec, SlotId slot) {
        boolean isOutsideSwapCache = spec.cachedAt(slot) == null;
        if (onlyOnDevice.get(slot.index()) != isOutsideSwapCache) {
            return false;
        }
        // A swap-in that bypasses the swap cache "claims" its slot. That swap-in must have called swapSlotRead.
        if (spec.claimed(slot)) {
            return readFromDevice.get(slot.index());
        }
        return true;
    }

    /** A soft-offlined frame is not free in the specification, but the hooks were told that it was freed. */
    private static boolean isInUse(Machine spec, Pfn pfn) {
        return !spec.free(pfn) && spec.folio(pfn).lock() != FolioLock.OFFLINE;
    }

    /**
     * This invariant also changes the design's state: it reads the events that have no hook, such as the end of a fork.
     */
    @Always
    boolean hooksReportEachPte(Machine spec) {
        boolean agrees = true;
        for (MmId id : spec.bounds().mmIds()) {
            Mm mm = spec.mms().get(id);
            agrees &= alive.get(id.index()) == (mm != null);
            for (Va va : spec.bounds().vaIds()) {
                Pte pte = mm == null ? null : mm.ptes().get(va);
                int pteIndex = index(id.index(), va.index());
                excusePinnedPageFromCopyPte(spec, pteIndex, pte);
                clearIfRemovedWithoutHook(spec, pteIndex, pte);

                agrees &= !hasForkMissedCopyPte(id, pteIndex, pte) && shadowPteMatches(pteIndex, pte);

                prepareForNextStep(spec, pteIndex, pte);
            }
            beingForked.set(id.index(), spec.beingForked(id));
        }
        return agrees;
    }

    /**
     * Fork copies a pinned page, and need not call {@link #copyPte} for that exclusive copy. This cannot wait until the
     * fork ends, since the copy may be swapped out by then.
     */
    private void excusePinnedPageFromCopyPte(Machine spec, int pteIndex, @Nullable Pte pte) {
        if (pte instanceof Pte.Present entry && spec.page(entry.page()).exclusive()) {
            copied.set(pteIndex);
        }
    }

    private boolean hasForkMissedCopyPte(MmId child, int pteIndex, @Nullable Pte pte) {
        return pte != null && beingForked.get(child.index()) && !copied.get(pteIndex);
    }

    /** No hook reports mapping the zero page, reclaiming an {@code MADV_FREE} page, or unmapping a shmem page. */
    private void clearIfRemovedWithoutHook(Machine spec, int pteIndex, @Nullable Pte pte) {
        if (pte instanceof Pte.Present || pte instanceof Pte.Migration || pte instanceof Pte.Swap) {
            return;
        }
        // The array starts out filled with 0, which is out of range on a machine without a shmem file.
        int offset = shmemOffsets[pteIndex];
        boolean isStillInFile = offset != NO_SHMEM_PAGE
                && offset < spec.bounds().offsets()
                && spec.file().entries().has(Offset.of(offset));
        if (pte instanceof Pte.Zero || lazyFree.get(pteIndex) || isStillInFile) {
            targets[pteIndex] = NOTHING;
        }
    }

    private boolean shadowPteMatches(int pteIndex, @Nullable Pte pte) {
        if (pte instanceof Pte.Present entry) {
            return targets[pteIndex] == entry.page().index() && exposesTags.get(pteIndex) == entry.exposesTags();
        }
        if (pte instanceof Pte.Migration entry) {
            return targets[pteIndex] == entry.page().index();
        }
        if (pte instanceof Pte.Swap entry) {
            return targets[pteIndex] == slotTarget(entry.slot().index());
        }
        return targets[pteIndex] == NOTHING;
    }

    private void prepareForNextStep(Machine spec, int pteIndex, @Nullable Pte pte) {
        oldTargets[pteIndex] = NOTHING;
        if (pte instanceof Pte.Present entry) {
            Offset offset = spec.file().offsetOf(entry.page());
            shmemOffsets[pteIndex] = offset == null ? NO_SHMEM_PAGE : offset.index();
            lazyFree.set(pteIndex, spec.folio(entry.page()).lazyFree());
        } else {
            shmemOffsets[pteIndex] = NO_SHMEM_PAGE;
            lazyFree.clear(pteIndex);
        }
    }

    // ---- reading and writing the shadow PTEs

    private void recordPte(int mm, int va, long pte) {
        retarget(index(mm, va), targetOf(pte));
        exposesTags.set(index(mm, va), PteCodec.exposesTags(pte));
    }

    private void retarget(int pteIndex, int target) {
        if (target != targets[pteIndex]) {
            oldTargets[pteIndex] = targets[pteIndex];
            targets[pteIndex] = target;
        }
    }

    /** Negative, so that it cannot be mistaken for a frame. */
    private static int slotTarget(int slot) {
        return FIRST_SLOT - slot;
    }

    private int targetOf(long pte) {
        if (PteCodec.isSwap(pte)) {
            return slotTarget(env().geometry().slot(PteCodec.swapType(pte), PteCodec.swapOffset(pte)));
        }
        if (PteCodec.isMigration(pte)) {
            return PteCodec.migrationPfn(pte);
        }
        return PteCodec.isPresent(pte) ? PteCodec.pfn(pte) : NOTHING;
    }

    private int index(int mm, int va) {
        return mm * env().geometry().vas() + va;
    }

    private void requireMapped(int mm, int va, long pte, int pfn) {
        requireTarget(mm, va, pfn);
        requireTarget(mm, va, targetOf(pte));
    }

    private void requireTarget(int mm, int va, int target) {
        requireThat(targets[index(mm, va)] == target, "a PTE that earlier hooks have not put at this address");
    }

    private static void requireThat(boolean holds, String problemOtherwise) {
        if (!holds) {
            throw new IllegalStateException("found " + problemOtherwise);
        }
    }
}
