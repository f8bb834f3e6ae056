package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes whole system calls for the {@link Cleanup}, which reads back and frees all memory at the end of a test run. The
 * model splits a call into several steps: this class takes the first step, and then all that follow.
 */
final class CallsToCompletion {
    /** The length of a range that is a single page. */
    static final int ONE_PAGE = 1;

    private final LiveRun run;
    /** Finds the steps for a task such as "finish all calls" or "swap this page out". */
    private final KernelGoals goals;

    CallsToCompletion(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.goals = goals;
    }

    /** Begins a call if the specification accepts its first step, and finishes all calls. Returns whether it began. */
    boolean runToEnd(Op first) {
        boolean began = run.takeIfEnabled(first);
        finishAll();
        return began;
    }

    /**
     * Finishes every call and unlocks every folio. A running swapoff is left running.
     */
    void finishAll() {
        boolean finished = false;
        // takeStepsOf() stops and returns false when a step returns an error. Go on with the remaining work then.
        while (!finished && !run.isOver()) {
            finished = run.takeStepsOf(goals.finishAllWork());
        }
    }

    /**
     * Frees the pages and swap entries of an anonymous range, and keeps its VMAs. If the range maps the shmem file,
     * frees the first page only, by punching a hole.
     */
    void discard(MmId mm, Va va, int pages) {
        Offset shmemOffset = run.machine().offset(mm, va);
        runToEnd(shmemOffset == null ? new Madvise(mm, va, pages, Advice.DONTNEED) : new Punch(shmemOffset));
    }

    /**
     * Frees the pages that are in memory: first the mapped pages, and then the swap cache. Swap can hold more pages
     * than memory, so the pages that the cleanup has already read must make room for the pages still in swap.
     */
    void discardResidentPages() {
        finishAll();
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

    /** Frees the swap slot of a page in the swap cache if possible, and otherwise reclaims the page. */
    private void removeFromSwapCache(Pfn page) {
        if (!run.takeIfEnabled(new FreeSwap(page))) {
            run.takeStepsOf(goals.swapOut(page));
            finishAll();
        }
    }

    /**
     * Throws if a task of the cleanup was not done, which is a bug in pagetwin. There are two excuses: the run has
     * ended early, or the user has forbidden an operation that the cleanup wanted.
     *
     * @param task completes the message "the cleanup of a run cannot ..."
     */
    void requireDone(boolean isDone, String task) {
        if (!isDone && !run.isOver() && !run.wasRestricted()) {
            throw new IllegalStateException("the cleanup of a run cannot " + task + " after step "
                    + run.ops().size() + ", in " + run.machine().bounds() + "; left: "
                    + String.join(", ", listLeftOver(run.machine()))
                    + ". A step is missing in KernelGoals or Teardown");
        }
    }

    /** Names the calls, pages and slots that a cleanup would still have to finish or free. */
    static List<String> listLeftOver(Machine m) {
        List<String> left = new ArrayList<>(Finishing.unfinished(m));
        left.addAll(Teardown.allocated(m));
        return left;
    }
}
