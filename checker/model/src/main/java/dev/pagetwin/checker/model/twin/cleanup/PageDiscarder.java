package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.checker.model.twin.cleanup.WholeCallRunner.ONE_PAGE;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;

/** Frees pages whose content the {@link Cleanup} no longer needs, and keeps their VMAs. */
final class PageDiscarder {
    private final LiveRun run;
    private final KernelGoals goals;
    private final WholeCallRunner calls;

    PageDiscarder(LiveRun run, KernelGoals goals, WholeCallRunner calls) {
        this.run = run;
        this.goals = goals;
        this.calls = calls;
    }

    /** Frees the pages and swap entries of an anonymous range, or only the first page of a shmem range. */
    void discard(MmId mm, Va va, int pages) {
        Offset shmemOffset = run.machine().offset(mm, va);
        if (shmemOffset == null) {
            calls.runToEnd(new Madvise(mm, va, pages, Advice.DONTNEED));
        } else {
            // MADV_DONTNEED would leave the page in the file. Punching a hole frees it, but covers a single page.
            calls.runToEnd(new Punch(shmemOffset));
        }
    }

    /** Swap can hold more pages than memory, so the pages already read must make room for those still in swap. */
    void discardResidentPages() {
        calls.finishAll();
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
            calls.finishAll();
        }
    }
}
