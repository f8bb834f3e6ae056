package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.twin.Binding;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Numbers the operations, with their arguments, that an exhaustive search may take. The engine knows each only by that
 * number, its action. Operations of one kind are adjacent.
 */
final class ActionTable {
    private final Binding[] bindings;

    private final Op[] ops;
    private final int[] kinds;

    /** For each action, the first action of the next kind: {@code [2, 2, 3]} for the kinds {@code [0, 0, 1]}. */
    private final int[] kindEnds;

    private final boolean[] onlyObserves;
    private final boolean[] finishesPendingWork;

    ActionTable(Preset preset) {
        List<Op> allOps = new ArrayList<>();
        List<Integer> kindOfOp = new ArrayList<>();
        List<List<Op>> opsByKind = preset.alphabet();
        for (int kind = 0; kind < opsByKind.size(); kind++) {
            for (Op op : opsByKind.get(kind)) {
                allOps.add(op);
                kindOfOp.add(kind);
            }
        }
        ops = allOps.toArray(Op[]::new);
        bindings = allOps.stream().map(Binding::forOperation).toArray(Binding[]::new);
        kinds = kindOfOp.stream().mapToInt(Integer::intValue).toArray();
        onlyObserves = new boolean[bindings.length];
        finishesPendingWork = new boolean[bindings.length];
        kindEnds = new int[bindings.length];
        for (int i = bindings.length - 1; i >= 0; i--) {
            boolean nextHasSameKind = i + 1 < bindings.length && kinds[i + 1] == kinds[i];
            kindEnds[i] = nextHasSameKind ? kindEnds[i + 1] : i + 1;
            finishesPendingWork[i] = Finishing.isStep(ops[i]);
            onlyObserves[i] = Ops.KINDS.get(kinds[i]).actor() == Actor.OBSERVATION;
        }
        if (bindings.length > Model.MAX_ACTIONS) {
            throw new IllegalArgumentException(preset.name() + " has " + bindings.length
                    + " operations; an exhaustive search takes at most " + Model.MAX_ACTIONS);
        }
    }

    int size() {
        return kinds.length;
    }

    Binding binding(int action) {
        return bindings[action];
    }

    /**
     * Returns whether the implementation rejects the same operations as the specification, for the same reasons.
     *
     * @param reasons gets each rejection's ordinal, or {@link QuickChecks#NOT_REJECTED}. Incomplete if this returns
     *     false
     */
    boolean findAndCompareRejections(QuickChecks quick, Machine spec, int[] reasons) {
        return quick.rejectsAlike(ops, bindings, kindEnds, spec, reasons);
    }

    Op op(int action) {
        return ops[action];
    }

    /** The index of the operation's kind in {@link Ops#KINDS}. */
    int kind(int action) {
        return kinds[action];
    }

    boolean onlyObserves(int action) {
        return onlyObserves[action];
    }

    boolean finishesPendingWork(int action) {
        return finishesPendingWork[action];
    }

    boolean isUsedToFreeAllMemory(int action) {
        return Teardown.uses(ops[action]);
    }

    @Nullable
    SavesTags tagSaveWithInjectedFailure(int action) {
        if (ops[action] instanceof SavesTags save && save.tagalloc().injects()) {
            return save;
        }
        return null;
    }

    List<String> names() {
        return Arrays.stream(ops).map(Op::toString).toList();
    }
}
