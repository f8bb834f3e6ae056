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

/**
 * Turns an activity into steps. An <em>activity</em> is one whole thing that a process or the kernel does to a folio,
 * such as a read with its page faults, a swap-out or a migration. {@link ActivityRun}, {@link InterruptedRun} and
 * {@link FailingSaves} build their runs from activities. This class finds the page that an activity is about, and
 * leaves the steps to {@link ProcessActivities} or {@link KernelActivities}.
 *
 * <p>{@link #goalOf} returns a {@link Goal}: a function from the current state to the activity's next step. The caller
 * asks for one step at a time, and so can suspend an activity between any two steps. If an activity needs a lock that a
 * suspended activity holds, its goal just yields no more steps. {@link Goal#REACHED} is a goal without any steps, and
 * is returned for an activity that is impossible in the current state.
 *
 * <p>A process maps half of its address space, called its <em>range</em>. The other half stays free, so that mremap
 * can move the range there. A {@link Machine}, usually named {@code m}, is a state of the specification.
 */
final class Activities {
    /** The kinds of activity. The kinds up to {@link #PROTECT} are done by a process, and the rest by the kernel. */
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

        boolean isOfProcess() {
            return compareTo(PROTECT) <= 0;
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

    /** The activities of a process, for callers that set up a state directly, such as by mapping the range. */
    ProcessActivities ofProcess() {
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
        int indexInRange = rangePages - 1 - activity.pageFromEnd();
        MmId mm = activity.mm();
        // The range begins at the lowest mapped address. vmas() has an entry for each mapped page.
        Va start = m.alive(mm) ? m.mm(mm).vmas().first(vma -> true) : null;
        if (start == null) {
            return Goal.REACHED;
        }
        boolean isPageMapped = m.bounds().inRange(start, /* len= */ indexInRange + 1)
                && m.mm(mm).vmas().has(start.plus(indexInRange));
        // If the page is not mapped (mremap may have moved it away), use the first page of the range.
        Va va = isPageMapped ? start.plus(indexInRange) : start;
        if (!activity.kind().isOfProcess()) {
            return kernelActivities.goalOf(activity.kind(), m, mm, va);
        }
        if (m.mmapLocked(mm)) {
            // The process is in another call, and cannot begin this one.
            return Goal.REACHED;
        }
        return processActivities.goalOf(activity.kind(), m, mm, start, va);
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
