package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.spec.op.swap.Willneed.slotAt;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ends a run with steps that bring hidden bugs to light: many losses show only when a page is mapped again, and leaks
 * only when everything is freed. It finishes all calls, reads every page back, frees it, and puts data into unused tag
 * storage. If the user has restricted the run to some operations, it may stay incomplete. Long random tests also use
 * its parts in the middle of a run.
 */
public final class Cleanup {
    private static final int ONE_PAGE = 1;

    /** For a run that compares only results, the cleanup loads this many tags of each page. */
    private static final int GRANULES_LOADED = 4;

    private static final Predicate<Pfn> ALL_BLOCKS = _ -> true;
    private static final Predicate<Op> NEVER_STOP = _ -> false;

    private final LiveRun run;
    private final KernelGoals goals;

    public Cleanup(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.goals = goals;
    }

    /** A cleanup that makes no random choice, so that the same steps always get the same verdict. */
    public static Cleanup withoutRandomChoices(LiveRun run) {
        return new Cleanup(run, new KernelGoals(run.machine().bounds(), run::allows));
    }

    /**
     * Appends the whole cleanup to a run, without random choices.
     *
     * @throws IllegalStateException as {@link #appendReadBackAndTeardown} does
     */
    public static void appendTo(LiveRun run) {
        withoutRandomChoices(run).appendReadBackAndTeardown();
    }

    /**
     * Compares the whole states first. Stops early if the run fails or reaches its step limit.
     *
     * @throws IllegalStateException if the cleanup gets stuck. It chooses its steps from the specification's state, so
     *     that is a bug in pagetwin and not in the design
     */
    public void appendReadBackAndTeardown() {
        run.checkState();
        finishCallsOrThrow();
        List<Offset> unreadShmem = readMappedPages();
        readShmemAndFreeEverything(unreadShmem);
    }

    /**
     * Cleans up in the middle of a run. One process stays alive, which may be any if {@code survivor} is null.
     *
     * @throws IllegalStateException as {@link #appendReadBackAndTeardown} does
     */
    public void appendWithSurvivor(@Nullable MmId survivor) {
        finishCallsOrThrow();
        List<Offset> unreadShmem = readMappedPages();
        if (survivor != null) {
            exitAllExcept(survivor);
        }
        readShmemAndFreeEverything(unreadShmem);
    }

    private void finishCallsOrThrow() {
        finishCalls();
        boolean hasCallInProgress = run.machine().mms().any(mm -> mm.call() != null);
        requireDone(!hasCallInProgress, "finish its calls");
    }

    private void readShmemAndFreeEverything(List<Offset> unreadShmem) {
        tearDownUntil(Cleanup::freesShmemPage);
        readUnmappedShmemPages(unreadShmem);

        tearDown();
        endSwapoff();
        reuseTagStorage(ALL_BLOCKS);
        // A long run compares the states only now and then, but must not leave out the final state.
        run.checkStateIfSkipped();
        requireDone(leftOver(run.machine()).isEmpty(), "free everything");
    }

    private static boolean freesShmemPage(Op op) {
        return op instanceof Punch;
    }

    /** An undone task is a bug in pagetwin, unless the run has ended early or the user has forbidden an operation. */
    private void requireDone(boolean isDone, String task) {
        if (!isDone && !run.isOver() && !run.wasRestricted()) {
            throw new IllegalStateException("the cleanup of a run cannot " + task + " after step "
                    + run.ops().size() + ", in " + run.machine().bounds() + "; left: "
                    + String.join(", ", leftOver(run.machine()))
                    + ". A step is missing in KernelGoals or Teardown");
        }
    }

    public static List<String> leftOver(Machine m) {
        List<String> left = new ArrayList<>(Finishing.unfinished(m));
        left.addAll(Teardown.allocated(m));
        return left;
    }

    /** Whether the run goes on with an empty machine, as the next case of an exhaustive run needs. */
    public boolean isReadyForNextCase() {
        return !run.isOver() && leftOver(run.machine()).isEmpty();
    }

    // ---- whole calls

    /** Takes the first step if it is enabled, and finishes all calls. Returns whether that step succeeded. */
    public boolean tryWholeCall(Op first) {
        boolean began = run.takeIfEnabled(first);
        finishCalls();
        return began;
    }

