package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.Always;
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
import dev.pagetwin.spec.state.Va;
import java.util.Arrays;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A sample design that tests whether core mm calls every hook, and with the right arguments.
 *
 * <p>It handles tags as the reference does. In addition it keeps a <em>shadow copy</em> of the page tables, the
 * allocated frames and the swap slots, which it updates only from the arguments of its hooks. After each step, the two
 * {@code @Always} invariants compare that copy with the specification. So a missing hook call or a wrong argument is a
 * failure, even for a hook that arm64 does not need.
 */
public final class TrackingHooks extends MteSwapTags {
    /** In {@link #targets}: no PTE, or the zero page, which no hook announces. */
    private static final int NOTHING = -1;

    /** In {@link #targets}: slot 0. Further slots count down from here. */
    private static final int FIRST_SLOT = -2;

    /**
     * For each PTE, by {@link #index}, its <em>target</em>: the frame that it maps or migrates (0 and up), its swap
     * slot (encoded as {@code FIRST_SLOT - slot}), or {@link #NOTHING}.
     */
    private int[] targets = {};

    /** The PTEs through which user space can read tags. */
    private final BitSet exposesTags = new BitSet();

    /** The PTEs of a child that the running fork has accounted for. */
    private final BitSet copied = new BitSet();

    /** The PTEs that mapped an {@code MADV_FREE} page after the previous step. */
    private final BitSet lazyFree = new BitSet();

    /** For each PTE, the offset of the shmem page that it mapped after the previous step, or {@link #NOTHING}. */
    private int[] shmemOffsets = {};

    /**
     * For each PTE, the target that it has lost in this step, or {@link #NOTHING}. Unfolding a contpte block writes the
     * old PTE once more, and that write must not bring the target back.
     */
    private int[] leaving = {};

    /** The address spaces that exist. */
    private final BitSet alive = new BitSet();

    /** The address spaces that a fork is still filling. */
    private final BitSet beingForked = new BitSet();

    /** The frames that are in use. */
    private final BitSet allocated = new BitSet();

    /** The slots whose page has left the swap cache. */
    private final BitSet onlyOnDevice = new BitSet();

    /** The slots that were read since their page left the swap cache. */
    private final BitSet read = new BitSet();

    // ---- address spaces

    @Override
    public void initNewContext(int mm) {
        if (targets.length == 0) {
            Geometry geometry = env().geometry();
            targets = new int[geometry.mms() * geometry.vas()];
            shmemOffsets = new int[targets.length];
            leaving = new int[targets.length];
            Arrays.fill(targets, NOTHING);
            Arrays.fill(leaving, NOTHING);
        }
        alive.set(mm);
        beingForked.set(mm);
        copied.clear(index(mm, 0), index(mm + 1, 0));
    }

    @Override
    public void destroyContext(int mm) {
        alive.clear(mm);
    }

    // ---- PTEs

    @Override
    public void setPte(int mm, int va, long newPte) {
        boolean isRewriteByUnfold = env().geometry().cont() != 1 && leaving[index(mm, va)] == targetOf(newPte);
        if (!isRewriteByUnfold) {
            require(targets[index(mm, va)] > FIRST_SLOT, "setPte over a swap entry without restoreOne");
            recordPte(mm, va, newPte);
        }
        super.setPte(mm, va, newPte);
    }

    @Override
    public void copyPte(int mm, int child, int va, long pte) {
        requireKnown(mm, va, targetOf(pte));
        recordPte(child, va, pte);
        copied.set(index(child, va));
    }

    @Override
    public void movePte(int mm, int from, int to, long pte) {
        requireKnown(mm, from, targetOf(pte));
        recordPte(mm, from, PteCodec.NONE);
        recordPte(mm, to, pte);
    }

    @Override
    public void zapPte(int mm, int va, long oldPte) {
        requireKnown(mm, va, targetOf(oldPte));
        recordPte(mm, va, PteCodec.NONE);
    }

    @Override
    public boolean unmapOne(int mm, int va, long oldPte, int pfn, int slot) {
        requireMapped(mm, va, oldPte, pfn);
        retarget(index(mm, va), FIRST_SLOT - slot);
        return true;
    }

    @Override
    public boolean migrateOne(int mm, int va, long oldPte, int pfn) {
        requireMapped(mm, va, oldPte, pfn);
        // Mark the tags as hidden. If the PTE is restored, the kernel must call remapOne or setPte to correct this.
        exposesTags.clear(index(mm, va));
        return true;
    }

    @Override
    public void remapOne(int mm, int va, long oldPte, int pfn) {
        recordPte(mm, va, oldPte);
        requireKnown(mm, va, pfn);
    }

