package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Selects a few cheap tests that together exercise one kernel function. The {@link IndexBuilder} stores them, so that a
 * later patch to the function can be tested at once. A test is either a saved counterexample or an
 * {@link IndexCandidate}, made from a {@link Transition}: one system call, made in one state of memory.
 *
 * <p>The instructions that a test ran within the function are its <em>path</em>. For each path, this class keeps:
 *
 * <ul>
 *   <li>The cheapest candidate that took it, subject to {@link #MAX_PATHS}.
 *   <li>Each candidate that brings a new <em>feature</em> to the path: a type of call, or a property of the memory. For
 *       example, if the path has been taken only on small pages, then a call with {@code folio=pmd} is kept too,
 *       since a bug may show only there. This is done only for a path that was the first to run some instruction.
 *   <li>The first saved counterexample that took it.
 * </ul>
 */
final class FunctionTests {
    /** Once a function has this many paths, a further one is kept only if it runs new instructions. */
    private static final int MAX_PATHS = 64;

    /** The key is the hash of the path, {@link Code#pathHash}. */
    private final Map<Integer, TestsOfPath> paths = new LinkedHashMap<>();

    /** For the hash of each path, the number of the first counterexample that took it. */
    private final Map<Integer, Integer> counterexampleByPath = new LinkedHashMap<>();

    /** Records that a candidate ran {@code code}, which lies within the function. */
    void addCandidate(Code code, IndexCandidate candidate, KnownCode knownCode) {
        TestsOfPath path = paths.get(code.pathHash());
        if (path == null) {
            addNewPath(code, candidate, knownCode);
            return;
        }
        if (candidate.cost() < path.cheapest.cost()) {
            path.cheapest = candidate;
            path.ranNewCode |= knownCode.addAndTellIfNew(code, candidate);
        }
        path.keepIfNewFeature(candidate);
    }

    /** Keeps a path that no kept candidate has taken, if it is worth keeping. */
    private void addNewPath(Code code, IndexCandidate candidate, KnownCode knownCode) {
        boolean ranNewCode = knownCode.addAndTellIfNew(code, candidate);
        // A candidate without a call has no real path: its code is a mixture from all the calls that build its state.
        boolean isRealPath = !candidate.hasNoCall();
        if (ranNewCode || (isRealPath && paths.size() < MAX_PATHS)) {
            TestsOfPath path = new TestsOfPath(candidate, ranNewCode);
            paths.put(code.pathHash(), path);
            path.keepIfNewFeature(candidate);
        }
    }

    /** Records that the counterexample with this number ran {@code code}, which lies within the function. */
    void addCounterexample(Code code, int number) {
        counterexampleByPath.putIfAbsent(code.pathHash(), number);
    }

    /**
     * Returns the kept candidates, each as the state after its call. First comes the cheapest candidate of each path,
     * beginning with the paths that ran new code. Then come the candidates with new features, one from each path in
     * turn.
     */
    List<State> keptCandidates() {
        List<TestsOfPath> sorted = new ArrayList<>(paths.values());
        // False sorts before true, so the paths that ran new code come first.
        sorted.sort(Comparator.comparing((TestsOfPath path) -> !path.ranNewCode)
                .thenComparingLong(path -> path.cheapest.cost()));
        List<IndexCandidate> kept = new ArrayList<>();
        sorted.forEach(path -> kept.add(path.cheapest));
        kept.addAll(Index.interleave(
                sorted.stream().map(path -> path.withNewFeature).toList()));
        return kept.stream().map(IndexCandidate::after).toList();
    }

    /** Returns the number of one counterexample for each path. */
    int[] counterexampleNumbers() {
        return counterexampleByPath.values().stream()
                .mapToInt(Integer::intValue)
                .toArray();
    }

    /** The candidates that are kept for one path through a function. */
    private static final class TestsOfPath {
        /** The candidates that each brought a new feature to this path. */
        final List<IndexCandidate> withNewFeature = new ArrayList<>();
        /** The features of all candidates on this path so far. */
        final BitSet features = new BitSet();

        IndexCandidate cheapest;
        /** Whether this path was the first to run some instruction. */
        boolean ranNewCode;

        TestsOfPath(IndexCandidate first, boolean ranNewCode) {
            this.cheapest = first;
            this.ranNewCode = ranNewCode;
        }

        /** Keeps a candidate if it has a feature that is new on this path, and the path has run new code. */
        void keepIfNewFeature(IndexCandidate candidate) {
            int known = features.cardinality();
            features.or(candidate.features());
            if (ranNewCode && features.cardinality() > known) {
                withNewFeature.add(candidate);
            }
        }
    }

    /** The instructions that the candidates of all functions have run so far. */
    static final class KnownCode {
        private final BitSet ranByCalls = new BitSet();
        private final BitSet ranByAnyCandidate = new BitSet();

        /**
         * Marks code as run, and returns whether any of it is new. A candidate that tests a call is the better test. So
         * for it, code still counts as new if only candidates without a call have run that code before.
         */
        boolean addAndTellIfNew(Code code, IndexCandidate candidate) {
            boolean isNewToAll = code.addToAndReportGrowth(ranByAnyCandidate);
            return candidate.hasNoCall() ? isNewToAll : code.addToAndReportGrowth(ranByCalls);
        }
    }
}