    /** Finishes every call and unlocks every folio, but leaves a swapoff running. */
    public void finishCalls() {
        // takeStepsOf() stops at a step that returns an error, while other calls may still be unfinished.
        boolean finished = false;
        while (!finished && !run.isOver()) {
            finished = run.takeStepsOf(goals.finishAllWork());
        }
    }

    // ---- teardown

    private void exitAllExcept(MmId survivor) {
        for (MmId mm : run.machine().mms().keys()) {
            if (!mm.equals(survivor)) {
                tryWholeCall(new Exit(mm));
            }
        }
    }

    /** Only the last process remains, without VMAs. */
    public void tearDown() {
        tearDownUntil(NEVER_STOP);
    }

    private void tearDownUntil(Predicate<Op> stopsBefore) {
        Op op = Teardown.next(run.machine());
        while (op != null && !stopsBefore.test(op)) {
            // If the widened call cannot begin, fall back to the call as it was proposed.
            boolean began = tryWholeCall(widenMunmap(op));
            if (!began) {
                began = tryWholeCall(op);
            }
            if (!began) {
                return;
            }
            op = Teardown.next(run.machine());
        }
    }

    /** Unmapping page by page would take thousands of steps on a large machine. */
    private Op widenMunmap(Op op) {
        if (!(op instanceof Munmap munmap)) {
            return op;
        }
        Machine m = run.machine();
        int pages = 1;
        while (m.bounds().inRange(munmap.va(), pages + 1)
                && m.mm(munmap.mm()).vmas().has(munmap.va().plus(pages))) {
            pages++;
        }
        return new Munmap(munmap.mm(), munmap.va(), pages);
    }

    /** Completes or interrupts a swapoff, and enables every device again. */
    public void endSwapoff() {
        for (SwapDeviceId device : run.machine().bounds().deviceIds()) {
            // Each step is skipped unless it applies, so the swapoff is interrupted only if it could not finish.
            run.takeIfEnabled(new Swapoff.Finish(device));
            run.takeIfEnabled(new Swapoff.Interrupt(device));
            run.takeIfEnabled(new Swapon(device));
        }
    }

    // ---- reading pages back

    /**
     * A fault is usually enough, without a load, because the comparison of states covers all data and tags of an
     * accessible page. Returns the offsets of the shmem pages that no VMA has led to.
     */
    private List<Offset> readMappedPages() {
        List<Offset> unreadShmem =
                new ArrayList<>(run.machine().file().entries().keys());
        // The resident pages come first, since they may have to make room for the others.
        readMappings(/* inSwap= */ false).forEach(unreadShmem::remove);
        readMappings(/* inSwap= */ true).forEach(unreadShmem::remove);
        return unreadShmem;
    }

    /** Returns the offsets of the shmem pages read. */
    private List<Offset> readMappings(boolean inSwap) {
        List<Offset> readShmem = new ArrayList<>();
        for (MmId mm : run.machine().mms().keys()) {
            for (Va va : run.machine().mm(mm).vmas().keys()) {
                if (!run.isOver() && isInSwap(mm, va) == inSwap) {
                    Offset shmemOffset = run.machine().offset(mm, va);
                    boolean wasRead = readPage(mm, va);
                    if (wasRead && shmemOffset != null) {
                        readShmem.add(shmemOffset);
                    }
                }
            }
        }
        return readShmem;
    }

    /** Maps each page at address 0, and then punches it. The resident ones come first, and make room for the others. */
    private void readUnmappedShmemPages(List<Offset> offsets) {
        MmId mm = run.machine().mms().keys().get(0);
        Va va = Va.of(0);
        // False sorts before true, so the swapped-out pages come last.
        offsets.sort(Comparator.comparing(this::isShmemPageInSwap));
        for (Offset offset : offsets) {
            SharedFile file = run.machine().file();
            if (!file.entries().has(offset)) {
                // The page was freed meanwhile, to make room for another.
                continue;
            }
            boolean expectsTags = !lastStoredTagsAreZero(file, offset);
            if (tryWholeCall(new Shmem.Mmap(mm, va, ONE_PAGE, offset, Prot.RW, /* mte= */ expectsTags))) {
                // The new VMA has no PTE yet, and readPage() does not fault in a page that merely lacks a PTE.
                run.takeStepsOf(goals.access(mm, va, /* write= */ false));
                readPage(mm, va);
                tryWholeCall(new Munmap(mm, va, ONE_PAGE));
                tryWholeCall(new Punch(offset));
            }
        }
    }

