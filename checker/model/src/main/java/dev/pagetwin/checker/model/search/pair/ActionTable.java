package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.checker.model.engine.Model;
import dev.pagetwin.checker.model.twin.Binding;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** All operations of a preset, numbered as the search engine's actions. */
final class ActionTable {
    private final Binding[] all;
    private final Op[] ops;
    private final int[] kinds;
    private final boolean[] looks;

    ActionTable(Preset preset) {
        List<Binding> moves = new ArrayList<>();
        List<Integer> numbers = new ArrayList<>();
        List<List<Op>> alphabet = preset.alphabet();
        for (int kind = 0; kind < alphabet.size(); kind++) {
            for (Op op : alphabet.get(kind)) {
                moves.add(new Binding(op));
                numbers.add(kind);
            }
        }
        all = moves.toArray(Binding[]::new);
        ops = moves.stream().map(Binding::op).toArray(Op[]::new);
        kinds = numbers.stream().mapToInt(Integer::intValue).toArray();
        looks = new boolean[all.length];
        for (int i = 0; i < all.length; i++) {
            looks[i] = Ops.KINDS.get(kinds[i]).actor() == Actor.OBSERVATION;
        }
        if (all.length > Model.MAX_ACTIONS) {
            throw new IllegalArgumentException(preset.name() + " has " + all.length
                    + " operations; an exhaustive search takes at most " + Model.MAX_ACTIONS);
        }
    }

    int size() {
        return kinds.length;
    }

    Binding get(int action) {
        return all[action];
    }

    Op op(int action) {
        return ops[action];
    }

    /** The index of the operation's kind in {@link Ops#KINDS}. */
    int kind(int action) {
        return kinds[action];
    }

    /** Whether the operation only observes the state. */
    boolean looks(int action) {
        return looks[action];
    }

    List<String> names() {
        return Arrays.stream(ops).map(Op::toString).toList();
    }
}
