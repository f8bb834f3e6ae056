package dev.pagetwin.checker.model.twin.cleanup;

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
 * Ends a run of the model with steps that bring hidden bugs to light. The <i>design</i>, the scheme for managing memory
 * tags that is under test, may keep tags anywhere while a page is swapped out or migrating. So many losses show only
 * when the page is mapped again, and leaks show only when everything is freed. The cleanup has five parts:
 *
 * <ol>
 *   <li>Finish all calls in progress.
 *   <li>Read back every mapped page, from swap if necessary.
 *   <li>Unmap everything, and read back the shmem pages that no process had mapped.
 *   <li>Free the rest, and end a running swapoff.
 *   <li>With <i>dynamic tag storage</i>, where a block of frames holds either tags or data, store data in each block,
 *       to check that the design releases a block that no longer holds tags.
 * </ol>
 *
 * <p>A {@link LiveRun} takes each <i>step</i> on both the specification and the implementation, and compares them. The
 * steps of the cleanup are checked like any other. A <i>call</i> is a system call or page fault, which may take several
 * steps. A step is <i>enabled</i> if the specification accepts it in the current state, {@code run.machine()}.
 *
 * <p>The cleanup may use operations that the test's configuration does not generate. But it obeys the user's
 * <i>restriction</i>, an explicit list of allowed operations, and may then stay incomplete. A stress run, which is a
 * long random test, also calls single parts of the cleanup as it goes.
 */
public final class Cleanup {
    /**
     * A page has one tag for each granule. If a run compares only the results of steps, and not the states, the cleanup
     * loads the tags of this many granules of each page.
     */
    private static final int GRANULES_LOADED = 4;

    /** The length of a range that is a single page. */
    private static final int ONE_PAGE = 1;

    private final LiveRun run;

    /**
     * Makes goals, such as "fault this page in". {@code run.reach(goal)} takes the steps of a goal, and returns false
     * if one of them does not succeed.
     */
    private final KernelGoals goals;

    public Cleanup(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.goals = goals;
    }

    /**
     * Appends the cleanup to a run whose steps were fixed in advance, for example in a file. This cleanup makes no
     * random choice, so the same steps always get the same verdict.
     *
     * @throws IllegalStateException as {@link #append} does
     */
    public static void end(LiveRun run) {
        of(run).append();
    }

    /** The cleanup that makes no random choice. */
    public static Cleanup of(LiveRun run) {
        return new Cleanup(run, new KernelGoals(run.machine().bounds(), run::allows));
    }

    /** Names the calls, pages and slots that a cleanup would still have to finish or free. */
    public static List<String> leftOver(Machine m) {
        List<String> left = new ArrayList<>(Finishing.unfinished(m));
        left.addAll(Teardown.allocated(m));
        return left;
    }

    /**
     * Compares the whole states, and then takes the steps of the cleanup, as far as the run's step limit and the user's
     * restriction of operations permit.
     *
     * @throws IllegalStateException if the cleanup gets stuck. Its steps follow the specification, so that is a bug of
     *     pagetwin and not of the design
     */
    public void append() {
        run.checkState();
        appendKeeping(/* survivor= */ null);
    }

    /**
     * Like {@link #append}, but without the first comparison. For a run that goes on afterwards.
     *
     * @param survivor the process that is to stay alive, or null if any process may be the last to remain
     * @throws IllegalStateException as {@link #append} does
     */
    public void appendKeeping(@Nullable MmId survivor) {
        finishCalls();
        boolean hasCallInProgress = run.machine().mms().any(mm -> mm.call() != null);
        require(!hasCallInProgress, "finish its calls");
        // The machine has one shmem file. At first, all its pages are unread.
        List<Offset> unreadShmem =
                new ArrayList<>(run.machine().file().entries().keys());
        // The resident pages come first, since they may have to make room for the others.
        readMappings(/* inSwap= */ false, unreadShmem);
        readMappings(/* inSwap= */ true, unreadShmem);
        for (MmId mm : run.machine().mms().keys()) {
            if (survivor != null && !mm.equals(survivor)) {
                call(new Exit(mm));
            }
        }
        // Unmap everything. Stop before the first Punch, which frees a page of the shmem file, because some of those
        // pages are still to be read.
        tearDownUntil(op -> op instanceof Punch);
        readShmemBack(unreadShmem);
        tearDown();
        endSwapoff();
        reuseTagStorage(block -> true);
        run.checkStateIfSkipped();
        require(leftOver(run.machine()).isEmpty(), "free everything");
    }