    @Override
    public void restoreOne(int mm, int va, long newPte, int slot, int pfn) {
        requireKnown(mm, va, FIRST_SLOT - slot);
        require(PteCodec.pfn(newPte) == pfn, "restoreOne with the PTE of another page");
        recordPte(mm, va, PteCodec.NONE);
    }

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
        read.clear(slot, slot + env().folioPages(pfn));
    }

    @Override
    public void swapSlotRead(int slot) {
        read.set(slot);
    }

    @Override
    public void swapCacheRead(int slot, int pfn) {
        require(read.get(slot) && allocated.get(pfn), "swapCacheRead without swapSlotRead, or into a free frame");
        onlyOnDevice.clear(slot);
    }

    @Override
    public void swapInvalidatePage(int slot) {
        onlyOnDevice.clear(slot);
        super.swapInvalidatePage(slot);
    }

    // ---- the comparison

    /** Whether the shadow copy has the specification's frames and slots. */
    @Always
    boolean hooksReportEachFrameAndSlot(Machine spec) {
        for (Pfn pfn : spec.bounds().pfns()) {
            if (allocated.get(pfn.index()) != isInUse(spec, pfn)) {
                return false;
            }
        }
        return spec.bounds().slotIds().stream()
                .filter(slot -> spec.slot(slot).state() == SlotState.IN_USE)
                .allMatch(slot -> {
                    boolean cacheAgrees = onlyOnDevice.get(slot.index()) == (spec.cachedAt(slot) == null);
                    // A swap-in that bypasses the swap cache claims (reserves) the slot. It must have reported its
                    // read.
                    return cacheAgrees && (read.get(slot.index()) || !spec.claimed(slot));
                });
    }

    /**
     * Whether the hooks should have reported a frame as allocated. A frame that soft offline has taken is not free in
     * the specification, but the hooks were told that it was freed.
     */
    private static boolean isInUse(Machine spec, Pfn pfn) {
        return !spec.free(pfn) && spec.folio(pfn).lock() != FolioLock.OFFLINE;
    }

    /**
     * Whether the shadow copy has the specification's address spaces and PTEs. This runs after each step, so it also
     * records what no hook reports: that the step or a fork has ended, and which PTEs reclaim may drop.
     */
    @Always
    boolean hooksReportEachPte(Machine spec) {
        boolean agrees = true;
        for (MmId id : spec.bounds().mmIds()) {
            Mm mm = spec.mms().get(id);
            agrees &= alive.get(id.index()) == (mm != null);
            for (Va va : spec.bounds().vaIds()) {
                Pte pte = mm == null ? null : mm.ptes().get(va);
                int at = index(id.index(), va.index());
                // The child's copy of a pinned page is a new mapping, and not a copied PTE. It may go to swap before
                // the fork ends.
                if (pte instanceof Pte.Present entry && spec.page(entry.page()).exclusive()) {
                    copied.set(at);
                }
                boolean needsCopyPte = pte != null && beingForked.get(id.index());
                agrees &= shadowPteMatches(spec, at, pte) && (copied.get(at) || !needsCopyPte);
                // Prepare for the next step.
                leaving[at] = NOTHING;
                Offset offset = pte instanceof Pte.Present entry ? spec.file().offsetOf(entry.page()) : null;
                shmemOffsets[at] = offset == null ? NOTHING : offset.index();
                lazyFree.set(
                        at,
                        pte instanceof Pte.Present entry
                                && spec.folio(entry.page()).lazyFree());
            }
            beingForked.set(id.index(), spec.beingForked(id));
        }
        return agrees;
    }

    /** Whether the shadow PTE at an {@link #index} matches the specification's {@code pte}. */
    private boolean shadowPteMatches(Machine spec, int at, @Nullable Pte pte) {
        if (pte instanceof Pte.Present entry) {
            return targets[at] == entry.page().index() && exposesTags.get(at) == entry.exposesTags();
        }
        if (pte instanceof Pte.Migration entry) {
            return targets[at] == entry.page().index();
        }
        if (pte instanceof Pte.Swap entry) {
            return targets[at] == FIRST_SLOT - entry.slot().index();
        }
        // The zero page replaces a page without a hook, and reclaim drops a clean page or a shmem page without a hook.
        boolean isStillInFile = shmemOffsets[at] != NOTHING
                && shmemOffsets[at] < spec.bounds().offsets()
                && spec.file().entries().has(Offset.of(shmemOffsets[at]));
        if (pte instanceof Pte.Zero || lazyFree.get(at) || isStillInFile) {
            targets[at] = NOTHING;
        }
        return targets[at] == NOTHING;
    }

    /** Records a PTE's new value in the shadow copy. */
    private void recordPte(int mm, int va, long pte) {
        retarget(index(mm, va), targetOf(pte));
        exposesTags.set(index(mm, va), PteCodec.exposesTags(pte));
    }

    private void retarget(int at, int target) {
        if (target != targets[at]) {
            leaving[at] = targets[at];
            targets[at] = target;
        }
    }

    private int targetOf(long pte) {
        if (PteCodec.isSwap(pte)) {
            return FIRST_SLOT - env().geometry().slot(PteCodec.swapType(pte), PteCodec.swapOffset(pte));
        }
        if (PteCodec.isMigration(pte)) {
            return PteCodec.migrationPfn(pte);
        }
        return PteCodec.isPresent(pte) ? PteCodec.pfn(pte) : NOTHING;
    }

    /** The position of a PTE in the arrays and bit sets. */
    private int index(int mm, int va) {
        return mm * env().geometry().vas() + va;
    }

    private void requireMapped(int mm, int va, long pte, int pfn) {
        requireKnown(mm, va, pfn);
        requireKnown(mm, va, targetOf(pte));
    }

    /** Throws unless the shadow copy has this target at the address. */
    private void requireKnown(int mm, int va, int target) {
        require(targets[index(mm, va)] == target, "a PTE that earlier hooks have not put at this address");
    }

    private static void require(boolean holds, String found) {
        if (!holds) {
            throw new IllegalStateException("found " + found);
        }
    }
}
