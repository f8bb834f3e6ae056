package dev.pagetwin.spec.op.catalog;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The registry of the model's operation types. An operation ({@link Op}) is one atomic step of the kernel or of a
 * program, with its arguments. An {@link OpKind} describes one type of operation.
 */
public final class Ops {
    /**
     * The packages of the operations, in reading order. Each package depends only on the packages before it, and on the
     * package {@code shared}.
     */
    public static final List<String> CHAPTERS =
            List.of("access", "vma", "swap", "fork", "migrate", "large", "shmem", "tagstorage");

    /**
     * The ordinary operation types, in the order of the {@code permits} clause of {@link Op}. Searches try them in this
     * order. Two types are left out: {@link Bulk}, and {@link Raced}, which only wraps another operation to add a
     * concurrent action of another CPU.
     */
    public static final List<OpKind> KINDS = Arrays.stream(Op.class.getPermittedSubclasses())
            .filter(type -> type != Raced.class && type != Bulk.class)
            .map(type -> new OpKind(type.asSubclass(Op.class)))
            .toList();

    /**
     * The {@link Bulk} types, each of which does a whole call on many pages at once. Counterexample files may use them
     * as well as the {@link #KINDS}.
     */
    public static final List<OpKind> BULK_KINDS = Arrays.stream(Bulk.class.getPermittedSubclasses())
            .map(type -> new OpKind(type.asSubclass(Op.class)))
            .toList();

    private static final Map<Class<? extends Op>, OpKind> BY_TYPE = Stream.concat(KINDS.stream(), BULK_KINDS.stream())
            .collect(Collectors.toUnmodifiableMap(OpKind::type, Function.identity()));
    private static final Map<String, OpKind> BY_NAME = Stream.concat(KINDS.stream(), BULK_KINDS.stream())
            .collect(Collectors.toUnmodifiableMap(OpKind::name, Function.identity()));

    private Ops() {}

    /** The kind of an operation. For a {@link Raced}, this is the kind of the operation that it wraps. */
    public static OpKind kindOf(Op op) {
        return kindOf(Raced.withoutRace(op).getClass());
    }

    /**
     * The kind whose operations are of this class.
     *
     * @throws IllegalArgumentException if the class is not that of one of the {@link #KINDS} or {@link #BULK_KINDS}
     */
    public static OpKind kindOf(Class<? extends Op> type) {
        OpKind kind = BY_TYPE.get(type);
        if (kind == null) {
            throw new IllegalArgumentException("not an operation: " + type);
        }
        return kind;
    }

    /** The kind with this name, or null. */
    public static @Nullable OpKind named(String name) {
        return BY_NAME.get(name);
    }

    /** Every ordinary operation, with every combination of arguments, whose preconditions hold in this state. */
    public static List<Op> enabled(Machine m) {
        return KINDS.stream()
                .flatMap(kind -> kind.all(m.bounds()).stream())
                .filter(op -> op.guard(m) == null) // null means that no precondition has failed
                .toList();
    }
}
