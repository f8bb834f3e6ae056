package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * All steps of one operation, numbered and built on first use, so that a table costs little however large it is.
 * Content arguments, such as the tag to store, do not affect whether a step is enabled. So they do not count in the
 * number, and are drawn only for an enabled step. Thread-safe.
 */
final class OpTable {
    private static final Set<String> CONTENT_ARGUMENTS = Set.of("data", "tag", "granule", "granules", "objects");

    /** The most steps that {@link #findEnabledStep} looks at, including those that it skips. */
    private static final int MAX_TRIES = 24;

    /** A large prime that shares no factor with the number of steps, so that a search visits no step twice. */
    private static final long STRIDE = 1_000_003;

    private final OpKind kind;

    private final List<List<@Nullable Object>> values;

    private final NumberedSteps steps;

    private final Set<Rejection> firstArgumentRejections;

    private final boolean canInjectFailure;

    private final boolean continuesCall;

    /** @param values the values of each argument; none of the lists is empty */
    OpTable(OpKind kind, List<List<@Nullable Object>> values) {
        this.kind = kind;
        this.values = values;
        this.steps = new NumberedSteps(kind, values);
        this.firstArgumentRejections = FirstArgumentRejections.forKind(kind);
        this.canInjectFailure = kind.args().stream().anyMatch(Weights::canInjectFailure);
        // Only a step that continues a call can be rejected with NO_SUCH_CALL.
        this.continuesCall = kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

    OpKind kind() {
        return kind;
    }

    boolean continuesCall() {
        return continuesCall;
    }

    /** The step must belong to the table's operation. */
    boolean contains(Op op) {
        for (int i = 0; i < values.size(); i++) {
            Object value = kind.args().get(i).of(op);
            if (values.get(i).stream().noneMatch(listed -> Objects.equals(listed, value))) {
                return false;
            }
        }
        return true;
    }

    /** A random step, enabled or not, in which each content argument has its first value. */
    Op randomStep(RandomNumbers random) {
        return steps.get(random.nextInt(steps.count));
    }

    /**
     * Searches a random sample, and skips the first arguments that a rejection has ruled out. Null if it finds none.
     */
    @Nullable
    Op findEnabledStep(Machine m, Predicate<Op> allowed, boolean mayFail, RandomNumbers random) {
        // A long serves as the set, so that the search allocates none.
        long ruledOut = 0;
        int number = random.nextInt(steps.count);
        int tries = Math.min(steps.count, MAX_TRIES);
        for (int i = 0; i < tries && !hasEveryFirstArgument(ruledOut); i++) {
            number = (int) ((number + STRIDE) % steps.count);
            if (hasFirstArgumentOf(ruledOut, number)) {
                continue;
            }
            Op op = steps.get(number);
            Rejection rejection = op.guard(m);
            if (rejection == null) {
                // The step is enabled.
                Op withContent = steps.withRandomContent(op, random);
                if ((mayFail || !injectsFailure(op)) && allowed.test(withContent)) {
                    return withContent;
                }
            } else if (isDueToFirstArgumentAlone(rejection, op)) {
                ruledOut = plusFirstArgumentOf(ruledOut, number);
            }
        }
        return null;
    }

    private boolean injectsFailure(Op op) {
        return canInjectFailure && Weights.injectsFailure(op);
    }

    private boolean isDueToFirstArgumentAlone(Rejection rejection, Op op) {
        if (!firstArgumentRejections.contains(rejection)) {
            return false;
        }
        // A few steps are exceptions. If an uneven split of a folio is rejected, another split of it may still succeed.
        return FirstArgumentRejections.forStep(kind, op).contains(rejection);
    }

    // ---- a set of values of the first argument, stored in a long: bit n stands for the nth value

    private boolean hasEveryFirstArgument(long set) {
        return Long.bitCount(set) >= steps.valuesOfFirstArgument();
    }

    private boolean hasFirstArgumentOf(long set, int stepNumber) {
        return (set & (1L << steps.indexOfFirstArgument(stepNumber))) != 0;
    }

    /** If a long has too few bits for the values, the set stays empty, and the search skips no step. */
    private long plusFirstArgumentOf(long set, int stepNumber) {
        boolean fitsInLong = steps.valuesOfFirstArgument() <= FirstArgumentRejections.MAX_VALUES;
        return fitsInLong ? set | (1L << steps.indexOfFirstArgument(stepNumber)) : set;
    }

    /** Numbers the steps in a mixed radix, with one digit for each argument, the first the lowest. */
    private static final class NumberedSteps {
        private static final int MAX_CACHED = 4096;

        final int count;

        private final OpKind kind;
        private final List<List<@Nullable Object>> values;

        /** The radix of each argument's digit: its number of values, or 1 for content. */
        private final int[] radices;

        private final boolean hasContent;

        /** Needs no lock: steps are immutable, so at worst two threads build the same step. */
        private final @Nullable Op[] cache;

        NumberedSteps(OpKind kind, List<List<@Nullable Object>> values) {
            this.kind = kind;
            this.values = values;
            this.radices = new int[values.size()];
            long product = 1;
            boolean foundContent = false;
            for (int i = 0; i < radices.length; i++) {
                boolean isContent =
                        CONTENT_ARGUMENTS.contains(kind.args().get(i).name());
                radices[i] = isContent ? 1 : values.get(i).size();
                product = Math.min(Integer.MAX_VALUE, product * radices[i]);
                foundContent |= isContent;
            }
            this.count = (int) product;
            this.hasContent = foundContent;
            this.cache = new Op[count <= MAX_CACHED ? count : 0];
        }

        int valuesOfFirstArgument() {
            return radices[0];
        }

        int indexOfFirstArgument(int number) {
            return number % radices[0];
        }

        Op get(int number) {
            if (cache.length == 0) {
                return build(number);
            }
            Op op = cache[number];
            if (op == null) {
                op = build(number);
                cache[number] = op;
            }
            return op;
        }

        private Op build(int number) {
            List<@Nullable Object> arguments = new ArrayList<>(radices.length);
            int rest = number;
            for (int i = 0; i < radices.length; i++) {
                arguments.add(values.get(i).get(rest % radices[i]));
                rest /= radices[i];
            }
            return kind.make(arguments);
        }

        Op withRandomContent(Op op, RandomNumbers random) {
            if (!hasContent) {
                return op;
            }
            List<@Nullable Object> arguments = new ArrayList<>(radices.length);
            for (int i = 0; i < radices.length; i++) {
                // A content argument has radix 1. So has an argument with a single value, which the draw then returns.
                boolean isDrawn = radices[i] == 1;
                OpKind.Arg argument = kind.args().get(i);
                arguments.add(isDrawn ? random.pick(values.get(i)) : argument.of(op));
            }
            return kind.make(arguments);
        }
    }
}
