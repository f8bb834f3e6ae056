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
 * Draws short random runs for {@link DeclaredSymmetryCheck}. Even those should get pages through swap, so each draw
 * prefers a kind of operation that was seldom taken, and never picks a step that changes nothing.
 */
final class SymmetryTestSteps {
    private static final int STEPS_PER_RUN = 40;

    private final Bounds bounds;

    private final ActionTable actionTable;

    private final Random random;

    SymmetryTestSteps(Bounds bounds, ActionTable actionTable, Random random) {
        this.bounds = bounds;
        this.actionTable = actionTable;
        this.random = random;
    }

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

    private List<List<Op>> allowedByKind(Machine m) {
        Map<Integer, List<Op>> byKind = new TreeMap<>();
        for (int action = 0; action < actionTable.size(); action++) {
            Op op = actionTable.op(action);
            if (!actionTable.onlyObserves(action) && op.guard(m) == null) {
                byKind.computeIfAbsent(actionTable.kind(action), _ -> new ArrayList<>())
                        .add(op);
            }
        }
        return new ArrayList<>(byKind.values());
    }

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
