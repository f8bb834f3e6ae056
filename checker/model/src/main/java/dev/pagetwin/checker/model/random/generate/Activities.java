package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns an activity into steps. An <em>activity</em> is one whole thing that a process or the kernel does to a folio,
 * such as a read with its page faults, a swap-out or a migration. {@link ActivityRun}, {@link InterruptedRun} and
 * {@link FailingSaves} build their runs from activities. This class finds the page that an activity is about, and
 * leaves the steps to {@link ProcessActivities} or {@link KernelActivities}.
 *
 * <p>{@link #goalOf} returns a {@link Goal}: a function from the current state to the activity's next step. The caller
 * asks for one step at a time, and so can suspend an activity between any two steps. If an activity needs a lock that a
 * suspended activity holds, its goal just yields no more steps. An activity that is impossible in the current state
 * gets a goal without any steps.
 *
 * <p>A process maps half of its address space, called its <em>range</em>. The other half stays free, so that mremap
 * can move the range there. A {@link Machine}, usually named {@code m}, is a state of the specification.
 */
final class Activities {
    /** The kinds of activity. */
    enum Kind {
        READ,
        READ_BYPASSING_SWAP_CACHE,
        /** The fault frees the slot before it sets the PTE. */
        READ_FREEING_SLOT,
        /** The fault reads and maps a whole large folio. */
        READ_WHOLE_FOLIO,
        WRITE,
        /** The kernel writes to a page that is writable already. That marks the folio dirty, and not the PTE. */
        GUP_WRITE,
        FORK,
        /** The process calls mremap. */
        MOVE,
        DISCARD,
        /** The process calls mprotect. */
        PROTECT,
        SWAP_OUT,
        /** Reclaim writes the folio, but leaves it in the swap cache. */
        WRITE_BACK,
        READAHEAD,
        /** The kernel removes a folio from the swap cache. */
        FREE_SWAP,
        SWAPOFF,
        MIGRATE,
        /** The migration allocates its destination while the folio is still mapped. */
        MIGRATE_ALLOCATING_FIRST,
        /** The migration gives up after the copy. */
        MIGRATE_AND_UNDO,
        SPLIT;

        /** Whether a process does this activity, rather than the kernel on its own. */
        boolean isOfProcess() {
            return switch (this) {
                case READ, READ_BYPASSING_SWAP_CACHE, READ_FREEING_SLOT, READ_WHOLE_FOLIO -> true;
                case WRITE, GUP_WRITE, FORK, MOVE, DISCARD, PROTECT -> true;
                case SWAP_OUT, WRITE_BACK, READAHEAD, FREE_SWAP, SWAPOFF -> false;
                case MIGRATE, MIGRATE_ALLOCATING_FIRST, MIGRATE_AND_UNDO, SPLIT -> false;
            };
        }
    }

    /**
     * One activity on one page.
     *
     * @param mm the process that acts, or whose page the kernel works on
     * @param pageFromEnd the page's index, counted backwards: 0 is the last page of the range. Tests prefer a folio's
     *     last page, because faulty code tends to handle only the first page correctly
     */
    record Activity(Kind kind, MmId mm, int pageFromEnd) {
        Activity(Kind kind, MmId mm) {
            this(kind, mm, /* pageFromEnd= */ 0);
        }
    }

    /** Steps that were taken on the specification alone, and the state after them. */
    record Simulation(List<Op> steps, Machine endState) {}

    /**
     * A synchronous swap device without slot cache: faults may bypass the swap cache, and freed slots are reused at
     * once.
     */
    static final Profile SYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC);

    /** An ordinary swap device: faults go through the swap cache, and freed slots wait in the slot cache. */
    static final Profile ASYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ true, Profile.Device.ASYNC);

    /** The step limit of an activity. It suffices for a folio of four pages, and stops a goal that retries for ever. */
    static final int MAX_ACTIVITY_STEPS = 24;

    /** The goal of an activity that is impossible in the current state. */
    private static final Goal NO_STEPS = Goal.REACHED;

    /** The number of pages in the largest folio. */
    private final int folioPages;

    /** The number of pages in a process's range. */
    private final int rangePages;

    private final ProcessActivities processActivities;
    private final KernelActivities kernelActivities;

    Activities(Bounds bounds) {
        this.folioPages = 1 << bounds.order();
        this.rangePages = bounds.vas() / 2;
        this.processActivities = new ProcessActivities(bounds);
        this.kernelActivities = new KernelActivities(bounds);
    }

    /** The number of pages that a process maps. */
    int rangePages() {
        return rangePages;
    }

    /** The activities of a process, for callers that set up a state directly, such as by mapping the range. */
    ProcessActivities processActivities() {
        return processActivities;
    }

    /**
     * Lists every kind of activity, for each process and each folio of its range. Some may be impossible in this state.
     */
    List<Activity> candidatesIn(Machine m) {
        List<Activity> activities = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Kind kind : Kind.values()) {
                for (int pageFromEnd = 0; pageFromEnd < rangePages; pageFromEnd += folioPages) {
                    activities.add(new Activity(kind, mm, pageFromEnd));
                }
            }
        }
        return activities;
    }

    /** Returns the goal of an activity that begins in this state. */
    Goal goalOf(Activity activity, Machine m) {
        MmId mm = activity.mm();
        Va rangeStart = m.alive(mm) ? lowestMappedPage(m, mm) : null;
        if (rangeStart == null) {
            return NO_STEPS;
        }
        Va va = pageOf(activity, m, rangeStart);
        if (!activity.kind().isOfProcess()) {
            return kernelActivities.goalOf(activity.kind(), m, mm, va);
        }
        if (m.mmapLocked(mm)) {
            // The process is in another call, and cannot begin this one.
            return NO_STEPS;
        }
        return processActivities.goalOf(activity.kind(), m, mm, rangeStart, va);
    }

    /** Returns null if the process maps nothing. */
    private static @Nullable Va lowestMappedPage(Machine m, MmId mm) {
        // vmas() has an entry for each mapped page, and any entry will do.
        return m.mm(mm).vmas().first(_ -> true);
    }

    /** The page that an activity is about. If mremap has moved that page away, the range's first page stands in. */
    private Va pageOf(Activity activity, Machine m, Va rangeStart) {
        int indexInRange = rangePages - 1 - activity.pageFromEnd();
        boolean isInAddressSpace = m.bounds().inRange(rangeStart, /* len= */ indexInRange + 1);
        if (!isInAddressSpace) {
            return rangeStart;
        }
        Va page = rangeStart.plus(indexInRange);
        boolean isMapped = m.mm(activity.mm()).vmas().has(page);
        return isMapped ? page : rangeStart;
    }

    /** Takes all steps of an activity on the specification alone. */
    Simulation simulateActivity(Activity activity, Machine from) {
        return simulate(goalOf(activity, from), from, MAX_ACTIVITY_STEPS);
    }

    /**
     * Takes a goal's steps on the specification alone. Stops when the goal has no more steps, after {@code limit}
     * steps, or after a step that fails.
     */
    static Simulation simulate(Goal goal, Machine from, int limit) {
        List<Op> steps = new ArrayList<>();
        Machine m = from;
        for (int taken = 0; taken < limit; taken++) {
            Op op = goal.next(m);
            if (op == null) {
                break;
            }
            Outcome outcome = op.step(m);
            steps.add(op);
            m = outcome.machine();
            if (outcome.result() instanceof Result.Failed) {
                break;
            }
        }
        return new Simulation(steps, m);
    }
}
