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
 * Runs the benchmark's calls on pagetwin's optimised implementation. The benchmark calls that implementation "packed",
 * since it keeps its state in arrays of primitives. Most methods use {@code kernel.bulk()}, which handles a whole range
 * of pages in one fast loop.
 *
 * <p>{@code mm} is a process, {@code va} a virtual page, and {@code len} a number of pages. {@code firstPfn} and
 * {@code firstSlot} are the first of the consecutive free page frames or swap slots that a call is to use. The methods
 * of {@link Ids} return their argument unchanged, and only tell the type checker its unit.
 */
final class PackedMemoryManager implements MemoryManager {
    private final Kernel kernel;

    /**
     * Boots a kernel for two processes, with arm64's memory tags (MTE).
     *
     * @param frames the number of page frames
     * @param vas the number of virtual pages in each process
     * @param slots the number of swap slots
     */
    PackedMemoryManager(int frames, int vas, int slots) {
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
    public void populate(int mm, int va, int len, int firstPfn, int value) {
        requireOk(kernel.bulk().populate(mm, Ids.vpn(va), len, Ids.pfn(firstPfn), value));
    }

    /** @throws IllegalStateException if a page of the range is not mapped writable and tagged */
    @Override
    public void setTagPattern(int mm, int va, int len) {
        requireOk(kernel.bulk().setTags(mm, Ids.vpn(va), len, BenchmarkProcess::patternTagAt));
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
        requireOk(kernel.bulk().mremap(mm, Ids.vpn(va), len, /* size= */ len, Ids.vpn(to)));
    }

    /** @throws IllegalStateException if the bulk call fails; a page that cannot be reclaimed is only skipped */
    @Override
    public void swapOut(int mm, int va, int len, int firstSlot) {
        requireOk(kernel.bulk().swapOut(mm, Ids.vpn(va), len, Ids.slot(firstSlot)));
    }

    /** @throws IllegalStateException if the bulk call fails; a page that is not swapped out is only skipped */
    @Override
    public void swapIn(int mm, int va, int len, int firstPfn) {
        requireOk(kernel.bulk().swapIn(mm, Ids.vpn(va), len, Ids.pfn(firstPfn)));
    }

    /** @throws IllegalStateException if swap is off, or a page cannot be swapped in */
    @Override
    public void swapoff(int firstPfn) {
        requireOk(kernel.bulk().swapoff(/* device= */ 0, Ids.pfn(firstPfn)));
    }

    /** Describes the PTE at an address, and its page or swap slot. The benchmark compares the text between managers. */
    @Override
    public String describe(int mm, int va) {
        KernelView view = kernel.view();
        int vpn = Ids.vpn(va);
        if (!view.alive(mm)) {
            return MappingText.NOTHING_MAPPED;
        }
        if (view.pteSwap(mm, vpn)) {
            return describeSwapEntry(view, mm, va);
        }
        if (PteCodec.isPresent(view.pte(mm, vpn))) {
            return describePresentPte(view, mm, va);
        }
        return MappingText.NOTHING_MAPPED;
    }

    private static String describeSwapEntry(KernelView view, int mm, int va) {
        int vpn = Ids.vpn(va);
        int slot = view.pteSlot(mm, vpn);
        byte[] tags = new byte[BenchmarkProcess.GRANULES];
        // expectedTags fills the array with the tags that a swap-in would restore, and returns whether any are saved.
        boolean hasSavedTags = view.expectedTags(mm, vpn, slot, tags);
        boolean isExclusive = PteCodec.swapExclusive(view.pte(mm, vpn));
        int swapCount = view.swapCount(slot);
        return MappingText.swapEntry(isExclusive, swapCount, view.slotData(slot), hasSavedTags ? tags : null);
    }

    private static String describePresentPte(KernelView view, int mm, int va) {
        int vpn = Ids.vpn(va);
        long pte = view.pte(mm, vpn);
        int pfn = PteCodec.pfn(pte);
        byte[] tagMemory = new byte[BenchmarkProcess.GRANULES];
        for (int granule = 0; granule < tagMemory.length; granule++) {
            tagMemory[granule] = (byte) view.tagMemory(pfn, granule);
        }
        byte[] tags = view.tagState(pfn) == TagState.TAGGED ? tagMemory : null;
        boolean isWritable = PteCodec.prot(pte) == Prot.RW;
        return MappingText.presentPte(isWritable, PteCodec.isTagged(pte), view.pteDirty(mm, vpn))
                + MappingText.page(
                        view.refcount(pfn), view.mapcount(pfn), view.data(pfn), view.anonExclusive(pfn), tags);
    }
}
