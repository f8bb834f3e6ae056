package dev.pagetwin.spec.op.catalog;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes one type of operation of the kernel model, so that the checker can print, parse and enumerate the
 * operations of that type. Each type is a Java record, which this class reads by reflection. For example,
 * {@code record AddToSwap(Pfn page, SlotId slot)} in class {@code Reclaim} has the name {@code reclaim.add-to-swap} and
 * the arguments {@code page} and {@code slot}.
 */
public final class OpKind {
    private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z])(?=[A-Z])");

    private final Class<? extends Op> type;
    private final String name;
    private final String path;
    private final List<Arg> args;

    // These are loaded on first use, since reflection on all kinds would slow the start of short commands.
    private @Nullable Operation annotation;
    private @Nullable Ends ends;
    private volatile @Nullable Constructor<? extends Op> constructor;

    OpKind(Class<? extends Op> type) {
        this.type = type;
        Class<?> outer = type.getEnclosingClass();
        this.path = toKebabCase((outer == null ? type : outer).getSimpleName());
        this.name = outer == null ? path : path + "." + toKebabCase(type.getSimpleName());
        this.args = Arrays.stream(type.getRecordComponents()).map(Arg::new).toList();
    }

    public static String toKebabCase(String name) {
        return WORD_BOUNDARY.matcher(name).replaceAll("-").toLowerCase(Locale.ROOT);
    }

    /** The name in counterexample files, such as {@code reclaim.add-to-swap}. */
    public String name() {
        return name;
    }

    /** The kernel code path to which the operation belongs, such as {@code reclaim}: its name up to the dot. */
    public String codePath() {
        return path;
    }

    /** The last part of the operation's package, such as {@code swap}. */
    public String chapter() {
        String packageName = type.getPackageName();
        return packageName.substring(packageName.lastIndexOf('.') + 1);
    }

    public Class<? extends Op> type() {
        return type;
    }

    private Operation annotation() {
        Operation cached = annotation;
        if (cached == null) {
            cached = type.getAnnotation(Operation.class);
            if (cached == null) {
                throw new IllegalStateException(type.getName() + " has no @Operation");
            }
            annotation = cached;
        }
        return cached;
    }

    /** The kernel function that the operation models, such as {@code unuse_pte}; empty for a hardware access. */
    public String kernelFunction() {
        return annotation().kernel();
    }

    public String text() {
        return annotation().text();
    }

    public Actor actor() {
        return annotation().by();
    }

    public Ends ends() {
        Ends cached = ends;
        if (cached == null) {
            cached = annotation().ends();
            ends = cached;
        }
        return cached;
    }

    public List<Arg> args() {
        return args;
    }

    /**
     * The reasons for which the operation's preconditions can fail, in enum order. A {@code Bulk} operation only runs a
     * sequence of other operations, so it has no precondition but a valid range.
     */
    public Set<Rejection> rejections() {
        return Bulk.class.isAssignableFrom(type) ? Set.of(Rejection.OUT_OF_RANGE) : RejectionTable.of(name);
    }

    /**
     * The operation with these arguments, in the order of {@link #args}.
     *
     * @throws IllegalArgumentException if the number or types of the values are wrong
     * @throws IllegalStateException if the record's constructor throws
     */
    public Op make(List<? extends @Nullable Object> values) {
        try {
            Constructor<? extends Op> cached = constructor;
            if (cached == null) {
                cached =
                        type.getDeclaredConstructor(args.stream().map(Arg::type).toArray(Class<?>[]::new));
                // Skips the access check, which would walk the stack on each call.
                cached.setAccessible(true);
                constructor = cached;
            }
            @SuppressWarnings("nullness:argument") // a record's constructor takes null where its component is nullable
            Op op = cached.newInstance(values.toArray());
            return op;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(name, e);
        }
    }

    /** Every operation of this kind within the bounds (the model's sizes). The last argument varies fastest. */
    public List<Op> all(Bounds bounds) {
        return all(bounds, (_, _) -> true);
    }

    /** The number of argument combinations, capped at {@link Integer#MAX_VALUE}. */
    public long count(Bounds bounds) {
        return args().stream()
                .mapToLong(arg -> arg.domain(bounds).size())
                .reduce(1, (a, b) -> Math.min(Integer.MAX_VALUE, a * b));
    }

    public List<Op> all(Bounds bounds, BiPredicate<Arg, @Nullable Object> test) {
        List<List<@Nullable Object>> combinations = List.of(List.of());
        for (Arg arg : args) {
            List<@Nullable Object> values = new ArrayList<>(arg.domain(bounds));
            values.removeIf(value -> !test.test(arg, value));
            List<List<@Nullable Object>> longer = new ArrayList<>();
            for (List<@Nullable Object> prefix : combinations) {
                for (@Nullable Object value : values) {
                    List<@Nullable Object> next = new ArrayList<>(prefix);
                    next.add(value);
                    longer.add(next);
                }
            }
            combinations = longer;
        }
        return combinations.stream().map(this::make).toList();
    }

    @Override
    public String toString() {
        return name;
    }

    public static final class Arg {
        private final RecordComponent component;
        private @Nullable Boolean nullable;

        Arg(RecordComponent component) {
            this.component = component;
        }

        public String name() {
            return component.getName();
        }

        public Class<?> type() {
            return component.getType();
        }

        /** Whether the argument may be null, which files write as {@code none}. */
        public boolean nullable() {
            Boolean cached = nullable;
            if (cached == null) {
                cached = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
                nullable = cached;
            }
            return cached;
        }

        /**
         * @throws IllegalArgumentException if the operation is of another kind
         * @throws IllegalStateException if the record is not public
         */
        public @Nullable Object of(Op op) {
            try {
                return component.getAccessor().invoke(Raced.withoutRace(op));
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(name(), e);
            }
        }

        /** The default value, which counterexample files omit, or null if there is none. */
        public @Nullable Object defaultValue() {
            return switch (name()) {
                case "into" -> 0; // by default, the operation Split splits a folio into order 0
                case "uneven" -> false; // and all its pieces have the same size
                default -> type() == SwapDeviceId.class ? SwapDeviceId.FIRST : null;
            };
        }

        /** Every value within the bounds, in order. For a nullable argument, null comes last. */
        public List<@Nullable Object> domain(Bounds bounds) {
            List<@Nullable Object> values = new ArrayList<>(ArgValues.of(type(), name(), bounds));
            if (nullable()) {
                values.add(null);
            }
            return values;
        }
    }
}
