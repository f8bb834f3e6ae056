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
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Builds an {@link Index}, which tells for each kernel function which cheap tests enter it. With the index, a later
 * search can aim at a patch at once. This class listens to a search of the <em>base</em>, the kernel without the patch:
 *
 * <ol>
 *   <li>The {@link Scheduler} passes the result of each batch of tests to {@link #take}. A test is either a saved
 *       counterexample or a <em>transition</em>: one system call, made in one state of memory.
 *   <li>The code that each test ran is split by kernel function, and the {@link FunctionTests} of each function decide
 *       whether to keep that test.
 *   <li>{@link #build} numbers the kept tests, and returns the index.
 * </ol>
 */
public final class IndexBuilder implements Scheduler.Listener {
    private final List<KernelFunction> functions;
    /** The first instruction of each of the {@link #functions}, for a binary search. */
    private final int[] functionStarts;

    private final Progress progress;
    private final Stop stop;

    /** The key is a position in {@link #functions}. */
    private final SortedMap<Integer, FunctionTests> testsByFunction = new TreeMap<>();

    /**
     * The names of the counterexamples that the base has passed. {@link FunctionTests} store positions in this list.
     */
    private final List<String> passingCounterexamples = new ArrayList<>();

    /** The bugs that the base has already. Failures with the same title count as one bug, and the first is kept. */
    private final Map<String, Finding> failuresByTitle = new LinkedHashMap<>();

    /** The code that the transitions have run so far. {@link FunctionTests} put tests first that have added to it. */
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

    /**
     * Records the failures and the passed tests of one batch. Returns the further work that this has caused in the
     * guest, which is always 0.
     */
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
        // The bounds [10, 20, 50, 55] mean that the instructions 10 to 19 and 50 to 54 ran.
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

    /**
     * Returns the index of all results so far.
     *
     * @param counterexamples the names of all counterexamples of the search
     */
    public Index build(List<String> counterexamples) {
        // Many functions keep the same test. So the index has one list of test programs, and its rows hold positions in
        // that list.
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
        // The index stores no names of counterexamples. If b and d have passed out of [a, b, c, d], it stores [1, 3].
        int[] passing = passingCounterexamples.stream()
                .mapToInt(counterexamples::indexOf)
                .toArray();
        return new Index(List.copyOf(programs), passing, rows, List.copyOf(failuresByTitle.values()));
    }

    /**
     * Appends the text of each test to {@code programs}, unless it is there already, and returns the tests' positions.
     * A {@link State} serves as a test program, since it lists the calls that lead to it.
     */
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
}
