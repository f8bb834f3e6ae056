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
 * The operations of one kind that a generator may choose, by number. An operation is built when it is first drawn, so a
 * table costs little however many it has. Thread-safe.
 */
final class OpTable {
    /** The arguments that say what is stored. No guard reads them, so they are drawn last. */
    private static final Set<String> CONTENT = Set.of("data", "tag", "granule", "granules", "objects");

    /** The most guards that one draw evaluates. */
    private static final int TRIES = 24;

    private static final int MAX_CACHED = 4096;

    /** A prime above every number of values, so that stepping by it visits each operation once. */
    private static final long STRIDE = 1_000_003;

    private final OpKind kind;
    private final List<List<@Nullable Object>> values;

    /** The number of values of each argument, or 1 for content. An operation's number has these as its digits. */
    private final int[] radices;

    private final int size;
    private final Set<Rejection> scoped;
    private final boolean hasContent;
    private final boolean canFail;
    private final boolean continuesCall;
    private final @Nullable Op[] cache;

    /** @param values the values of each argument; none of the lists is empty */
    OpTable(OpKind kind, List<List<@Nullable Object>> values) {
        this.kind = kind;
        this.values = values;
        this.radices = new int[values.size()];
        long product = 1;
        boolean content = false;
        for (int i = 0; i < radices.length; i++) {
            boolean isContent = CONTENT.contains(kind.args().get(i).name());
            radices[i] = isContent ? 1 : values.get(i).size();
            product = Math.min(Integer.MAX_VALUE, product * radices[i]);
            content |= isContent;
        }
        this.scoped = RejectionScope.of(kind);
        this.size = (int) product;
        this.hasContent = content;
        this.canFail = kind.args().stream().anyMatch(Weights::canInjectFailure);
        this.continuesCall = kind.rejections().contains(Rejection.NO_SUCH_CALL);
        this.cache = new Op[size <= MAX_CACHED ? size : 0];
    }

    OpKind kind() {
        return kind;
    }

    /** Whether the operations are rejected while no process is in a call. */
    boolean continuesCall() {
        return continuesCall;
    }

    /** Whether the table has this operation, which must be of its kind. */
    boolean contains(Op op) {
        for (int i = 0; i < radices.length; i++) {
            Object value = kind.args().get(i).of(op);
            if (values.get(i).stream().noneMatch(listed -> Objects.equals(listed, value))) {
                return false;
            }
        }
        return true;
    }

    /** Any operation, enabled or not, with the simplest content. */
    Op any(RandomNumbers random) {
        return get(random.nextInt(size));
    }

    /** An operation that is enabled and allowed, or null if a sample has none. */
    @Nullable
    Op enabled(Machine m, Predicate<Op> allowed, boolean mayFail, RandomNumbers random) {
        int subjects = radices[0];
        long hopeless = 0;
        int number = random.nextInt(size);
        for (int tries = Math.min(size, TRIES); tries > 0 && Long.bitCount(hopeless) < subjects; tries--) {
            number = (int) ((number + STRIDE) % size);
            long subject = subjects <= RejectionScope.MAX ? 1L << number % subjects : 0;
            if ((hopeless & subject) != 0) {
                continue;
            }
            Op op = get(number);
            Rejection rejection = op.guard(m);
            if (rejection == null) {
                Op complete = withContent(op, random);
                if ((mayFail || !canFail || !Weights.injectsFailure(op)) && allowed.test(complete)) {
                    return complete;
                }
            } else if (scoped.contains(rejection) && RejectionScope.of(kind, op).contains(rejection)) {
                hopeless |= subject;
            }
        }
        return null;
    }

    private Op get(int number) {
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

    private Op withContent(Op op, RandomNumbers random) {
        if (!hasContent) {
            return op;
        }
        List<@Nullable Object> arguments = new ArrayList<>(radices.length);
        for (int i = 0; i < radices.length; i++) {
            arguments.add(
                    radices[i] == 1
                            ? random.pick(values.get(i))
                            : kind.args().get(i).of(op));
        }
        return kind.make(arguments);
    }
}