    /** Throws if a task was not done, unless the end of the run or the user's restriction explains that. */
    private void require(boolean done, String task) {
        if (!done && !run.isOver() && !run.wasRestricted()) {
            throw new IllegalStateException("the cleanup of a run cannot " + task + " after step "
                    + run.ops().size() + ", in " + run.machine().bounds() + "; left: "
                    + String.join(", ", leftOver(run.machine())) + ". A step is missing in KernelGoals or Teardown");
        }
    }

    /**
     * Finishes every call and unlocks every folio, and carries on after a step that returns an error. A running
     * swapoff is left running.
     */
    public void finishCalls() {
        boolean finished = false;
        while (!finished && !run.isOver()) {
            finished = run.reach(goals.finish());
        }
    }

    /**
     * Reads either the swapped-out or the other pages of all VMAs.
     *
     * @param unreadShmem the offsets of the shmem pages that are still to be read. This method removes the offset of
     *     each page that it reads
     */
    private void readMappings(boolean inSwap, List<Offset> unreadShmem) {
        for (MmId mm : run.machine().mms().keys()) {
            for (Va va : run.machine().mm(mm).vmas().keys()) {
                if (!run.isOver() && isInSwap(mm, va) == inSwap) {
                    // The offset in the shmem file; null for an anonymous page.
                    Offset offset = run.machine().offset(mm, va);
                    if (readAndVerify(mm, va) && offset != null) {
                        unreadShmem.remove(offset);
                    }
                }
            }
        }
    }

    /**
     * Calls {@link #readBack}, and tries again with more free memory if that fails. Throws if the page stays
     * inaccessible although memory is not short. Returns whether the page is mapped in the end. A page for which no
     * frame can be freed stays in swap, where the comparison of states checks its tags.
     */
    private boolean readAndVerify(MmId mm, Va va) {
        if (run.isOver()) {
            return false;
        }
        readBack(mm, va);
        if (isInaccessible(mm, va) && Finishing.isOutOfMemory(run.machine())) {
            releaseHeldPages();
            readBack(mm, va);
        }
        require(!isInaccessible(mm, va) || lacksMemory(mm, va), "read every page");
        if (run.twin().comparison() == Compare.RESULTS) {
            // The states are not compared, so only a load can show a wrong content.
            loadDataAndTags(mm, va);
        }
        return !run.isOver() && run.machine().mm(mm).mapped(va) != null;
    }

    /** Undoes what keeps {@link #discardResidentPages} from freeing a frame: pins, mlock, and the page cache. */
    private void releaseHeldPages() {
        for (MmId mm : run.machine().mms().keys()) {
            run.machine().mm(mm).pins().keys().forEach(va -> call(new Unpin(mm, va)));
            run.machine().mm(mm).vmas().forEach((va, vma) -> {
                if (vma.locked()) {
                    call(new Munlock(mm, va, ONE_PAGE));
                }
            });
        }
        for (Offset offset : run.machine().file().entries().keys()) {
            if (run.machine().file().resident(offset) != null) {
                call(new Punch(offset));
            }
        }
    }

    /**
     * Whether a shortage explains why a page is inaccessible: no frame is free, or the PTE waits until storage for the
     * page's tags is reserved. Frames that were taken offline, and data that cannot leave tag storage, can cause that.
     */
    private boolean lacksMemory(MmId mm, Va va) {
        if (Finishing.isOutOfMemory(run.machine())) {
            return true;
        }
        return run.machine().mm(mm).ptes().get(va) instanceof Pte.Present entry && entry.waits();
    }

