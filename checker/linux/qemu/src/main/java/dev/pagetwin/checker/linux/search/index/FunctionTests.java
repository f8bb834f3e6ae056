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
 * Selects a few cheap tests that together exercise one kernel function. The {@link IndexBuilder} stores them, so that a
 * later patch to the function can be tested at once. A test is either a saved counterexample or a {@link Transition}:
 * one system call, made in one state of memory.
 *
 * <p>The instructions that a test ran within the function are its <em>path</em>. For each path, this class keeps:
 *
 * <ul>
 *   <li>The cheapest transition that took it.
 *   <li>Each transition that brings a new <em>feature</em> to the path, since a bug may show only with some features. A
 *       feature is a type of call, or a property of the memory at the start of the test, such as {@code folio=pmd}.
 *       These transitions are kept only for a path that was the first to run some instruction.
 *   <li>The first saved counterexample that took it.
 * </ul>
 */
final class FunctionTests {
    /** Once a function has this many paths, a further one is kept only if it runs new instructions. */
    private static final int MAX_PATHS = 64;

    /**
     * The penalty for a transition whose results are not checked against the specification. It exceeds any real cost,
     * so a checked transition always counts as cheaper.
     */
    private static final long UNCHECKED_COST = 1L << 32;

    /** The penalty for a transition with an injected failure. Such a transition is worse than any unchecked one. */
    private static final long INJECTED_COST = 2 * UNCHECKED_COST;

    /** The penalty for a transition that only builds its state, and tests no call. This is the worst of all. */
    private static final long NO_CALL_COST = 4 * UNCHECKED_COST;

    /**
     * A transition that may be kept.
     *
     * @param after the state after the tested call. A {@link State} lists the calls that lead to it, so it is enough to
     *     repeat the test
     * @param cost the work of running the transition, plus the complexity of its state, plus the penalties above
     * @param features a bit for each possible property of the memory ({@link Dimension.Value}), followed by a bit for
     *     each type of call. Empty for a transition that has a penalty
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
         * Marks code as run, and returns whether any of it is new. A candidate that tests a call is the better test. So
         * it is compared only with the other candidates that test a call, whereas one without a call is compared with
         * all.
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
            // A new path without new instructions is dropped if the function has enough paths. It is also dropped if
            // the transition tests no call: its "path" then only merges the paths of all the calls that build the
            // state.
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
     * Returns the kept transitions, each as the state after its call. First comes the cheapest transition of each path,
     * beginning with the paths that ran new code. Then come the transitions with new features, one from each path in
     * turn.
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
