package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.search.Weights;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The operations of one preset, from which jqwik draws a chain. The specification's guards are the preconditions. A
 * few steps break their guard on purpose, since the implementation must reject them too.
 *
 * <p>A chain is drawn on the specification alone, before it runs. So it depends on jqwik's seed and not on the design,
 * and jqwik can rerun a failing chain after the design has changed.
 */
final class Operations {
    /** The most guards that one draw evaluates. A large preset has millions of operations of one kind. */
    private static final int BATCH = 64;

    /** Draws of a kind before a state counts as stuck. */
    private static final int MAX_DRAWS = 200;

    /** The kinds among whose rejected operations one is chosen. */
    private static final int REJECTED_KINDS = 8;

    private final Preset preset;
    private final List<Kind> kinds;

    /** The operations of one kind, in batches. */
    private record Kind(OpKind type, RandomGenerator<List<Op>> batches) {
        static Kind of(List<Op> ops) {
            // Each batch gets a fair sample of every argument.
            List<Op> mixed = new ArrayList<>(ops);
            Collections.shuffle(mixed, new Random(0));
            int count = (mixed.size() + BATCH - 1) / BATCH;
            List<List<Op>> batches = new ArrayList<>();
            for (long i = 0; i < count; i++) {
                batches.add(mixed.subList((int) (i * mixed.size() / count), (int) ((i + 1) * mixed.size() / count)));
            }
            return new Kind(Ops.kindOf(ops.get(0)), Arbitraries.of(batches).generator(1));
        }
    }

    Operations(Preset preset, Predicate<Op> allowed) {
        this.preset = preset;
        this.kinds = preset.alphabet().stream()
                .map(ops -> ops.stream().filter(allowed).toList())
                .filter(ops -> !ops.isEmpty())
                .map(Kind::of)
                .toList();
        if (kinds.isEmpty()) {
            throw new BadInput("preset " + preset.name() + ": found no allowed operation, expected at least one");
        }
    }

    Preset preset() {
        return preset;
    }

    List<OpKind> kinds() {
        return kinds.stream().map(Kind::type).toList();
    }

    /** Draws at most {@code maxSteps} operations. */
    List<Op> chain(Random random, int maxSteps) {
        return new Draw(random, kinds).chain(Machine.boot(preset.bounds()), maxSteps);
    }

    private static <T> T draw(Arbitrary<T> arbitrary, Random random) {
        return arbitrary.generator(1).next(random).value();
    }

    /**
     * The draws of one chain. Each chain has its own weights, as in swarm testing: many bugs need a long sequence that
     * some other operation would undo.
     */
    private static final class Draw {
        private final Random random;
        private final RandomGenerator<Kind> weightedKind;
        private final RandomGenerator<Kind> anyKind;
        private final RandomGenerator<Boolean> breaksGuard;

        /** How much more often an allocation succeeds than it fails. */
        private final int successWeight;

        Draw(Random random, List<Kind> kinds) {
            boolean races = draw(oneIn(3), random);
            this.random = random;
            this.weightedKind = weighted(kinds, races, random).generator(1);
            this.anyKind = Arbitraries.of(kinds).generator(1);
            this.breaksGuard = oneIn(races ? 8 : 25).generator(1);
            this.successWeight = draw(Arbitraries.of(2, 10, 20), random);
        }

        private static Arbitrary<Boolean> oneIn(int n) {
            return Arbitraries.frequency(Tuple.of(n - 1, false), Tuple.of(1, true));
        }

        /** Makes some kernel paths rare. With {@code races}, calls stay unfinished for long. */
        private static Arbitrary<Kind> weighted(List<Kind> kinds, boolean races, Random random) {
            Arbitrary<Integer> factor = Arbitraries.frequency(Tuple.of(3, 8), Tuple.of(1, 1));
            Map<String, Integer> factors = new HashMap<>();
            List<Tuple2<Integer, Kind>> weights = new ArrayList<>();
            for (Kind kind : kinds) {
                int weight = races ? Weights.withRaces(kind.type()) : Weights.of(kind.type());
                weight *= factors.computeIfAbsent(kind.type().path(), path -> draw(factor, random));
                weights.add(Tuple.of(weight, kind));
            }
            return Arbitraries.frequency(weights);
        }

        List<Op> chain(Machine boot, int maxSteps) {
            Arbitrary<Integer> lengths = Arbitraries.integers()
                    .between(Math.max(1, maxSteps / 4), maxSteps)
                    .withDistribution(RandomDistribution.uniform());
            List<Op> ops = new ArrayList<>();
            Machine machine = boot;
            for (int left = draw(lengths, random); left > 0; left--) {
                Op op = breaksGuard.next(random).value() ? null : enabled(machine);
                if (op == null) {
                    op = rejected(machine);
                }
                ops.add(op);
                machine = op.apply(machine).machine();
            }
            return ops;
        }

        private @Nullable Op enabled(Machine machine) {
            List<Tuple2<Integer, Op>> enabled = new ArrayList<>();
            for (int i = 0; i < MAX_DRAWS && enabled.isEmpty(); i++) {
                for (Op op : batch(weightedKind)) {
                    if (op.guard(machine) == null) {
                        enabled.add(Tuple.of(Weights.injectsFailure(op) ? 1 : successWeight, op));
                    }
                }
            }
            return enabled.isEmpty() ? null : draw(Arbitraries.frequency(enabled), random);
        }

        /** Prefers a rejection for contention to one for a missing object, and that to no rejection. */
        private Op rejected(Machine machine) {
            List<Tuple2<Integer, Op>> ops = new ArrayList<>();
            for (int i = 0; i < REJECTED_KINDS; i++) {
                List<Op> batch = batch(anyKind);
                for (Op op : batch) {
                    Rejection reason = op.guard(machine);
                    ops.add(Tuple.of(BATCH / batch.size() << 4 * Weights.interest(reason), op));
                }
            }
            return draw(Arbitraries.frequency(ops), random);
        }

        private List<Op> batch(RandomGenerator<Kind> kind) {
            return kind.next(random).value().batches().next(random).value();
        }
    }
}
