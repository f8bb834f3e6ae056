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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Builds the index of a base kernel's functions from the results of a search of the base, the kernel without the patch.
 * The index tells, for each kernel function, which cheap tests enter it, so that a later search can aim at a patch at
 * once.
 *
 * <ol>
 *   <li>The {@link Scheduler} passes the result of each job to {@link #take}.
 *   <li>The code that each transition or saved counterexample ran is split by kernel function, and the {@link
 *       FunctionTests} of each function decide whether to keep that test.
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

    /** The names of the counterexamples that the base has passed. */
    private final List<String> passingCounterexamples = new ArrayList<>();

    /** The first finding with each title: the bugs that the base has already. */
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
        progress.at("indexing the base, once", spent, budget);
    }

    /**
     * Records the failures, transitions and replayed counterexamples of one job. Returns the further steps that this
     * has cost.
     */
    @Override
    public long take(Strategy strategy, JobResult result) {
        for (JobResult.Failed failed : result.failures()) {
            // "Ours" are the failures of the kernel being searched, which here is the base.
            Failure failure = failed.ours().get(0);
            failuresByTitle.putIfAbsent(failure.title(), new Finding(failed.earlier(), failed.program(), failure));
        }
        for (JobResult.TestedTransition tested : result.transitions()) {
            if (!tested.transition().failed()) {
                FunctionTests.Candidate candidate = FunctionTests.Candidate.of(tested.transition());
                forEachFunction(tested.code(), (tests, code) -> tests.addTransition(code, candidate, knownCode));
            }
        }
        for (JobResult.Replayed file : result.replayed()) {
            if (file.end() == ReplayEnd.COMPLETED) {
                int position = passingCounterexamples.size();
                forEachFunction(file.code(), (tests, code) -> tests.addCounterexample(code, position));
                passingCounterexamples.add(file.name());
            }
        }
        // The failures are only recorded and not judged, which costs no steps.
        return 0;
    }

    /** Splits code by function, and passes each part to {@code action}, with the tests of its function. */
    private void forEachFunction(Code code, BiConsumer<FunctionTests, Code> action) {
        // The array holds pairs of instruction numbers: the start and the end of each stretch that ran.
        int[] bounds = code.bounds();
        int function = 0;
        for (int i = 0; i < bounds.length; i += 2) {
            int stretchStart = bounds[i];
            int stretchEnd = bounds[i + 1];
            // Go to the function in which this stretch starts, unless that function has been handled already. partOf()
            // below returns all stretches of a function at once.
            function = Math.max(function, functionAt(stretchStart));
            while (function < functions.size() && functionStarts[function] < stretchEnd) {
                FunctionTests tests = testsByFunction.computeIfAbsent(function, absent -> new FunctionTests());
                action.accept(tests, functions.get(function).partOf(code));
                function++;
            }
        }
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
        // Functions share programs, so each program is stored once, and the rows refer to it by number.
        Map<State, Integer> programNumbers = new LinkedHashMap<>();
        List<Index.Row> rows = new ArrayList<>();
        for (Map.Entry<Integer, FunctionTests> function : testsByFunction.entrySet()) {
            FunctionTests tests = function.getValue();
            int[] programs = tests.programs().stream()
                    .mapToInt(state -> programNumbers.computeIfAbsent(state, absent -> programNumbers.size()))
                    .toArray();
            int[] counterexampleNumbers = tests.counterexampleNumbers();
            if (programs.length + counterexampleNumbers.length > 0) {
                rows.add(new Index.Row(functions.get(function.getKey()), programs, counterexampleNumbers));
            }
        }
        List<String> texts =
                programNumbers.keySet().stream().map(State::toString).toList();
        // The rows number only the passing counterexamples. This array maps each of those numbers to a position in the
        // list of all counterexamples.
        int[] positions = passingCounterexamples.stream()
                .mapToInt(counterexamples::indexOf)
                .toArray();
        return new Index(texts, positions, rows, List.copyOf(failuresByTitle.values()));
    }
}
