package dev.pagetwin.checker.model.search;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Generates random operation sequences for the command line. Deterministic for a given seed.
 *
 * <p>Each run draws its own configuration, as in swarm testing: which operations are disabled (in a preset with all
 * optional code paths, half or all of those paths), how soon in-progress operations finish, how often allocations fail,
 * and whether to use only the first few pages, swap slots and addresses so that steps collide. Most runs are short.
 *
 * <p>Most steps are valid. One in {@value #REJECTED_ONE_IN} (one in {@value #REJECTED_ONE_IN_RACES} in runs that
 * favour races) is a near miss that the specification rejects, to catch an implementation that accepts it.
 */
public final class Generator {
    private static final int REJECTED_ONE_IN = 25;
    private static final int REJECTED_ONE_IN_RACES = 8;
    private static final int TRIES = 32;
    private static final int FIRST_ONE_IN = 4;

    private static final int MAX_KINDS = 100;
    private static final int ANYWHERE = Integer.MAX_VALUE;
    private static final int FARTHEST = 3;
    private static final int SHORTEST = 20;
    private static final int CLEANUP_STEPS = 30;
    private static final int LONGEST = 250;
    private static final int STAYS_ONE_IN = 4;
    private static final int CORE_ONE_IN = 2;

    /** A race needs up to six steps of another task, so its window must stay open longer than the weights would let it. */
    private static final int CLOSES_ONE_IN = 8;

    private final List<OpKind> kinds = new ArrayList<>();
    private final List<Candidate[]> candidates = new ArrayList<>();

    /** For each operation kind, bitmaps of the address spaces or pages that occur as its first argument. */
    private final List<long[]> subjects = new ArrayList<>();

    private final List<String> optional;

    /** An operation, with the attributes that a run's configuration filters on. */
    private record Candidate(Op op, boolean fails, int farthest, int subject, Set<Rejection> scoped) {}

    /** Creates a generator for a preset. This enumerates all of its operations, so reuse the instance. */
    public Generator(Preset preset) {
        optional = preset.paths().equals(Preset.MORE)
                ? Preset.MORE.stream().sorted().toList()
                : List.of();
        List<List<Op>> alphabet = preset.alphabet();
        for (int i = 0; i < alphabet.size(); i++) {
            if (!alphabet.get(i).isEmpty()) {
                OpKind kind = Ops.KINDS.get(i);
                kinds.add(kind);
                Candidate[] choices =
                        alphabet.get(i).stream().map(op -> candidate(kind, op)).toArray(Candidate[]::new);
                candidates.add(choices);
                subjects.add(subjects(choices));
            }
        }
    }

    private static Candidate candidate(OpKind kind, Op op) {
        int farthest = 0;
        for (OpKind.Arg arg : kind.args()) {
            Object value = arg.of(op);
            if (value instanceof Id id) {
                farthest = Math.max(farthest, id.index());
            }
        }
        return new Candidate(
                op,
                Weights.injectsFailure(op),
                farthest,
                RejectionScope.subject(kind, op),
                RejectionScope.of(kind, op));
    }

    /**
     * First-argument bitmaps by id limit, the last for no limit. All zero unless every operation starts with an mm or a
     * page.
     */
    private static long[] subjects(Candidate[] choices) {
        long[] subjects = new long[FARTHEST + 2];
        for (Candidate choice : choices) {
            for (int limit = 0; limit < subjects.length; limit++) {
                if (choice.subject() >= 0 && (choice.farthest() <= limit || limit == FARTHEST + 1)) {
                    subjects[limit] |= 1L << choice.subject();
                }
            }
        }
        return Arrays.stream(choices).allMatch(choice -> choice.subject() >= 0) ? subjects : new long[subjects.length];
    }

    /** Starts a run whose configuration is drawn from the seed. */
    public RandomRun randomRun(long seed) {
        return new RandomRun(new RandomNumbers(mix(seed)));
    }

    /** Starts a cleanup run, which finishes in-progress operations and frees memory for the next run. */
    public RandomRun cleanup(long seed) {
        return new RandomRun(new RandomNumbers(mix(seed)), CLEANUP_STEPS);
    }

    /** The steps of one run on the specification alone. */
    public List<Op> trace(Machine boot, long seed) {
        RandomRun randomRun = randomRun(seed);
        List<Op> ops = new ArrayList<>();
        Machine m = boot;
        for (int i = 0; i < randomRun.length(); i++) {
            Op op = randomRun.next(m);
            ops.add(op);
            m = op.apply(m).machine();
        }
        return ops;
    }

