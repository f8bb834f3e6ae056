package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.twin.ValueText;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.Objects;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats operations as in counterexample files. */
public final class OpText {
    private OpText() {}

    /** The operation with its arguments, such as {@code stg mm=A va=v0 granule=0 tag=a}. */
    public static String of(Op op) {
        return (Ops.kindOf(op).name() + " " + args(op)).strip();
    }

    /** The arguments alone. */
    public static String args(Op op) {
        if (op instanceof Raced raced) {
            return (args(raced.alone()) + " " + Raced.ARGUMENT + "="
                            + raced.race().text())
                    .strip();
        }
        return Ops.kindOf(op).args().stream()
                .filter(arg -> arg.implied() == null || !Objects.equals(arg.implied(), arg.of(op)))
                .map(arg -> arg.name() + "=" + value(arg, arg.of(op)))
                .collect(Collectors.joining(" "));
    }

    /** Formats an argument: tags and data as a hexadecimal digit, others with {@link ValueText}. */
    public static String value(OpKind.Arg arg, @Nullable Object value) {
        boolean digit = arg.name().equals("tag") || arg.name().equals("data");
        return digit && value instanceof Integer n ? Integer.toHexString(n) : ValueText.text(value);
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
            text += switch (access.access()) {
                        case LOAD -> " while a load marks ";
                        case STORE -> " while a store marks ";
                        case GUP -> " while GUP-fast reads ";
                    }
                    + access.va();
        }
        return Raced.hasLockRace(op) ? text + " while another CPU holds a lock of the design" : text;
    }
}
