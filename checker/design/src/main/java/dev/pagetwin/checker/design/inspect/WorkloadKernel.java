package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.WorkloadVariant.ReleasePath;
import dev.pagetwin.checker.design.inspect.WorkloadVariant.TagPattern;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagSpan;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * Drives the model's kernel for a {@link SwapWorkload}, which swaps many pages out to see where a design keeps their
 * tags. The workload runs in rounds. A round swaps its pages out, takes each along a <em>release path</em>, such as a
 * page fault or a migration, and unmaps it. A {@link WorkloadVariant} chooses that path and the other settings.
 *
 * <p>Each method here takes a page through a whole kernel path by calling the path's steps in order. A step is one
 * atomic part of a path, such as {@code kernel.reclaim.unmap}. If a step is not possible, the kernel rejects it and
 * changes nothing, so most results are ignored here.
 */
final class WorkloadKernel {
    /** The process that owns all pages. */
    private static final int MM = 0;

    /** The process that a fork creates. */
    private static final int CHILD = 1;

    /** The page frame that every page uses in turn. */
    private static final int FRAME = 0;

    /** The page frame to which a page migrates. */
    private static final int SPARE_FRAME = 1;

    private static final int SWAP_DEVICE = 0;

    /** A tag has four bits. */
    private static final int TAG_VALUES = 16;

    private final WorkloadVariant variant;
    private final Kernel kernel;
    /** The source of the pages' tags. */
    private SplittableRandom random;

    /**
     * Boots a kernel with the design.
     *
     * @param pages the size of the largest round. The machine has slots for two such rounds, and addresses for three
     * @param seed the seed of the pages' tags
     */
    WorkloadKernel(ArchHooks design, WorkloadVariant variant, int pages, long seed) {
        this.variant = variant;
        this.random = new SplittableRandom(seed);
        // The size of the machine. The stride is the distance between two pages in use.
        Geometry geometry = new Geometry(
                /* mms= */ 2, // processes
                /* vas= */ 3 * pages * variant.stride() + 1, // the last address is the target of mremap
                /* frames= */ 2,
                /* slots= */ 2 * pages * variant.stride(),
                variant.granules(),
                /* offsets= */ variant.shmem() ? 3 * pages : 0, // the pages of the shmem file
                /* order= */ 0, // no large folios
                /* devices= */ 1,
                /* cont= */ 1, // no contiguous-PTE blocks
                /* regions= */ List.of());
        HangDetector.resetBudget(geometry);
        // Without a slot cache, a slot is freed at once. A synchronous device lets faults bypass the swap cache.
        this.kernel = new Kernel(
                geometry,
                new Tuning(/* slotCache= */ false, /* syncDevice= */ true),
                design,
                HookWiring.paths(design, /* services= */ _ -> {}));
    }

    /** Restarts the random tags, so that the same seed gives the next pages the same tags again. */
    void reseed(long seed) {
        random = new SplittableRandom(seed);
    }

    /**
     * Whether the design has ever asked the kernel for a tag buffer, which is memory for the saved tags of one page.
     */
    boolean hasAllocatedTagBuffer() {
        return kernel.tagAccess().buffers().hasAllocated();
    }

    /** Gives the design's code a new budget of work. Code that exceeds the budget counts as hung. */
    void restartHangDetector() {
        HangDetector.resetBudget(kernel.geometry());
    }

    /**
     * Maps a page, tags it and swaps it out. Returns whether it has reached swap. If the design refuses to save the
     * tags, the kernel rejects the later steps, and the page is unmapped again.
     */
    boolean swapOut(int va, int slot) {
        restartHangDetector();
        if (variant.shmem()) {
            // Map the file at the offset that equals the address, add a page to the file, and fault that page in.
            kernel.shmem.mmap(MM, va, /* len= */ 1, /* offset= */ va, Prot.RW, /* mte= */ true);
            kernel.shmem.add(/* offset= */ va, FRAME);
            kernel.shmem.fault(MM, va, /* write= */ true);
            storeTags(va);
            // Move the page from the file to the swap cache. FailNth.NEVER means that no allocation is made to fail.
            kernel.pageout.isolate(FRAME);
            kernel.pageout.unmap(MM, va);
            kernel.pageout.writepage(FRAME, slot, FailNth.NEVER);
        } else {
            kernel.mmap.mmap(MM, va, /* len= */ 1, Prot.RW, /* mte= */ true);
            kernel.fault.fault(MM, va, /* write= */ true, FRAME);
            storeTags(va);
            // Give the page a slot, and replace its PTE with a swap entry. dupFails would make swap_duplicate() fail.
            kernel.reclaim.addToSwap(FRAME, slot);
            kernel.reclaim.unmap(MM, va, /* dupFails= */ false, FailNth.NEVER);
        }
        kernel.reclaim.writeback(FRAME, FailNth.NEVER);
        if (variant.path() == ReleasePath.FAULT && !variant.shmem()) {
            // Also cover a fault that finds the page still in the swap cache, and then reclaim the page again.
            kernel.reclaim.putback(FRAME);
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.map(MM);
            kernel.reclaim.isolate(FRAME);
            kernel.reclaim.unmap(MM, va, /* dupFails= */ false, FailNth.NEVER);
        }
        // Dropping the page frees its frame. The kernel refuses that if the page was not written to swap.
        boolean reachedSwap = kernel.reclaim.drop(FRAME, /* busy= */ false) == ResultCode.OK;
        if (reachedSwap) {
            return true;
        }
        kernel.reclaim.putback(FRAME);
        unmap(va);
        return false;
    }

