package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Formats an operation, which is one kernel step with its arguments, for counterexample files and reports. {@link #of}
 * gives the form of a file, {@link #brief} a shorter form, and {@link #phrase} a description in words.
 */
public final class OpText {
    private OpText() {}

    /** The operation with its arguments, such as {@code stg mm=A va=v0 granule=0 tag=a}. */
    public static String of(Op op) {
        return (Ops.kindOf(op).name() + " " + args(op)).strip();
    }

    /** The operation for a reader: without the arguments that say only that nothing has failed or raced. */
    public static String brief(Op op) {
        return (Ops.kindOf(op).name() + " " + briefArgs(op)).strip();
    }

    /** The arguments that {@link #brief} prints. */
    public static String briefArgs(Op op) {
        return args(op, arg -> !isUneventful(arg, op));
    }

    private static boolean isUneventful(OpKind.Arg arg, Op op) {
        Object value = arg.of(op);
        boolean injectsRace = arg.name().equals("busy") || arg.name().equals("races");
        boolean isSuccessfulAllocation = value instanceof Op.Alloc alloc && !alloc.injects();
        return isSuccessfulAllocation || (injectsRace && Boolean.FALSE.equals(value));
    }

    /** The arguments alone. */
    public static String args(Op op) {
        return args(op, arg -> true);
    }

    /** The wanted arguments as {@code name=value}. One that has its implied (default) value is left out. */
    private static String args(Op op, Predicate<OpKind.Arg> wanted) {
        if (op instanceof Raced raced) {
            String raceArgument = Raced.ARGUMENT + "=" + raced.race().text();
            return (args(raced.alone(), wanted) + " " + raceArgument).strip();
        }
        return Ops.kindOf(op).args().stream()
                .filter(arg -> arg.implied() == null || !Objects.equals(arg.implied(), arg.of(op)))
                .filter(wanted)
                .map(arg -> arg.name() + "=" + value(arg, arg.of(op)))
                .collect(Collectors.joining(" "));
    }

    /** The ids among the arguments that {@link #args} prints, in that order and without those of a race. */
    public static List<Id> ids(Op op) {
        List<Id> ids = new ArrayList<>();
        Op alone = Raced.without(op);
        for (OpKind.Arg arg : Ops.kindOf(alone).args()) {
            if (arg.of(alone) instanceof Id id && !id.equals(arg.implied())) {
                ids.add(id);
            }
        }
        return ids;
    }

    /** Formats an argument: tags and data as a hexadecimal digit, others with {@link ValueText}. */
    public static String value(OpKind.Arg arg, @Nullable Object value) {
        boolean isHexDigit = arg.name().equals("tag") || arg.name().equals("data");
        return isHexDigit && value instanceof Integer n ? Integer.toHexString(n) : ValueText.text(value);
    }

    /** What the operation does, such as "swapoff swaps in v0 of A". */
    public static String phrase(Op op) {
        OpKind kind = Ops.kindOf(op);
        String text = kind.text();
        for (OpKind.Arg arg : kind.args()) {
            text = text.replace("{" + arg.name() + "}", ValueText.text(arg.of(op)));
        }
        PteRace access = Raced.accessDuring(op);
        if (access != null) {
            String racingAccess = switch (access.access()) {
                case LOAD -> "a load marks";
                case STORE -> "a store marks";
                case GUP -> "GUP-fast reads";
            };
            text += " while " + racingAccess + " " + access.va();
        }
        return Raced.hasLockRace(op) ? text + " while another CPU holds a lock of the design" : text;
    }
}
