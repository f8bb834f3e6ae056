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

/** The registry of operation types. */
public final class Ops {
    /**
     * The packages of the operations, called chapters, in reading order. Each uses only {@code shared} and earlier
     * ones.
     */
    public static final List<String> CHAPTERS =
            List.of("access", "vma", "swap", "fork", "migrate", "large", "shmem", "tagstorage");

    /**
     * All operation types, in the order of the {@code permits} clause of {@link Op}. Searches try them in this order.
     */
    public static final List<OpKind> KINDS = Arrays.stream(Op.class.getPermittedSubclasses())
            .filter(type -> type != Raced.class && type != Bulk.class)
            .map(type -> new OpKind(type.asSubclass(Op.class)))
            .toList();

    /** The {@link Bulk} calls. A file may have them beside the {@link #KINDS}. */
    public static final List<OpKind> BULK_KINDS = Arrays.stream(Bulk.class.getPermittedSubclasses())
            .map(type -> new OpKind(type.asSubclass(Op.class)))
            .toList();

    private static final Map<Class<? extends Op>, OpKind> BY_TYPE = Stream.concat(KINDS.stream(), BULK_KINDS.stream())
            .collect(Collectors.toUnmodifiableMap(OpKind::type, Function.identity()));
    private static final Map<String, OpKind> BY_NAME = Stream.concat(KINDS.stream(), BULK_KINDS.stream())
            .collect(Collectors.toUnmodifiableMap(OpKind::name, Function.identity()));

    private Ops() {}

    /** The kind of an operation. A race does not change it. */
    public static OpKind kindOf(Op op) {
        return kindOf(Raced.without(op).getClass());
    }

    /**
     * The kind whose operations are of this class.
     *
     * @throws IllegalArgumentException if {@link Op} does not permit the class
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

    /** Every step the machine can take, with all its choices. */
    public static List<Op> enabled(Machine m) {
        return KINDS.stream()
                .flatMap(kind -> kind.all(m.bounds()).stream())
                .filter(op -> op.guard(m) == null)
                .toList();
    }
}
