package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.checker.model.twin.cleanup.WholeCallRunner.ONE_PAGE;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Makes every page accessible again at the end of a test run, from swap if necessary, as a part of the {@link Cleanup}.
 * Data or tags that were lost while a page was swapped out or migrating show only then.
 *
 * <p>To <em>read</em> a page here usually just means to fault it in. No load is needed, because the run compares the
 * implementation's state with the specification's, and that covers all data and tags of an accessible page.
 */
final class PageReadBack {
    /**
     * A page has one tag for each granule. If a run compares only the results of steps, and not the states, the cleanup
     * loads the tags of this many granules of each page.
     */
    private static final int GRANULES_LOADED = 4;

    private final LiveRun run;

    /** Finds the steps for a task such as "fault this page in". */
    private final KernelGoals goals;

    /** Makes whole system calls, each of which takes several steps. */
    private final WholeCallRunner calls;

    private final PageDiscarder discarder;

    PageReadBack(LiveRun run, KernelGoals goals, WholeCallRunner calls, PageDiscarder discarder) {
        this.run = run;
        this.goals = goals;
        this.calls = calls;
        this.discarder = discarder;
    }

    /** Reads the pages of all VMAs. Returns the offsets of the shmem file's pages that were not read in this way. */
    List<Offset> readMappedPages() {
        List<Offset> unreadShmem =
                new ArrayList<>(run.machine().file().entries().keys());
        // The resident pages come first, since they may have to make room for the others.
        readMappings(/* inSwap= */ false).forEach(unreadShmem::remove);
        readMappings(/* inSwap= */ true).forEach(unreadShmem::remove);
        return unreadShmem;
    }

    /** Reads either the swapped-out or the other pages of all VMAs. Returns the offsets of the shmem pages read. */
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

    /**
     * Reads the shmem pages that no process has mapped: maps each at address 0, reads it, and frees it by punching a
     * hole. The resident pages come first, and make room for the others.
     */
    void readUnmappedShmemPages(List<Offset> offsets) {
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
            if (calls.runToEnd(new Shmem.Mmap(mm, va, ONE_PAGE, offset, Prot.RW, /* mte= */ expectsTags))) {
                // The new VMA has no PTE yet, and readPage() does not fault in a page that merely lacks a PTE.
                run.takeStepsOf(goals.access(mm, va, /* write= */ false));
                readPage(mm, va);
                calls.runToEnd(new Munmap(mm, va, ONE_PAGE));
                calls.runToEnd(new Punch(offset));
            }
        }
    }

    private boolean isShmemPageInSwap(Offset offset) {
        return run.machine().file().swapped(offset) != null;
    }

    /** The specification records what user space has last stored, and calls that record the ghost state. */
    private static boolean lastStoredTagsAreZero(SharedFile file, Offset offset) {
        return file.ghost().at(offset).tags().isZero();
    }

    /**
     * Makes a page accessible, and tries again with more free memory if that fails. A page for which no frame can be
     * freed stays in swap, where the comparison of states checks its tags.
     *
     * @return whether the page is mapped in the end
     * @throws IllegalStateException if the page stays inaccessible although memory is not short
     */
    private boolean readPage(MmId mm, Va va) {
        if (run.isOver()) {
            return false;
        }
        makeAccessible(mm, va);
        if (isInaccessible(mm, va) && Finishing.isOutOfMemory(run.machine())) {
            releasePinsMlocksAndPageCache();
            makeAccessible(mm, va);
        }
        UnfinishedCleanup.requireDone(
                run, !isInaccessible(mm, va) || isBlockedByMemoryShortage(mm, va), "read every page");
        if (run.twin().comparison() == Compare.RESULTS) {
            // The states are not compared, so only a load can show a wrong content.
            loadDataAndTags(mm, va);
        }
        return !run.isOver() && run.machine().mm(mm).mapped(va) != null;
    }

    /** Makes the page at an address accessible, and frees other pages if memory is short. */
    void makeAccessible(MmId mm, Va va) {
        if (run.isOver() || !isInaccessible(mm, va)) {
            return;
        }
        Vma vma = run.machine().mm(mm).vmas().at(va);
        if (run.machine().swapoffRunning()) {
            // Let the swapoff bring the page back, as try_to_unuse() does.
            run.takeStepsOf(goals.unuse(mm, va));
        }
        if (!vma.prot().readable()) {
            calls.runToEnd(new Mprotect(mm, va, ONE_PAGE, Prot.RO, vma.mte()));
        }
        if (!run.takeStepsOf(goals.access(mm, va, /* write= */ false))) {
            // The fault has not succeeded, probably for lack of a free frame. Make room, and try again.
            discarder.discardResidentPages();
            run.takeStepsOf(goals.access(mm, va, /* write= */ false));
        }
        calls.finishAll();
    }

    /**
     * Undoes what keeps {@link PageDiscarder#discardResidentPages} from freeing a frame: pins, mlock, and the page
     * cache.
     */
    private void releasePinsMlocksAndPageCache() {
        for (MmId mm : run.machine().mms().keys()) {
            run.machine().mm(mm).pins().keys().forEach(va -> calls.runToEnd(new Unpin(mm, va)));
            run.machine().mm(mm).vmas().forEach((va, vma) -> {
                if (vma.locked()) {
                    calls.runToEnd(new Munlock(mm, va, ONE_PAGE));
                }
            });
        }
        for (Offset offset : run.machine().file().entries().keys()) {
            if (run.machine().file().resident(offset) != null) {
                calls.runToEnd(new Punch(offset));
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
     * Whether the page at an address is in swap, has {@code PROT_NONE}, or waits until memory is reserved for its tags.
     */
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
     * Whether a shortage explains why a page is inaccessible: either no taggable frame is free, or no memory could be
     * reserved for the page's tags. That can happen if frames were taken offline, or if the memory for the tags holds
     * data that cannot be moved away.
     */
    private boolean isBlockedByMemoryShortage(MmId mm, Va va) {
        if (Finishing.isOutOfMemory(run.machine())) {
            return true;
        }
        return KernelGoals.waitsForTagStorage(run.machine().mm(mm).ptes().get(va));
    }
}
