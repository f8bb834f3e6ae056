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
 * Makes every page accessible again for the {@link Cleanup}. A fault is usually enough, without a load, because the
 * comparison of states covers all data and tags of an accessible page.
 */
final class PageReadBack {
    /** For a run that compares only results, the cleanup loads this many tags of each page. */
    private static final int GRANULES_LOADED = 4;

    private final LiveRun run;

    private final KernelGoals goals;

    private final WholeCallRunner calls;

    private final PageDiscarder discarder;

    PageReadBack(LiveRun run, KernelGoals goals, WholeCallRunner calls, PageDiscarder discarder) {
        this.run = run;
        this.goals = goals;
        this.calls = calls;
        this.discarder = discarder;
    }

    /** Returns the offsets of the shmem pages that no VMA has led to. */
    List<Offset> readMappedPages() {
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
            // The fault has probably lacked a free frame. Make room, and try again.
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
        return KernelGoals.slotAt(run.machine(), mm, va) != null;
    }

    /** A shortage can happen if frames were taken offline, or if the tag storage holds data that cannot be moved. */
    private boolean isBlockedByMemoryShortage(MmId mm, Va va) {
        if (Finishing.isOutOfMemory(run.machine())) {
            return true;
        }
        return KernelGoals.waitsForTagStorage(run.machine().mm(mm).ptes().get(va));
    }
}
