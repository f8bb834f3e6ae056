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

/** The registry of the model's operation types. */
public final class Ops {
    /**
     * The packages of the operations, in reading order. Each package depends only on the packages before it, and on the
     * package {@code shared}.
     */
    public static final List<String> CHAPTERS =
            List.of("access", "vma", "swap", "fork", "migrate", "large", "shmem", "tagstorage");

    /**
     * The ordinary operation types, in the order of the {@code permits} clause of {@link Op}. Searches try them in this
     * order. {@link Bulk} and {@link Raced} are left out.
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

    /** For a {@link Raced}, the kind of the operation that it wraps. */
    public static OpKind kindOf(Op op) {
        return kindOf(Raced.withoutRace(op).getClass());
    }

    /** @throws IllegalArgumentException if the class is not that of one of the {@link #KINDS} or {@link #BULK_KINDS} */
    public static OpKind kindOf(Class<? extends Op> type) {
        OpKind kind = BY_TYPE.get(type);
        if (kind == null) {
            throw new IllegalArgumentException("not an operation: " + type);
        }
        return kind;
    }

    public static @Nullable OpKind named(String name) {
        return BY_NAME.get(name);
    }

    /** Every ordinary operation, with every combination of arguments, whose preconditions hold in this state. */
    public static List<Op> enabled(Machine m) {
        return KINDS.stream()
                .flatMap(kind -> kind.all(m.bounds()).stream())
                .filter(op -> op.guard(m) == null)
                .toList();
    }
}
