package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Draws the short random sequences of operations with which {@link DeclaredSymmetryCheck} tests a design. The
 * specification allows each step. Even a short run should get pages through swap. So each draw prefers a kind of
 * operation that was seldom taken, and never picks a step that changes nothing.
 */
final class SymmetryTestSteps {
    private static final int STEPS_PER_RUN = 40;

    private final Bounds bounds;

    /** All steps that the search may take. The number of a step in this table is called an action. */
    private final ActionTable actionTable;

    private final Random random;

    SymmetryTestSteps(Bounds bounds, ActionTable actionTable, Random random) {
        this.bounds = bounds;
        this.actionTable = actionTable;
        this.random = random;
    }

    /** Draws a sequence that starts at boot. */
    List<Op> drawSequence() {
        List<Op> ops = new ArrayList<>();
        Machine m = Machine.boot(bounds);
        for (int step = 0; step < STEPS_PER_RUN; step++) {
            Op op = drawStep(allowedByKind(m), m, ops);
            if (op == null) {
                break;
            }
            ops.add(op);
            m = op.step(m).machine();
        }
        return ops;
    }

    /**
     * The operations that the specification allows in this state, in one list for each kind of operation. Operations
     * that only observe the state are left out.
     */
    private List<List<Op>> allowedByKind(Machine m) {
        Map<Integer, List<Op>> byKind = new TreeMap<>();
        for (int action = 0; action < actionTable.size(); action++) {
            Op op = actionTable.op(action);
            // guard() returns the reason to reject the operation, or null if the operation is allowed.
            if (!actionTable.onlyObserves(action) && op.guard(m) == null) {
                byKind.computeIfAbsent(actionTable.kind(action), _ -> new ArrayList<>())
                        .add(op);
            }
        }
        return new ArrayList<>(byKind.values());
    }

    /**
     * Draws a step that changes the state, preferring the kinds that the run has taken least often; null if there is
     * none.
     *
     * @param opsByKind the allowed operations, one list for each kind of operation
     * @param earlier the steps of the run so far
     */
    private @Nullable Op drawStep(List<List<Op>> opsByKind, Machine m, List<Op> earlier) {
        // The sort is stable, so kinds that were taken equally often stay in their shuffled order.
        Collections.shuffle(opsByKind, random);
        opsByKind.sort(Comparator.comparingLong(opsOfKind -> countOfSameKind(opsOfKind.get(0), earlier)));
        for (List<Op> opsOfKind : opsByKind) {
            Collections.shuffle(opsOfKind, random);
            for (Op op : opsOfKind) {
                boolean changesState = !op.step(m).machine().equals(m);
                if (changesState) {
                    return op;
                }
            }
        }
        return null;
    }

    private static long countOfSameKind(Op op, List<Op> ops) {
        return ops.stream().filter(op.getClass()::isInstance).count();
    }
}