    /**
     * Gives a mapped page the variant's pattern of tags. Unless the pattern is {@code ZERO}, the whole page first gets
     * one random tag. Then half of the page, or every granule, is overwritten if the pattern asks for it.
     */
    private void storeTags(int va) {
        if (variant.tags() != TagPattern.ZERO) {
            kernel.tagRange.tagRange(MM, va, TagSpan.ALL, random.nextInt(TAG_VALUES));
        }
        if (variant.tags() == TagPattern.TWO_RUNS) {
            kernel.tagRange.tagRange(MM, va, TagSpan.HALF, random.nextInt(TAG_VALUES));
        }
        if (variant.tags() == TagPattern.RANDOM) {
            byte[] packed = new byte[kernel.geometry().tagBytes()];
            random.nextBytes(packed);
            kernel.tagAccess().writeTags(FRAME, packed);
        }
    }

    /** Starts the release paths that concern all pages at once, which are fork and swapoff. */
    void beginRelease() {
        if (variant.path() == ReleasePath.FORK) {
            forkAndExit();
        } else if (variant.path() == ReleasePath.SWAPOFF) {
            kernel.swapoff.swapoff(SWAP_DEVICE);
        }
    }

    /** Forks a child, which copies all swap entries, and lets the child exit, which zaps its copies. */
    private void forkAndExit() {
        kernel.fork.fork(MM, CHILD);
        repeatUntilDone(() -> kernel.fork.copyPte(MM, /* dupFails= */ false));
        kernel.exit.exit(CHILD);
        repeatUntilDone(() -> kernel.zap.zap(CHILD));
    }

    /** Repeats a step of a system call until the kernel rejects the step, which means that the call is over. */
    private void repeatUntilDone(LongSupplier step) {
        do {
            restartHangDetector();
        } while (step.getAsLong() == ResultCode.OK);
    }

    /** Takes one page along the release path, and returns its address afterwards. Only mremap changes the address. */
    int followReleasePath(int va, int slot) {
        switch (variant.path()) {
            case FAULT, FAULT_BYPASSING_SWAP_CACHE -> swapIn(va);
            case READAHEAD -> kernel.readahead.readahead(slot, FRAME);
            case READAHEAD_AND_DROP -> {
                kernel.readahead.readahead(slot, FRAME);
                kernel.reclaim.isolate(FRAME);
                kernel.reclaim.drop(FRAME, /* busy= */ false);
            }
            case SWAPOFF -> {
                kernel.readahead.readahead(slot, FRAME);
                kernel.unuse.unuse(MM, va);
                kernel.freeSwap.freeSwap(FRAME);
            }
            case MIGRATION -> {
                swapIn(va);
                migrate(va);
            }
            case MREMAP -> {
                int spareVa = kernel.geometry().vas() - 1;
                kernel.mremap.mremap(MM, va, /* len= */ 1, /* size= */ 1, spareVa);
                kernel.mremap.movePte(MM, /* tableFails= */ false);
                return spareVa;
            }
            case ZAP, FORK -> {}
        }
        return va;
    }

    /** Takes the steps of a page fault that reads the page from swap into {@link #FRAME} and maps it. */
    private void swapIn(int va) {
        if (variant.shmem()) {
            kernel.shmem.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ false);
            kernel.shmem.swapIn(MM);
        } else {
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ variant.path() == ReleasePath.FAULT_BYPASSING_SWAP_CACHE);
            kernel.swapIn.map(MM);
            // Remove the page from the swap cache, which frees its slot.
            kernel.freeSwap.freeSwap(FRAME);
        }
    }

    /** Takes all steps that move the page from {@link #FRAME} to {@link #SPARE_FRAME}. */
    private void migrate(int va) {
        kernel.migrate.isolate(FRAME);
        kernel.migrate.unmap(MM, va);
        kernel.migrate.copy(FRAME, SPARE_FRAME);
        kernel.migrate.move(FRAME, /* busy= */ false);
        kernel.migrate.remap(MM, va);
        kernel.migrate.finish(FRAME);
        kernel.migrate.finish(SPARE_FRAME);
    }

    /** Unmaps a page, and frees its frame and its slot. Returns the result code of the last step. */
    long unmap(int va) {
        kernel.munmap.munmap(MM, va, /* len= */ 1);
        kernel.zap.zap(MM);
        if (variant.shmem()) {
            // A shmem page outlives its mapping, so also punch it out of the file.
            kernel.punch.punch(va);
        }
        return kernel.freeSwap.freeSwap(FRAME);
    }

    /** Ends a round after all pages are unmapped, and checks that no page is left in swap or in migration. */
    void finishRelease() {
        if (variant.path() == ReleasePath.SWAPOFF) {
            // Complete the swapoff, and enable the device again for the next round.
            kernel.swapoff.finish(SWAP_DEVICE);
            kernel.swapon.swapon(SWAP_DEVICE);
        }
        if (kernel.tagAccess().buffers().mayNeedSavedTags()) {
            throw new IllegalStateException("a slot is still in use");
        }
    }
}
