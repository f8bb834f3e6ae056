package dev.pagetwin.checker.bench.fullsize;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagState;

/**
 * Runs the benchmark's calls on the reference implementation, through its bulk API. The benchmark calls that
 * implementation "packed", since it keeps its state in arrays of primitives.
 */
final class PackedSide implements Side {
    private final Kernel kernel;

    /**
     * @param frames page frames
     * @param vas pages of each of two address spaces
     * @param slots swap slots
     */
    PackedSide(int frames, int vas, int slots) {
        Geometry geometry = new Geometry(/* mms= */ 2, vas, frames, slots, BenchmarkProcess.GRANULES);
        kernel = new Kernel(geometry, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSlab());
    }

    private static void requireOk(long outcome) {
        if (outcome != ResultCode.OK) {
            throw new IllegalStateException("refused or failed: " + outcome);
        }
    }

    /** @throws IllegalStateException if the range is out of bounds or already mapped */
    @Override
    public void mmap(int mm, int va, int len, boolean mte) {
        requireOk(kernel.mmap.mmap(mm, Ids.vpn(va), len, Prot.RW, mte));
    }

    /** @throws IllegalStateException if the range is not writable and empty, or a frame is in use */
    @Override
    public void populate(int mm, int va, int len, int page, int value) {
        requireOk(kernel.bulk().populate(mm, Ids.vpn(va), len, Ids.pfn(page), value));
    }

    /** @throws IllegalStateException if a page of the range is not mapped writable and tagged */
    @Override
    public void tag(int mm, int va, int len) {
        requireOk(kernel.bulk().setTags(mm, Ids.vpn(va), len, BenchmarkProcess::tag));
    }

    /** @throws IllegalStateException if the child already exists */
    @Override
    public void fork(int mm, int child) {
        requireOk(kernel.bulk().fork(mm, child));
    }

    /** @throws IllegalStateException if the process does not exist, or is the last one */
    @Override
    public void exit(int mm) {
        requireOk(kernel.bulk().exit(mm));
    }

    /** @throws IllegalStateException if a page of the range has no VMA */
    @Override
    public void munmap(int mm, int va, int len) {
        requireOk(kernel.bulk().munmap(mm, Ids.vpn(va), len));
    }

    /** @throws IllegalStateException if a page of the range has no VMA */
    @Override
    public void mprotect(int mm, int va, int len, boolean mte) {
        requireOk(kernel.bulk().mprotect(mm, Ids.vpn(va), len, Prot.RO, mte));
    }

    /** @throws IllegalStateException if the range is not within one VMA */
    @Override
    public void mremap(int mm, int va, int len, int to) {
        requireOk(kernel.bulk().mremap(mm, Ids.vpn(va), len, len, Ids.vpn(to)));
    }

    /** @throws IllegalStateException if the bulk call fails; a page that cannot be reclaimed is only skipped */
    @Override
    public void swapOut(int mm, int va, int len, int slot) {
        requireOk(kernel.bulk().swapOut(mm, Ids.vpn(va), len, Ids.slot(slot)));
    }

    /** @throws IllegalStateException if the bulk call fails; a page that is not swapped out is only skipped */
    @Override
    public void swapIn(int mm, int va, int len, int page) {
        requireOk(kernel.bulk().swapIn(mm, Ids.vpn(va), len, Ids.pfn(page)));
    }

    /** @throws IllegalStateException if swap is off, or a page cannot be swapped in */
    @Override
    public void swapoff(int page) {
        requireOk(kernel.bulk().swapoff(/* device= */ 0, Ids.pfn(page)));
    }

    @Override
    public String describe(int mm, int place) {
        KernelView view = kernel.view();
        int va = Ids.vpn(place);
        if (!view.alive(mm)) {
            return "none";
        }
        if (view.pteSwap(mm, va)) {
            int slot = view.pteSlot(mm, va);
            byte[] tags = new byte[BenchmarkProcess.GRANULES];
            // This also fills the array with the tags that a swap-in would restore.
            boolean hasSavedTags = view.expectedTags(mm, va, slot, tags);
            return "swap" + (PteCodec.swapExclusive(view.pte(mm, va)) ? " exclusive" : "") + " users="
                    + view.users(slot) + " data=" + view.slotData(slot) + " tags="
                    + (hasSavedTags ? TagDigits.tags(tags) : "none");
        }
        if (PteCodec.isPresent(view.pte(mm, va))) {
            int pfn = PteCodec.pfn(view.pte(mm, va));
            byte[] tags = new byte[BenchmarkProcess.GRANULES];
            for (int granule = 0; granule < tags.length; granule++) {
                tags[granule] = (byte) view.tagMemory(pfn, granule);
            }
            return (PteCodec.prot(view.pte(mm, va)) == Prot.RW ? "rw" : "ro")
                    + (PteCodec.isTagged(view.pte(mm, va)) ? " tagged" : "")
                    + (view.pteDirty(mm, va) ? " dirty" : "") + " refs=" + view.refcount(pfn) + " maps="
                    + view.mapcount(pfn) + " data=" + view.data(pfn) + (view.anonExclusive(pfn) ? " exclusive" : "")
                    + " tags=" + (view.tagState(pfn) == TagState.TAGGED ? TagDigits.tags(tags) : "none");
        }
        return "none";
    }
}