    private boolean isShmemPageInSwap(Offset offset) {
        return run.machine().file().swapped(offset) != null;
    }

    private static boolean lastStoredTagsAreZero(SharedFile file, Offset offset) {
        return file.ghost().at(offset).tags().isZero();
    }

    /**
     * Returns whether the page is mapped in the end. Without a frame it stays in swap, where its tags are compared.
     *
     * @throws IllegalStateException if the page stays inaccessible although memory is not short
     */
    private boolean readPage(MmId mm, Va va) {
        if (run.isOver()) {
            return false;
        }
        readBack(mm, va);
        if (isInaccessible(mm, va) && Finishing.isOutOfMemory(run.machine())) {
            releasePinsMlocksAndPageCache();
            readBack(mm, va);
        }
        requireDone(!isInaccessible(mm, va) || isBlockedByMemoryShortage(mm, va), "read every page");
        if (run.twin().comparison() == Compare.RESULTS) {
            // The states are not compared, so only a load can show a wrong content.
            loadDataAndTags(mm, va);
        }
        return !run.isOver() && run.machine().mm(mm).mapped(va) != null;
    }

    public void readBack(MmId mm, Va va) {
        if (run.isOver() || !isInaccessible(mm, va)) {
            return;
        }
        Vma vma = run.machine().mm(mm).vmas().at(va);
        if (run.machine().swapoffRunning()) {
            // Let the swapoff bring the page back, as try_to_unuse() does.
            run.takeStepsOf(goals.unuse(mm, va));
        }
        if (!vma.prot().readable()) {
            tryWholeCall(new Mprotect(mm, va, ONE_PAGE, Prot.RO, vma.mte()));
        }
        if (!run.takeStepsOf(goals.access(mm, va, /* write= */ false))) {
            // The fault has probably lacked a free frame. Make room, and try again.
            discardResidentPages();
            run.takeStepsOf(goals.access(mm, va, /* write= */ false));
        }
        finishCalls();
    }

    /** Undoes what keeps {@link #discardResidentPages} from freeing a frame: pins, mlock, and the page cache. */
    private void releasePinsMlocksAndPageCache() {
        for (MmId mm : run.machine().mms().keys()) {
            run.machine().mm(mm).pins().keys().forEach(va -> tryWholeCall(new Unpin(mm, va)));
            run.machine().mm(mm).vmas().forEach((va, vma) -> {
                if (vma.locked()) {
                    tryWholeCall(new Munlock(mm, va, ONE_PAGE));
                }
            });
        }
        for (Offset offset : run.machine().file().entries().keys()) {
            if (run.machine().file().resident(offset) != null) {
                tryWholeCall(new Punch(offset));
            }
        }
    }

    private void loadDataAndTags(MmId mm, Va va) {
        run.takeIfEnabled(new Load(mm, va));
        int granules = Math.min(GRANULES_LOADED, run.machine().bounds().granules());
        for (int granule = 0; granule < granules; granule++) {
            run.takeIfEnabled(new Ldg(mm, va, granule));
        }
    }

    private boolean isInaccessible(MmId mm, Va va) {
        Machine m = run.machine();
        boolean isPresentButInaccessible = m.mm(mm).ptes().get(va) instanceof Pte.Present entry
                && (entry.waits() || !entry.prot().readable());
        return isPresentButInaccessible || isInSwap(mm, va);
    }

    private boolean isInSwap(MmId mm, Va va) {
        return slotAt(run.machine(), mm, va) != null;
    }

    /** A shortage can happen if frames were taken offline, or if the tag storage holds data that cannot be moved. */
    private boolean isBlockedByMemoryShortage(MmId mm, Va va) {
        if (Finishing.isOutOfMemory(run.machine())) {
            return true;
        }
        return KernelGoals.waitsForTagStorage(run.machine().mm(mm).ptes().get(va));
    }

    // ---- freeing pages whose content is no longer needed, but not their VMAs