    /** Spreads seeds that are close together, as {@link Random} alone does not. This is the mixer of SplitMix64. */
    private static long mix(long seed) {
        long z = seed * 0x9E3779B97F4A7C15L;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    /** One random run: draws each step for the current specification state. */
    public final class RandomRun {
        private final Random random;
        private final int length;
        private final int rejectedOneIn;
        private final int failsOneIn;
        private final int farthest;
        private int misses;

        /** Operation kinds, each repeated according to its weight. */
        private final short[] tickets;

        private RandomRun(Random random, int length) {
            this.random = random;
            this.length = length;
            this.tickets = tickets(kinds.stream().mapToInt(Weights::cleanup).toArray());
            this.rejectedOneIn = ANYWHERE;
            this.failsOneIn = ANYWHERE;
            this.farthest = ANYWHERE;
        }

        private RandomRun(Random random) {
            this.random = random;
            this.length = SHORTEST + random.nextInt(1 + random.nextInt(LONGEST - SHORTEST));
            boolean someOff = random.nextInt(3) == 0;
            boolean races = random.nextInt(3) == 0;
            boolean everyPath = !optional.isEmpty();
            boolean coreOnly = everyPath && random.nextInt(CORE_ONE_IN) == 0;
            Set<String> off = new HashSet<>(optional);
            off.removeIf(path -> !coreOnly && random.nextBoolean());
            Map<String, Boolean> stays = new HashMap<>();
            int[] weights = new int[kinds.size()];
            for (int i = 0; i < weights.length; i++) {
                int weight = races ? Weights.withRaces(kinds.get(i)) : Weights.of(kinds.get(i));
                boolean without = off.contains(kinds.get(i).path());
                if (races && everyPath && Weights.ends(kinds.get(i))) {
                    without |= stays.computeIfAbsent(kinds.get(i).path(), path -> random.nextInt(STAYS_ONE_IN) == 0);
                }
                weights[i] = without || (someOff && random.nextInt(8) == 0) ? 0 : weight;
            }
            this.tickets = tickets(weights);
            this.rejectedOneIn = races ? REJECTED_ONE_IN_RACES : REJECTED_ONE_IN;
            this.failsOneIn = random.nextInt(4) == 0 ? 2 : 10;
            this.farthest = random.nextInt(3) == 0 ? ANYWHERE : 1 + random.nextInt(FARTHEST);
        }

        private static short[] tickets(int[] weights) {
            short[] tickets = new short[Arrays.stream(weights).sum()];
            int end = 0;
            for (int i = 0; i < weights.length; i++) {
                Arrays.fill(tickets, end, end + weights[i], (short) i);
                end += weights[i];
            }
            return tickets;
        }

        /** How many steps the run should have. */
        public int length() {
            return length;
        }

        /** The next step. Falls back to a rejected one if no valid step is found. */
        public Op next(Machine m) {
            if (random.nextInt(rejectedOneIn) == 0) {
                return nearMiss(m);
            }
            Op near = enabled(m, farthest);
            Op op = near == null && farthest < ANYWHERE ? enabled(m, ANYWHERE) : near;
            return op == null ? nearMiss(m) : op;
        }

        private @Nullable Op enabled(Machine m, int limit) {
            for (int kind = 0; kind < MAX_KINDS; kind++) {
                Op op = enabled(m, kind(), limit);
                if (op != null && (!Weights.closesRaceWindow(op, m) || random.nextInt(CLOSES_ONE_IN) == 0)) {
                    return op;
                }
            }
            return null;
        }

        private @Nullable Op enabled(Machine m, int kind, int limit) {
            Candidate[] choices = candidates.get(kind);
            long left = subjects.get(kind)[Math.min(limit, FARTHEST + 1)];
            boolean tells = left != 0;
            int tries = Math.min(TRIES, 2 * choices.length);
            for (int i = 0; i < tries && (!tells || left != 0); i++) {
                Candidate c = pick(choices);
                if (suits(c, limit)) {
                    Rejection rejection = c.op().guard(m);
                    if (rejection == null) {
                        return c.op();
                    }
                    if (tells && c.scoped().contains(rejection)) {
                        left &= ~(1L << c.subject());
                    }
                }
            }
            return null;
        }

        /**
         * Samples a few steps and returns the one with the most interesting rejection, or occasionally the first
         * rejected one. Both choices consume the same random numbers and leave the state unchanged, so later steps are
         * unaffected.
         */
        private Op nearMiss(Machine m) {
            boolean first = ++misses % FIRST_ONE_IN == 0;
            Op best = pick(anyKind()).op();
            int max = Weights.interest(best.guard(m));
            for (int i = 0; i < TRIES; i++) {
                Op op = pick(anyKind()).op();
                int interest = first && max > 0 ? 0 : Weights.interest(op.guard(m));
                if (interest > max) {
                    best = op;
                    max = interest;
                }
            }
            return best;
        }

        private Candidate[] anyKind() {
            return candidates.get(random.nextInt(candidates.size()));
        }

        private Candidate pick(Candidate[] choices) {
            return choices[random.nextInt(choices.length)];
        }

        private boolean suits(Candidate c, int limit) {
            return c.farthest() <= limit && (!c.fails() || random.nextInt(failsOneIn) == 0);
        }

        private int kind() {
            return tickets[random.nextInt(tickets.length)];
        }
    }
}
