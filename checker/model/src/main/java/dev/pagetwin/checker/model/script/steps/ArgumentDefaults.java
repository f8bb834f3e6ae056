package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The values that {@link StepCandidates} tries for an argument that a hand-written step omits. */
final class ArgumentDefaults {
    /** The arguments that default to their first value, whether or not the step is then possible. */
    private static final Set<String> DEFAULT_TO_FIRST_VALUE =
            Set.of("mm", "va", "len", "granule", "tag", "data", "mte", "busy", "races");

    private ArgumentDefaults() {}

    /** In order of preference: writes before reads, and large folios before small ones. */
    static List<@Nullable Object> valuesToTry(OpKind.Arg arg, Bounds bounds) {
        List<@Nullable Object> values = new ArrayList<>(arg.domain(bounds));
        // Null stands for page=none or slot=none, an injected allocation failure, which is never a default.
        values.removeIf(value -> value == null);
        // An Op.Alloc says which allocations fail, and by default none does. An argument with an implied value is an
        // option that lines normally leave out.
        boolean triesOnlyFirstValue = DEFAULT_TO_FIRST_VALUE.contains(arg.name())
                || arg.type() == Op.Alloc.class
                || arg.defaultValue() != null;
        if (triesOnlyFirstValue) {
            return values.subList(0, 1);
        }
        if (arg.type() == Prot.class) {
            values.removeIf(value -> value != Prot.RW);
        } else if (arg.name().equals("write") || arg.name().equals("order")) {
            // The values are listed as false before true, and small orders before large orders.
            Collections.reverse(values);
        }
        return values;
    }
}
