package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats an operation for counterexample files and reports. */
public final class OpText {
    private OpText() {}

    /** The operation with its arguments, such as {@code stg mm=A va=v0 granule=0 tag=a}. */
    public static String of(Op op) {
        return (Ops.kindOf(op).name() + " " + args(op)).strip();
    }

    /**
     * Like {@link #of}, but omits arguments that only say that nothing went wrong, such as {@code tagalloc=ok} and
     * {@code busy=no}.
     */
    public static String brief(Op op) {
        return (Ops.kindOf(op).name() + " " + briefArgs(op)).strip();
    }

    public static String briefArgs(Op op) {
        return args(op, arg -> !isUneventful(arg, op));
    }

    private static boolean isUneventful(OpKind.Arg arg, Op op) {
        Object value = arg.of(op);
        boolean isInterferenceFlag = arg.name().equals("busy") || arg.name().equals("races");
        boolean isSuccessfulAllocation = value instanceof Op.Alloc alloc && !alloc.injects();
        return isSuccessfulAllocation || (isInterferenceFlag && Boolean.FALSE.equals(value));
    }

    public static String args(Op op) {
        return args(op, _ -> true);
    }

    private static String args(Op op, Predicate<OpKind.Arg> wanted) {
        if (op instanceof Raced raced) {
            String raceArgument = Raced.ARGUMENT + "=" + raced.race().text();
            Op withoutRace = raced.alone();
            return (args(withoutRace, wanted) + " " + raceArgument).strip();
        }
        return Ops.kindOf(op).args().stream()
                .filter(arg -> !hasDefaultValue(arg, op))
                .filter(wanted)
                .map(arg -> arg.name() + "=" + value(arg, arg.of(op)))
                .collect(Collectors.joining(" "));
    }

    private static boolean hasDefaultValue(OpKind.Arg arg, Op op) {
        Object defaultValue = arg.defaultValue();
        return defaultValue != null && defaultValue.equals(arg.of(op));
    }

    /** In the order of {@link #args}. The argument {@code race=} is ignored. */
    public static List<Id> ids(Op op) {
        List<Id> ids = new ArrayList<>();
        Op withoutRace = Raced.withoutRace(op);
        for (OpKind.Arg arg : Ops.kindOf(withoutRace).args()) {
            if (arg.of(withoutRace) instanceof Id id && !hasDefaultValue(arg, withoutRace)) {
                ids.add(id);
            }
        }
        return ids;
    }

    public static String value(OpKind.Arg arg, @Nullable Object value) {
        boolean isHexDigit = arg.name().equals("tag") || arg.name().equals("data");
        return isHexDigit && value instanceof Integer n ? Integer.toHexString(n) : ValueText.text(value);
    }

    /** What the operation does, such as "swapoff swaps in v0 of A". */
    public static String phrase(Op op) {
        OpKind kind = Ops.kindOf(op);
        String text = kind.text();
        for (OpKind.Arg arg : kind.args()) {
            text = text.replace("{" + arg.name() + "}", valueInPhrase(arg, op));
        }
        PteRace race = Raced.accessDuring(op);
        if (race != null) {
            // A load or store "marks" a PTE in that hardware sets its accessed or dirty flag.
            String racingAccess = switch (race.access()) {
                case LOAD -> "a load marks";
                case STORE -> "a store marks";
                case GUP -> "GUP-fast reads";
            };
            text += " while " + racingAccess + " " + race.va();
        }
        return Raced.hasLockRace(op) ? text + " while another CPU holds a lock of the design" : text;
    }

    /** An address or offset stands for the whole range, such as {@code v0-v15}, if the operation has one. */
    private static String valueInPhrase(OpKind.Arg arg, Op op) {
        Object value = arg.of(op);
        int more = pagesOf(op) - 1;
        if (more > 0 && value instanceof Id first && (first instanceof Va || first instanceof Offset)) {
            // The range may end outside the machine, where there are no ids.
            return first.symbol() + "-" + first.symbol().charAt(0) + (first.index() + more);
        }
        return ValueText.text(value);
    }

    private static int pagesOf(Op op) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.of(op) instanceof Integer size
                    && (arg.name().equals("len") || arg.name().equals("order"))) {
                return arg.name().equals("len") ? size : 1 << size;
            }
        }
        return 1;
    }
}
