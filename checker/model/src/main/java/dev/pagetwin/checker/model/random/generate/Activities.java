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
 * Turns an activity, such as a read with its faults or a swap-out, into a {@link Goal}. The caller asks for one step at
 * a time, and so can suspend it. A goal that is impossible, or needs a suspended activity's lock, yields no steps. A
 * process maps half of its address space, its range, so that mremap can move it to the other half.
 */
final class Activities {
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
        MOVE,
        DISCARD,
        PROTECT,
        SWAP_OUT,
        /** Reclaim writes the folio, but leaves it in the swap cache. */
        WRITE_BACK,
        READAHEAD,
        FREE_SWAP,
        SWAPOFF,
        MIGRATE,
        /** The migration allocates its destination while the folio is still mapped. */
        MIGRATE_ALLOCATING_FIRST,
        /** The migration gives up after the copy. */
        MIGRATE_AND_UNDO,
        SPLIT;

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
     * One activity on one page. Tests prefer a folio's last page, because faulty code tends to handle only the first.
     */
    record Activity(Kind kind, MmId mm, int pageFromEnd) {
        Activity(Kind kind, MmId mm) {
            this(kind, mm, /* pageFromEnd= */ 0);
        }
    }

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

    /** Enough for a folio of four pages. It stops a goal that retries for ever. */
    static final int MAX_ACTIVITY_STEPS = 24;

    private static final Goal NO_STEPS = Goal.REACHED;

    private final int folioPages;

    private final int rangePages;

    private final ProcessActivities processActivities;
    private final KernelActivities kernelActivities;

    Activities(Bounds bounds) {
        this.folioPages = 1 << bounds.order();
        this.rangePages = bounds.vas() / 2;
        this.processActivities = new ProcessActivities(bounds);
        this.kernelActivities = new KernelActivities(bounds);
    }

    int rangePages() {
        return rangePages;
    }

    ProcessActivities processActivities() {
        return processActivities;
    }

    /** Some may be impossible in this state. */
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

    private static @Nullable Va lowestMappedPage(Machine m, MmId mm) {
        return m.mm(mm).vmas().first(_ -> true);
    }

    /** If mremap has moved the page away, the range's first page stands in. */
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

    Simulation simulateActivity(Activity activity, Machine from) {
        return simulate(goalOf(activity, from), from, MAX_ACTIVITY_STEPS);
    }

    /** Runs on the specification alone, up to the goal's end, {@code limit} steps, or a step that fails. */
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