    /**
     * Reads the shmem pages that no process has mapped: maps each at address 0, reads it, and frees it. The resident
     * ones come first, and make room for the others.
     */
    private void readShmemBack(List<Offset> offsets) {
        MmId mm = run.machine().mms().keys().get(0);
        Va va = Va.of(0);
        Predicate<Offset> isSwappedOut = offset -> run.machine().file().swapped(offset) != null;
        // False sorts before true, so the swapped-out pages come last.
        offsets.sort(Comparator.comparing(isSwappedOut::test));
        for (Offset offset : offsets) {
            SharedFile file = run.machine().file();
            if (!file.entries().has(offset)) {
                // The page was freed meanwhile, to make room for another.
                continue;
            }
            // The ghost state is the specification's record of what user space has last stored.
            boolean expectsTags = !file.ghost().at(offset).tags().isZero();
            if (call(new Shmem.Mmap(mm, va, ONE_PAGE, offset, Prot.RW, /* mte= */ expectsTags))) {
                run.reach(goals.access(mm, va, /* write= */ false));
                readAndVerify(mm, va);
                call(new Munmap(mm, va, ONE_PAGE));
                call(new Punch(offset));
            }
        }
    }

    /** Loads a page's data and its first tags, so that they appear as results of steps. */
    private void loadDataAndTags(MmId mm, Va va) {
        run.takeIfEnabled(new Load(mm, va));
        int granules = Math.min(GRANULES_LOADED, run.machine().bounds().granules());
        for (int granule = 0; granule < granules; granule++) {
            // LDG is the instruction that loads a tag.
            run.takeIfEnabled(new Ldg(mm, va, granule));
        }
    }

    /**
     * Makes the page at an address accessible, and frees other pages if memory is short. No load is needed where states
     * are compared, because the comparison covers all data and tags of an accessible page.
     */
    public void readBack(MmId mm, Va va) {
        if (run.isOver() || !isInaccessible(mm, va)) {
            return;
        }
        Vma vma = run.machine().mm(mm).vmas().at(va);
        if (run.machine().swapoffRunning()) {
            // Let the swapoff bring the page back, as try_to_unuse() does.
            run.reach(goals.unuse(mm, va));
        }
        if (!vma.prot().readable()) {
            call(new Mprotect(mm, va, ONE_PAGE, Prot.RO, vma.mte()));
        }
        if (!run.reach(goals.access(mm, va, /* write= */ false))) {
            // The fault has not succeeded, probably for lack of a free frame. Make room, and try again.
            discardResidentPages();
            run.reach(goals.access(mm, va, /* write= */ false));
        }
        finishCalls();
    }

    /** Whether the page at an address is in swap, waits for tag storage, or has {@code PROT_NONE}. */
    private boolean isInaccessible(MmId mm, Va va) {
        Machine m = run.machine();
        boolean isPresentButInaccessible = m.mm(mm).ptes().get(va) instanceof Pte.Present entry
                && (entry.waits() || !entry.prot().readable());
        return isPresentButInaccessible || isInSwap(mm, va);
    }

    private boolean isInSwap(MmId mm, Va va) {
        return KernelGoals.slotAt(run.machine(), mm, va) != null;
    }

