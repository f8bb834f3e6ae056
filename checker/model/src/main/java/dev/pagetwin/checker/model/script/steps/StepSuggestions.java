package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps that an error message suggests, in the short form in which they are typed, such as {@code fault mm=B
 * va=v1}.
 */
final class StepSuggestions {
    private StepSuggestions() {}

    static List<String> possibleSteps(Machine machine, Predicate<Op> inRelease) {
        List<String> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            StepCandidates candidates = StepCandidates.forKind(kind, arg -> valuesToTry(arg, machine.bounds()));
            Op op = candidates.firstPossible(machine, inRelease);
            if (op != null) {
                steps.add(abbreviated(op));
            }
        }
        return steps;
    }

    private static List<@Nullable Object> valuesToTry(OpKind.Arg arg, Bounds bounds) {
        return isLocation(arg) ? arg.domain(bounds) : ArgumentDefaults.valuesToTry(arg, bounds);
    }

    private static boolean isLocation(OpKind.Arg arg) {
        return Set.of("mm", "va", "device").contains(arg.name());
    }

    static String abbreviated(Op op) {
        StringBuilder text = new StringBuilder(Ops.kindOf(op).name());
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            // The default is the first process, address or device, which has index 0.
            if (isLocation(arg) && arg.of(op) instanceof Id id && id.index() > 0) {
                text.append(' ').append(arg.name()).append('=').append(id.symbol());
            }
        }
        return text.toString();
    }
}
