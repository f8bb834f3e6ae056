package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Selects a few cheap tests that together exercise one function. For each path through it, these are the cheapest
 * candidate and the first counterexample. A path that ran new code also keeps each candidate with a new type of call or
 * property of the memory, since a bug may show only there.
 */
final class FunctionTests {
    /** Once a function has this many paths, a further one is kept only if it runs new instructions. */
    private static final int MAX_PATHS = 64;

    private final Map<Integer, TestsOfPath> paths = new LinkedHashMap<>();

    private final Map<Integer, Integer> counterexampleByPath = new LinkedHashMap<>();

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

    void addCounterexample(Code code, int number) {
        counterexampleByPath.putIfAbsent(code.pathHash(), number);
    }

    /** First the cheapest of each path, new code first. Then those with new features, one from each path in turn. */
    List<State> keptCandidates() {
        List<TestsOfPath> sorted = new ArrayList<>(paths.values());
        sorted.sort(Comparator.comparing((TestsOfPath path) -> !path.ranNewCode)
                .thenComparingLong(path -> path.cheapest.cost()));
        List<IndexCandidate> kept = new ArrayList<>();
        sorted.forEach(path -> kept.add(path.cheapest));
        kept.addAll(Index.interleave(
                sorted.stream().map(path -> path.withNewFeature).toList()));
        return kept.stream().map(IndexCandidate::after).toList();
    }

    int[] counterexampleNumbers() {
        return counterexampleByPath.values().stream()
                .mapToInt(Integer::intValue)
                .toArray();
    }

    private static final class TestsOfPath {
        final List<IndexCandidate> withNewFeature = new ArrayList<>();
        final BitSet features = new BitSet();

        IndexCandidate cheapest;
        /** Whether this path was the first to run some instruction. */
        boolean ranNewCode;

        TestsOfPath(IndexCandidate first, boolean ranNewCode) {
            this.cheapest = first;
            this.ranNewCode = ranNewCode;
        }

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

        /** A candidate with a call is the better test, so it competes only with others that have one. */
        boolean addAndTellIfNew(Code code, IndexCandidate candidate) {
            boolean isNewToAll = code.addToAndReportGrowth(ranByAnyCandidate);
            return candidate.hasNoCall() ? isNewToAll : code.addToAndReportGrowth(ranByCalls);
        }
    }
}