    /**
     * Frees the pages that are in memory. Swap can hold more pages than memory, so the pages that were already read
     * must make room for the pages still in swap.
     */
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
            // Remove each page that is left in the swap cache. Free its slot if possible, and otherwise reclaim the
            // page.
            boolean isInSwapCache =
                    !run.machine().free(page) && run.machine().folio(page).cached();
            if (isInSwapCache && !run.takeIfEnabled(new FreeSwap(page))) {
                run.reach(goals.swapOut(page));
                finishCalls();
            }
        }
    }

    /**
     * Frees the pages and swap entries of an anonymous range, and keeps its VMAs. If the range maps the shmem file,
     * frees the first page only, by punching a hole.
     */
    public void discard(MmId mm, Va va, int pages) {
        Offset offset = run.machine().offset(mm, va);
        boolean isAnonymous = offset == null;
        call(isAnonymous ? new Madvise(mm, va, pages, Advice.DONTNEED) : new Punch(offset));
    }

    /** Takes the first step of a call if that is enabled, and then finishes all calls. Returns whether it began. */
    public boolean call(Op first) {
        boolean began = run.takeIfEnabled(first);
        finishCalls();
        return began;
    }

    /** Frees all memory. Only the last process remains, without VMAs. */
    public void tearDown() {
        tearDownUntil(op -> false);
    }

    /**
     * Takes the steps of teardown until no step is left, the next step matches {@code stopsBefore}, or the next step
     * cannot begin.
     */
    private void tearDownUntil(Predicate<Op> stopsBefore) {
        // Teardown.next() proposes the next call that frees something, such as an unpin, an exit or an munmap.
        Op op = Teardown.next(run.machine());
        while (op != null && !stopsBefore.test(op)) {
            // If the wider munmap is not enabled or not allowed, fall back to the proposed step.
            boolean began = call(widenMunmap(op)) || call(op);
            if (!began) {
                return;
            }
            op = Teardown.next(run.machine());
        }
    }

    /**
     * Widens an munmap of one page to all adjacent mapped pages; returns any other step unchanged. Unmapping page by
     * page would take thousands of steps in a stress run.
     */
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
            // Each step is skipped unless it applies. So the swapoff is interrupted only if it could not finish.
            run.takeIfEnabled(new Swapoff.Finish(device));
            run.takeIfEnabled(new Swapoff.Interrupt(device));
            run.takeIfEnabled(new Swapon(device));
        }
    }

    /**
     * Stores data in blocks of dynamic tag storage, and frees it again. A design may keep a block reserved for tags
     * although no page uses it, but must release the block when data needs it.
     *
     * @param blocks selects the blocks, by their first frame
     */
    public void reuseTagStorage(Predicate<Pfn> blocks) {
        boolean hasDynamicTagStorage = run.machine().managed();
        if (!hasDynamicTagStorage) {
            return;
        }
        MmId mm = run.machine().mms().keys().get(0);
        List<Va> addressesWithoutVma = run.machine().bounds().vaIds().stream()
                .filter(address -> !run.machine().mm(mm).vmas().has(address))
                .toList();
        List<Va> mapped = new ArrayList<>();
        // A region has tagPages() frames of tag storage from tagStart() on, in blocks of blockPages() frames.
        for (Region region : run.machine().bounds().regions()) {
            for (int first = 0; first < region.tagPages(); first += region.blockPages()) {
                Pfn block = Pfn.of(region.tagStart() + first);
                if (!blocks.test(block)) {
                    continue;
                }
                // Choose some frames of this block, but no more than there are addresses to map them at.
                List<Pfn> frames = goals.framesForData(region.blockPages()).stream()
                        .limit(addressesWithoutVma.size())
                        .map(block::plus)
                        .toList();
                // Each frame needs an address. The VMAs are kept for the next block.
                while (mapped.size() < frames.size()) {
                    Va va = addressesWithoutVma.get(mapped.size());
                    mapped.add(va);
                    call(new Mmap(mm, va, ONE_PAGE, Prot.RW, /* mte= */ false));
                }
                storeData(mm, mapped, frames);
            }
        }
        mapped.forEach(va -> call(new Munmap(mm, va, ONE_PAGE)));
    }

    /**
     * Maps each frame at its address, and then stores to each frame and frees it. The aim is to leave dirty cache lines
     * in the block, which the design must deal with before the block holds tags again. The store comes just before the
     * free, in case the design cleans the cache at an allocation or at an earlier free.
     */
    private void storeData(MmId mm, List<Va> addresses, List<Pfn> frames) {
        List<Va> populated = new ArrayList<>();
        for (int i = 0; i < frames.size(); i++) {
            if (call(new Fault(mm, addresses.get(i), /* write= */ true, frames.get(i)))) {
                populated.add(addresses.get(i));
            }
        }
        for (Va va : populated) {
            run.takeIfEnabled(new Store(mm, va, /* data= */ 0));
            discard(mm, va, ONE_PAGE);
        }
    }
}