    /** Frees the pages and swap entries of an anonymous range, or only the first page of a shmem range. */
    public void discard(MmId mm, Va va, int pages) {
        Offset shmemOffset = run.machine().offset(mm, va);
        if (shmemOffset == null) {
            tryWholeCall(new Madvise(mm, va, pages, Advice.DONTNEED));
        } else {
            // MADV_DONTNEED would leave the page in the file. Punching a hole frees it, but covers a single page.
            tryWholeCall(new Punch(shmemOffset));
        }
    }

    /** Swap can hold more pages than memory, so the pages already read must make room for those still in swap. */
    public void discardResidentPages() {
        finishCalls();
        for (MmId mm : run.machine().mms().keys()) {
            for (Va va : run.machine().bounds().vaIds()) {
                if (!run.isOver() && run.machine().mm(mm).present(va) != null) {
                    discard(mm, va, ONE_PAGE);
                }
            }
        }
        for (Pfn page : run.machine().folios().keys()) {
            boolean isInSwapCache =
                    !run.machine().free(page) && run.machine().folio(page).cached();
            if (isInSwapCache) {
                removeFromSwapCache(page);
            }
        }
    }

    private void removeFromSwapCache(Pfn page) {
        if (!run.takeIfEnabled(new FreeSwap(page))) {
            run.takeStepsOf(goals.swapOut(page));
            finishCalls();
        }
    }

    // ---- data in tag storage

    /**
     * Stores data in the blocks of tag storage whose first frame is selected, and frees it again. A kernel may keep an
     * idle block reserved, but must release it for data.
     */
    public void reuseTagStorage(Predicate<Pfn> blocks) {
        if (!run.machine().managed()) {
            return;
        }
        MmId mm = run.machine().mms().keys().get(0);
        List<Va> addressesWithoutVma = listAddressesWithoutVma(mm);
        List<Va> temporaryVmas = new ArrayList<>();
        for (StorageBlock block : listBlocks()) {
            if (!blocks.test(block.firstFrame())) {
                continue;
            }
            List<Pfn> frames = chooseFrames(block, /* maxFrames= */ addressesWithoutVma.size());
            // Each frame needs an address. The VMAs are kept for the next block.
            while (temporaryVmas.size() < frames.size()) {
                Va va = addressesWithoutVma.get(temporaryVmas.size());
                temporaryVmas.add(va);
                tryWholeCall(new Mmap(mm, va, ONE_PAGE, Prot.RW, /* mte= */ false));
            }
            storeData(mm, temporaryVmas, frames);
        }
        temporaryVmas.forEach(va -> tryWholeCall(new Munmap(mm, va, ONE_PAGE)));
    }

    private List<Va> listAddressesWithoutVma(MmId mm) {
        return run.machine().bounds().vaIds().stream()
                .filter(address -> !run.machine().mm(mm).vmas().has(address))
                .toList();
    }

    private List<Pfn> chooseFrames(StorageBlock block, int maxFrames) {
        List<Integer> indicesInBlock = goals.frameIndexesToFillWithData(block.frameCount());
        return indicesInBlock.stream()
                .limit(maxFrames)
                .map(block.firstFrame()::plus)
                .toList();
    }

    private record StorageBlock(Pfn firstFrame, int frameCount) {}

    private List<StorageBlock> listBlocks() {
        List<StorageBlock> blocks = new ArrayList<>();
        for (Region region : run.machine().bounds().regions()) {
            for (int offset = 0; offset < region.tagPages(); offset += region.blockPages()) {
                blocks.add(new StorageBlock(Pfn.of(region.tagStart() + offset), region.blockPages()));
            }
        }
        return blocks;
    }

    /**
     * Leaves dirty cache lines in the block, which the kernel must clean before it holds tags again. Each store comes
     * just before its frame is freed, because the kernel may clean the cache when it allocates or frees another.
     */
    private void storeData(MmId mm, List<Va> addresses, List<Pfn> frames) {
        List<Va> populated = new ArrayList<>();
        for (int i = 0; i < frames.size(); i++) {
            boolean wasAccepted = tryWholeCall(new Fault(mm, addresses.get(i), /* write= */ true, frames.get(i)));
            if (wasAccepted) {
                populated.add(addresses.get(i));
            }
        }
        for (Va va : populated) {
            run.takeIfEnabled(new Store(mm, va, /* data= */ 0));
            discard(mm, va, ONE_PAGE);
        }
    }
}
