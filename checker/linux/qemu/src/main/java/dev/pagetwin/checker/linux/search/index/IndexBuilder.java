package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Builds an {@link Index} by listening to a search of the base. */
public final class IndexBuilder implements Scheduler.Listener {
    private final List<KernelFunction> functions;
    private final int[] functionStarts;

    private final Progress progress;
    private final Stop stop;

    /** The key is a position in {@link #functions}. */
    private final SortedMap<Integer, FunctionTests> testsByFunction = new TreeMap<>();

    /** {@link FunctionTests} store positions in this list. */
    private final List<String> passingCounterexamples = new ArrayList<>();

    private final Map<String, Finding> failuresByTitle = new LinkedHashMap<>();

    private final FunctionTests.KnownCode knownCode = new FunctionTests.KnownCode();

    /** {@code functions} are all functions of the base, in ascending order. */
    public IndexBuilder(List<KernelFunction> functions, Progress progress, Stop stop) {
        this.functions = functions;
        this.functionStarts = functions.stream().mapToInt(KernelFunction::start).toArray();
        this.progress = progress;
        this.stop = stop;
    }

    @Override
    public boolean shouldStop() {
        return stop.shouldStop();
    }

    @Override
    public void progress(long spent, long budget) {
        // "Once", because the index is cached for later searches.
        progress.at("indexing the base, once", spent, budget);
    }

    /** Returns the further work that this has caused in the guest, which is always 0. */
    @Override
    public long take(Strategy strategy, JobResult result) {
        result.failures().forEach(this::addFailure);
        result.transitions().forEach(this::addTransition);
        result.replayed().forEach(this::addCounterexample);
        return 0;
    }

    private void addFailure(JobResult.Failed failed) {
        // This search has only one kernel, so "our" failures are those of the base.
        Failure failure = failed.ours().get(0);
        failuresByTitle.putIfAbsent(failure.title(), new Finding(failed.earlier(), failed.program(), failure));
    }

    private void addTransition(JobResult.TestedTransition tested) {
        if (tested.transition().failed()) {
            return;
        }
        IndexCandidate candidate = IndexCandidate.of(tested.transition());
        for (int function : functionsEnteredBy(tested.code())) {
            Code codeInFunction = functions.get(function).partOf(tested.code());
            testsOf(function).addCandidate(codeInFunction, candidate, knownCode);
        }
    }

    private void addCounterexample(JobResult.Replayed counterexample) {
        if (counterexample.end() != ReplayEnd.COMPLETED) {
            return;
        }
        int position = passingCounterexamples.size();
        for (int function : functionsEnteredBy(counterexample.code())) {
            Code codeInFunction = functions.get(function).partOf(counterexample.code());
            testsOf(function).addCounterexample(codeInFunction, position);
        }
        passingCounterexamples.add(counterexample.name());
    }

    private FunctionTests testsOf(int function) {
        return testsByFunction.computeIfAbsent(function, _ -> new FunctionTests());
    }

    /** Returns the functions in which the code lies, as ascending positions in {@link #functions}. */
    private int[] functionsEnteredBy(Code code) {
        BitSet entered = new BitSet();
        int[] bounds = code.bounds();
        for (int i = 0; i < bounds.length; i += 2) {
            int firstInstruction = bounds[i];
            int endInstruction = bounds[i + 1];
            int function = Math.max(0, functionAt(firstInstruction));
            while (function < functions.size() && functionStarts[function] < endInstruction) {
                entered.set(function);
                function++;
            }
        }
        return entered.stream().toArray();
    }

    /** The position of the last function that starts at or before an instruction, or -1. */
    private int functionAt(int instruction) {
        int found = Arrays.binarySearch(functionStarts, instruction);
        if (found >= 0) {
            return found;
        }
        int insertionPoint = -found - 1;
        return insertionPoint - 1;
    }

    public Index build(List<String> counterexamples) {
        // Many functions keep the same test, so the rows hold positions in one list.
        List<String> programs = new ArrayList<>();
        Map<State, Integer> positionByProgram = new HashMap<>();
        List<Index.Row> rows = new ArrayList<>();
        for (Map.Entry<Integer, FunctionTests> function : testsByFunction.entrySet()) {
            FunctionTests tests = function.getValue();
            int[] programPositions = addPrograms(tests.keptCandidates(), programs, positionByProgram);
            int[] counterexamplePositions = tests.counterexampleNumbers();
            if (programPositions.length + counterexamplePositions.length > 0) {
                rows.add(new Index.Row(functions.get(function.getKey()), programPositions, counterexamplePositions));
            }
        }
        int[] passing = passingCounterexamples.stream()
                .mapToInt(counterexamples::indexOf)
                .toArray();
        return new Index(List.copyOf(programs), passing, rows, List.copyOf(failuresByTitle.values()));
    }

    private static int[] addPrograms(List<State> tests, List<String> programs, Map<State, Integer> positionByProgram) {
        int[] positions = new int[tests.size()];
        for (int i = 0; i < tests.size(); i++) {
            State test = tests.get(i);
            Integer position = positionByProgram.get(test);
            if (position == null) {
                position = programs.size();
                programs.add(test.toString());
                positionByProgram.put(test, position);
            }
            positions[i] = position;
        }
        return positions;
    }

    /**
     * Selects a few cheap tests that together exercise one function. For each path through it, these are the cheapest
     * candidate and the first counterexample. A path that ran new code also keeps each candidate with a new type of
     * call or property of the memory, since a bug may show only there.
     */
    private static final class FunctionTests {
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
            // A candidate without a call has no real path: its code is a mixture from all the calls that build its
            // state.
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

        /**
         * First the cheapest of each path, new code first. Then those with new features, one from each path in turn.
         */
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
}
