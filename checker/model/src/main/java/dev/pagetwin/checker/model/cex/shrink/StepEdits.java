package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Edits steps without modifying the input. The process and address of a PTE race count as arguments too. */
final class StepEdits {
    private StepEdits() {}

    static Op mapArguments(Op op, BiFunction<OpKind.Arg, @Nullable Object, @Nullable Object> change) {
        if (op instanceof Raced raced) {
            if (!(raced.race() instanceof PteRace race)) {
                return new Raced(mapArguments(raced.alone(), change), raced.race());
            }
            // "change" needs an OpKind.Arg, and a race has none. So map a temporary Load, which has these two
            // arguments.
            Load mapped = (Load) mapArguments(new Load(race.mm(), race.va()), change);
            return new Raced(
                    mapArguments(raced.alone(), change),
                    new PteRace(race.access(), mapped.mm(), mapped.va(), race.beforeWrite(), race.number()));
        }
        OpKind kind = Ops.kindOf(op);
        List<@Nullable Object> values = new ArrayList<>();
        boolean isUnchanged = true;
        for (OpKind.Arg arg : kind.args()) {
            Object old = arg.of(op);
            Object value = change.apply(arg, old);
            isUnchanged &= value == old;
            values.add(value);
        }
        return isUnchanged ? op : kind.make(values);
    }

    static Op with(Op op, OpKind.Arg target, @Nullable Object value) {
        return mapArguments(op, (arg, old) -> arg == target ? value : old);
    }

    static List<Op> with(List<Op> ops, int index, Op op) {
        List<Op> copy = new ArrayList<>(ops);
        copy.set(index, op);
        return copy;
    }

    static List<Op> withIdReplaced(List<Op> ops, Id from, Id to) {
        return ops.stream()
                .map(op -> mapArguments(op, (_, old) -> from.equals(old) ? to : old))
                .toList();
    }

    static List<Op> withIdsExchanged(List<Op> ops, Id first, Id second) {
        return ops.stream()
                .map(op -> mapArguments(op, (_, old) -> {
                    if (first.equals(old)) {
                        return second;
                    }
                    return second.equals(old) ? first : old;
                }))
                .toList();
    }

    /** The ids of the list, in the order of first use. */
    static List<Id> idsUsedBy(List<Op> ops) {
        Set<Id> ids = new LinkedHashSet<>();
        for (Op op : ops) {
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                if (arg.of(op) instanceof Id id) {
                    ids.add(id);
                }
            }
            PteRace race = Raced.accessDuring(op);
            if (race != null) {
                ids.addAll(List.of(race.mm(), race.va()));
            }
        }
        return List.copyOf(ids);
    }
}
