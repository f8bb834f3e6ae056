package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ends a run with steps that bring hidden bugs to light: many losses show only when a page is mapped again, and leaks
 * only when everything is freed. It finishes all calls, reads every page back, frees it, and puts data into unused tag
 * storage. If the user has restricted the run to some operations, it may stay incomplete.
 */
public final class Cleanup {
    private static final Predicate<Pfn> ALL_BLOCKS = _ -> true;
    private static final Predicate<Op> NEVER_STOP = _ -> false;

    private final LiveRun run;
    private final WholeCallRunner calls;
    private final PageDiscarder discarder;
    private final PageReadBack pageReadBack;
    private final TagStorageReuse tagStorageReuse;

    public Cleanup(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.calls = new WholeCallRunner(run, goals);
        this.discarder = new PageDiscarder(run, goals, calls);
        this.pageReadBack = new PageReadBack(run, goals, calls, discarder);
        this.tagStorageReuse = new TagStorageReuse(run, goals, calls, discarder);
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
        List<Offset> unreadShmem = pageReadBack.readMappedPages();
        readShmemAndFreeEverything(unreadShmem);
    }

    /**
     * Cleans up in the middle of a run. One process stays alive, which may be any if {@code survivor} is null.
     *
     * @throws IllegalStateException as {@link #appendReadBackAndTeardown} does
     */
    public void appendWithSurvivor(@Nullable MmId survivor) {
        finishCallsOrThrow();
        List<Offset> unreadShmem = pageReadBack.readMappedPages();
        if (survivor != null) {
            exitAllExcept(survivor);
        }
        readShmemAndFreeEverything(unreadShmem);
    }

    private void finishCallsOrThrow() {
        calls.finishAll();
        boolean hasCallInProgress = run.machine().mms().any(mm -> mm.call() != null);
        UnfinishedCleanup.requireDone(run, !hasCallInProgress, "finish its calls");
    }

    private void readShmemAndFreeEverything(List<Offset> unreadShmem) {
        tearDownUntil(Cleanup::freesShmemPage);
        pageReadBack.readUnmappedShmemPages(unreadShmem);

        tearDown();
        endSwapoff();
        reuseTagStorage(ALL_BLOCKS);
        // A long run compares the states only now and then, but must not leave out the final state.
        run.checkStateIfSkipped();
        UnfinishedCleanup.requireDone(run, leftOver(run.machine()).isEmpty(), "free everything");
    }

    private static boolean freesShmemPage(Op op) {
        return op instanceof Punch;
    }

    private void exitAllExcept(MmId survivor) {
        for (MmId mm : run.machine().mms().keys()) {
            if (!mm.equals(survivor)) {
                calls.runToEnd(new Exit(mm));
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
            boolean began = calls.runToEnd(widenMunmap(op));
            if (!began) {
                began = calls.runToEnd(op);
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

    /** Stores data in the blocks of tag storage whose first frame is selected, and frees it again. */
    public void reuseTagStorage(Predicate<Pfn> blocks) {
        tagStorageReuse.storeDataInBlocks(blocks);
    }

    public static List<String> leftOver(Machine m) {
        return UnfinishedCleanup.listLeftOver(m);
    }

    // ---- smaller parts of the cleanup, which long random tests also use in the middle of a run

    /** Takes the first step if it is enabled, and finishes all calls. Returns whether that step succeeded. */
    public boolean tryWholeCall(Op first) {
        return calls.runToEnd(first);
    }

    /** Finishes every call and unlocks every folio, but leaves a swapoff running. */
    public void finishCalls() {
        calls.finishAll();
    }

    public void readBack(MmId mm, Va va) {
        pageReadBack.makeAccessible(mm, va);
    }

    /** Frees the pages and swap entries of an anonymous range, or only the first page of a shmem range. */
    public void discard(MmId mm, Va va, int pages) {
        discarder.discard(mm, va, pages);
    }

    public void discardResidentPages() {
        discarder.discardResidentPages();
    }
}
