package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses the next step of a test among candidates, and the free page frames or swap slots that the step needs. The
 * subclass {@link KernelGoals} uses these methods to carry out tasks of several steps, such as a swap-out.
 *
 * <p>A candidate is an {@link Op}, such as {@code new SwapIn.Lookup(mm, va)}. It only describes a step, and runs
 * nothing. A step is <em>possible</em> if the specification accepts it in the state {@code m}, and the user has not
 * excluded that kind of step from the test.
 *
 * <p>Where the kernel has a choice, this class always chooses the same way. Random tests vary the choices by overriding
 * {@link #batchesPtes}, {@link #bypassesSwapCache} and {@link #firstProcessOfRmapWalk}.
 */
public abstract class StepChooser {
    /** The order of a single page. */
    static final int ORDER_0 = 0;

    /** Accepts the steps that the user has not excluded. */
    private final Predicate<Op> allowedByUser;

    /** Chooses a free page frame whenever a step needs one. */
    private final Placement frames;

    /** Chooses a free swap slot whenever a step needs one. */
    private final Placement slots;

    StepChooser(Predicate<Op> allowedByUser, Placement frames, Placement slots) {
        this.allowedByUser = allowedByUser;
        this.frames = frames;
        this.slots = slots;
    }

    /** Whether a system call in progress handles all PTEs of a large folio in its next step, and not just one. */
    protected boolean batchesPtes() {
        return true;
    }

    /** Whether the next swap-in bypasses the swap cache, if it can. */
    protected boolean bypassesSwapCache() {
        return false;
    }

    /** The index of the process with which a reverse map walk begins, from 0 to {@code processes - 1}. */
    protected int firstProcessOfRmapWalk(int processes) {
        return 0;
    }

    /** The first of the steps that is possible, or null. */
    protected final @Nullable Op firstPossible(Machine m, Op... steps) {
        for (Op op : steps) {
            if (isAcceptedBySpecification(m, op) && allowedByUser.test(op)) {
                return op;
            }
        }
        return null;
    }

    /** Whether the specification accepts the step. Its guard returns the reason for a rejection, or null. */
    static boolean isAcceptedBySpecification(Machine m, Op op) {
        return op.guard(m) == null;
    }

    /**
     * A {@link Goal} is a task that supplies its steps one by one. This goal supplies a single step: the first of the
     * choices that is possible.
     */
    protected final Goal goalOfOneStep(Op... choices) {
        Goal goal = m -> firstPossible(m, choices);
        return goal.once();
    }

    /**
     * Walks the PTEs and migration entries of a folio, as a reverse map walk does, and builds a step for each. Returns
     * the first of these steps that is possible, or null.
     */
    protected final @Nullable Op firstPossibleAtMappings(Machine m, Pfn head, BiFunction<MmId, Va, Op> step) {
        List<MmId> mms = m.mms().keys();
        int firstMm = firstProcessOfRmapWalk(mms.size());
        for (int i = 0; i < mms.size(); i++) {
            MmId mm = mms.get((firstMm + i) % mms.size());
            Mm addressSpace = m.mm(mm);
            for (int index = 0; index < m.bounds().vas(); index++) {
                Va va = Va.of(index);
                Pfn page = addressSpace.page(va);
                boolean refersToFolio = page != null && m.head(page).equals(head);
                Op op = refersToFolio ? firstPossible(m, step.apply(mm, va)) : null;
                if (op != null) {
                    return op;
                }
            }
        }
        return null;
    }

    /**
     * Finds 2^order free frames, and returns what {@code step} builds from the first of them. Returns null if the step
     * is not possible with any frames.
     */
    protected final @Nullable Op withFreeFrames(Machine m, int order, Function<Pfn, Op> step) {
        // The placement works with frame numbers. The lambdas say whether a frame is free, and build the step for it.
        return frames.choose(m, order, pfn -> m.free(Pfn.of(pfn)), pfn -> step.apply(Pfn.of(pfn)), allowedByUser);
    }

    /** Like {@link #withFreeFrames}, but finds swap slots. */
    final @Nullable Op withFreeSlots(Machine m, int order, Function<SlotId, Op> step) {
        return slots.choose(
                m,
                order,
                slot -> m.slot(SlotId.of(slot)).state() == SlotState.FREE,
                slot -> step.apply(SlotId.of(slot)),
                allowedByUser);
    }
}
