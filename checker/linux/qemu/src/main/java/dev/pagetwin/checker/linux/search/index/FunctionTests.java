package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The tests that have entered one kernel function, as the {@link IndexBuilder} collects them. The instructions that a
 * test ran within the function are its <em>path</em>. For each path, this class keeps:
 *
 * <ul>
 *   <li>the cheapest transition that took it;
 *   <li>if the path was the first to run some instruction, each transition that brings a new <em>feature</em> to the
 *       path. A feature is a type of call, or a value of the start state such as {@code folio=pmd}. One transition is
 *       not enough, since a bug may show only with some features;
 *   <li>the first saved counterexample that took it.
 * </ul>
 */
final class FunctionTests {
    /** Once a function has this many paths, a further one is kept only if it runs new instructions. */
    private static final int MAX_PATHS = 64;

    /**
     * The added cost of a transition that the specification does not judge. It exceeds any real number of steps, so a
     * judged transition always counts as cheaper.
     */
    private static final long UNCHECKED_COST = 1L << 32;

    /** The added cost of a transition with an injected failure. Such a transition is worse than any unjudged one. */
    private static final long INJECTED_COST = 2 * UNCHECKED_COST;

    /** The added cost of a transition without a call of its own, which is the worst of all. */
    private static final long NO_CALL_COST = 4 * UNCHECKED_COST;

    /**
     * A transition that the index may keep.
     *
     * @param after the state whose last move is the call
     * @param features a bit for each {@link Dimension.Value}, followed by a bit for each type of call. Empty for a
     *     transition that has one of the added costs above
     */
    record Candidate(State after, boolean hasNoCall, long cost, BitSet features) {
        static Candidate of(Transition transition) {
            long penalty = (transition.hasNoCall() ? NO_CALL_COST : 0)
                    + (transition.move().hasInjectedFailure() ? INJECTED_COST : 0)
                    + (transition.program().uses(Arg.UNCHECKED) ? UNCHECKED_COST : 0);
            BitSet features = new BitSet();
            boolean isOrdinary = penalty == 0;
            if (isOrdinary) {
                transition.from().start().values().forEach(value -> features.set(value.id()));
                features.set(Dimension.VALUES.size() + transition.move().type().ordinal());
            }
            long cost = penalty + transition.steps() + transition.complexity();
            return new Candidate(transition.from().then(transition.move()), transition.hasNoCall(), cost, features);
        }
    }

    /** The instructions that the candidates of all functions have run so far. */
    static final class KnownCode {
        private final BitSet ranByCalls = new BitSet();
        private final BitSet ranByAnyTransition = new BitSet();

        /**
         * Marks code as run, and returns whether any of it is new. For a candidate with a call of its own, code is also
         * new if only candidates without a call have run it, since a single call is the better test.
         */
        boolean addAndTellIfNew(Code code, Candidate candidate) {
            boolean isNewToAll = code.addToAndReportGrowth(ranByAnyTransition);
            return candidate.hasNoCall ? isNewToAll : code.addToAndReportGrowth(ranByCalls);
        }
    }

    /** The transitions that are kept for one path through a function. */
    private static final class FunctionPath {
        /** The candidates that each brought a new feature to this path. */
        final List<Candidate> withNewFeature = new ArrayList<>();
        /** The features of all candidates on this path so far. */
        final BitSet features = new BitSet();

        Candidate cheapest;
        /** Whether this path was the first to run some instruction. */
        boolean ranNewCode;

        FunctionPath(Candidate first) {
            this.cheapest = first;
        }

        /** Keeps a candidate if it has a feature that is new on this path, and the path has run new code. */
        void keepIfNewFeature(Candidate candidate) {
            int known = features.cardinality();
            features.or(candidate.features);
            if (ranNewCode && features.cardinality() > known) {
                withNewFeature.add(candidate);
            }
        }
    }

    /** The key is the hash of the path, {@link Code#pathHash}. */
    private final Map<Integer, FunctionPath> paths = new LinkedHashMap<>();

    /** For the hash of each path, the number of the first counterexample that took it. */
    private final Map<Integer, Integer> counterexampleByPath = new LinkedHashMap<>();

    /** Records that a candidate ran {@code code}, which lies within the function. */
    void addTransition(Code code, Candidate candidate, KnownCode knownCode) {
        FunctionPath path = paths.get(code.pathHash());
        if (path == null) {
            boolean ranNewCode = knownCode.addAndTellIfNew(code, candidate);
            // A new path without new instructions is dropped if the function has enough paths. It is also dropped for
            // a transition without a call of its own, whose "path" is only the union of the paths of many calls.
            if (!ranNewCode && (candidate.hasNoCall || paths.size() >= MAX_PATHS)) {
                return;
            }
            path = new FunctionPath(candidate);
            path.ranNewCode = ranNewCode;
            paths.put(code.pathHash(), path);
        } else if (candidate.cost < path.cheapest.cost) {
            path.cheapest = candidate;
            path.ranNewCode |= knownCode.addAndTellIfNew(code, candidate);
        }
        path.keepIfNewFeature(candidate);
    }

    /**
     * Returns the kept transitions, each as the state after its call. First comes the cheapest program of each path,
     * beginning with the paths that ran new code. Then come the programs with new features, one from each path in turn.
     */
    List<State> programs() {
        List<FunctionPath> sorted = new ArrayList<>(paths.values());
        // False sorts before true, so the paths that ran new code come first.
        sorted.sort(Comparator.comparing((FunctionPath path) -> !path.ranNewCode)
                .thenComparingLong(path -> path.cheapest.cost));
        List<Candidate> kept = new ArrayList<>();
        sorted.forEach(path -> kept.add(path.cheapest));
        kept.addAll(Index.interleave(
                sorted.stream().map(path -> path.withNewFeature).toList()));
        return kept.stream().map(Candidate::after).toList();
    }

    /** Records that the counterexample with this number ran {@code code}, which lies within the function. */
    void addCounterexample(Code code, int number) {
        counterexampleByPath.putIfAbsent(code.pathHash(), number);
    }

    /** Returns the number of one counterexample for each path. */
    int[] counterexampleNumbers() {
        return counterexampleByPath.values().stream()
                .mapToInt(Integer::intValue)
                .toArray();
    }
}
