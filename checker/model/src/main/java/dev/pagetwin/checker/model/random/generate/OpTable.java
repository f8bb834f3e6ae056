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
 * A table of all steps of one operation, such as mmap, from which a {@link Generator} draws at random. A <em>step</em>
 * is the operation with a value for each argument. A step is <em>enabled</em> if the specification accepts it in the
 * current state. Thread-safe.
 *
 * <p>The steps are numbered in a mixed radix, with one digit for each argument and the first argument as the lowest
 * digit. With 2 processes and 4 addresses, the step with process 1 and address 3 has the number 1 + 2 * 3 = 7. A step
 * is built when it is first drawn, so a table costs little however many steps it has.
 *
 * <p><em>Content</em> arguments, such as the tag to store, have no influence on whether a step is enabled. So they have
 * no digit, and are drawn only once an enabled step has been found.
 */
final class OpTable {
    /** The names of the content arguments. */
    private static final Set<String> CONTENT_ARGUMENTS = Set.of("data", "tag", "granule", "granules", "objects");

    /** The most steps that {@link #findEnabledStep} looks at. */
    private static final int MAX_TRIES = 24;

    /** The size of the largest table that caches its steps. */
    private static final int MAX_CACHED = 4096;

    /**
     * A search advances by this many steps, and wraps around. The stride is a prime larger than any radix, so it shares
     * no factor with the table's size. The search therefore visits no step twice.
     */
    private static final long STRIDE = 1_000_003;

    private final OpKind kind;

    /** The possible values of each argument. */
    private final List<List<@Nullable Object>> values;

    /** The radix of each argument's digit: its number of values, or 1 for content. */
    private final int[] radices;

    /** The number of steps. */
    private final int size;

    /**
     * The reasons for rejecting a step that usually depend on its first argument alone. For example, "no such process"
     * rejects all steps of that process.
     */
    private final Set<Rejection> firstArgumentRejections;

    private final boolean hasContent;

    /** Whether some argument can inject a failure, such as a failed allocation. */
    private final boolean canFail;

    private final boolean continuesCall;

    /** The steps built so far, by number. Empty if the table is too large to cache. */
    private final @Nullable Op[] cache;

    /** @param values the values of each argument; none of the lists is empty */
    OpTable(OpKind kind, List<List<@Nullable Object>> values) {
        this.kind = kind;
        this.values = values;
        this.radices = new int[values.size()];
        long product = 1;
        boolean content = false;
        for (int i = 0; i < radices.length; i++) {
            boolean isContent = CONTENT_ARGUMENTS.contains(kind.args().get(i).name());
            radices[i] = isContent ? 1 : values.get(i).size();
            product = Math.min(Integer.MAX_VALUE, product * radices[i]);
            content |= isContent;
        }
        this.firstArgumentRejections = FirstArgumentRejections.forKind(kind);
        this.size = (int) product;
        this.hasContent = content;
        this.canFail = kind.args().stream().anyMatch(Weights::canInjectFailure);
        // Only a step that continues a call can be rejected with NO_SUCH_CALL.
        this.continuesCall = kind.rejections().contains(Rejection.NO_SUCH_CALL);
        this.cache = new Op[size <= MAX_CACHED ? size : 0];
    }

    OpKind kind() {
        return kind;
    }

    /** Whether the operation continues a system call or page fault that an earlier step has begun. */
    boolean continuesCall() {
        return continuesCall;
    }

    /** Whether the table has this step, which must belong to the table's operation. */
    boolean contains(Op op) {
        for (int i = 0; i < radices.length; i++) {
            Object value = kind.args().get(i).of(op);
            if (values.get(i).stream().noneMatch(listed -> Objects.equals(listed, value))) {
                return false;
            }
        }
        return true;
    }

    /** A random step, enabled or not. Each content argument has its first value. */
    Op randomStep(RandomNumbers random) {
        return stepWithNumber(random.nextInt(size));
    }

    /**
     * Searches a random sample of the table for a step that is enabled in state {@code m}, and that {@code allowed}
     * accepts. Returns null if the sample has none.
     *
     * @param mayFail whether the step may inject a failure, such as a failed allocation
     */
    @Nullable
    Op findEnabledStep(Machine m, Predicate<Op> allowed, boolean mayFail, RandomNumbers random) {
        int firstValueCount = radices[0];
        // One bit for each value of the first argument. A set bit means that all steps with that value are rejected.
        long rejectedFirstValues = 0;
        int number = random.nextInt(size);
        // The search also stops once every value of the first argument is known to be rejected.
        for (int tries = Math.min(size, MAX_TRIES);
                tries > 0 && Long.bitCount(rejectedFirstValues) < firstValueCount;
                tries--) {
            number = (int) ((number + STRIDE) % size);
            // The first argument is the lowest digit of the number. If it has more values than a long has bits, no bit
            // is used, and no step is skipped.
            long firstValueBit =
                    firstValueCount <= FirstArgumentRejections.MAX_VALUES ? 1L << (number % firstValueCount) : 0;
            if ((rejectedFirstValues & firstValueBit) != 0) {
                continue;
            }
            Op op = stepWithNumber(number);
            // guard() returns the reason why the specification rejects the step, or null if the step is enabled.
            Rejection rejection = op.guard(m);
            if (rejection == null) {
                Op complete = withContent(op, random);
                boolean injectsUnwantedFailure = !mayFail && canFail && Weights.injectsFailure(op);
                if (!injectsUnwantedFailure && allowed.test(complete)) {
                    return complete;
                }
            } else if (firstArgumentRejections.contains(rejection)
                    && FirstArgumentRejections.forStep(kind, op).contains(rejection)) {
                // The rejection is due to the first argument alone, so skip the other steps with the same value.
                // (The set is a quick check, and forStep() rules out the few exceptions.)
                rejectedFirstValues |= firstValueBit;
            }
        }
        return null;
    }

    private Op stepWithNumber(int number) {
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

    /** Returns the step with random values for its content arguments. */
    private Op withContent(Op op, RandomNumbers random) {
        if (!hasContent) {
            return op;
        }
        List<@Nullable Object> arguments = new ArrayList<>(radices.length);
        for (int i = 0; i < radices.length; i++) {
            // A radix of 1 means a content argument, or an argument with only one value.
            arguments.add(
                    radices[i] == 1
                            ? random.pick(values.get(i))
                            : kind.args().get(i).of(op));
        }
        return kind.make(arguments);
    }
}
