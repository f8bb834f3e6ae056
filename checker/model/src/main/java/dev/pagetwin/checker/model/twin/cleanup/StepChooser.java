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
 * Chooses the first possible step among candidates, and the free frames or slots that it needs. A step is possible if
 * the specification accepts it, and the user has not excluded it. Random tests override the kernel's choices.
 */
public abstract class StepChooser {
    static final int ORDER_0 = 0;

    private final Predicate<Op> allowedByUser;

    private final Placement frames;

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

    protected boolean bypassesSwapCache() {
        return false;
    }

    /** The index of the process with which a reverse map walk begins, from 0 to {@code processes - 1}. */
    protected int firstProcessOfRmapWalk(int processes) {
        return 0;
    }

    protected final @Nullable Op firstPossible(Machine m, Op... steps) {
        for (Op op : steps) {
            if (isAcceptedBySpecification(m, op) && allowedByUser.test(op)) {
                return op;
            }
        }
        return null;
    }

    static boolean isAcceptedBySpecification(Machine m, Op op) {
        return op.guard(m) == null;
    }

    /** A goal of a single step: the first of the choices that is possible. */
    protected final Goal goalOfOneStep(Op... choices) {
        Goal goal = m -> firstPossible(m, choices);
        return goal.once();
    }

    /** Builds a step for each PTE and migration entry of a folio, and returns the first that is possible, or null. */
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

    /** Returns what {@code step} builds from the first of 2^order free frames, or null if no frames will do. */
    protected final @Nullable Op withFreeFrames(Machine m, int order, Function<Pfn, Op> step) {
        return frames.choose(m, order, pfn -> m.free(Pfn.of(pfn)), pfn -> step.apply(Pfn.of(pfn)), allowedByUser);
    }

    final @Nullable Op withFreeSlots(Machine m, int order, Function<SlotId, Op> step) {
        return slots.choose(
                m,
                order,
                slot -> m.slot(SlotId.of(slot)).state() == SlotState.FREE,
                slot -> step.apply(SlotId.of(slot)),
                allowedByUser);
    }
}
