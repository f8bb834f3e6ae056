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
}
