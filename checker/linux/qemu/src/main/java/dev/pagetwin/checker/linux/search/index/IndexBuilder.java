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

    /** The names of the counterexamples that the base has passed. */
    private final List<String> passingCounterexamples = new ArrayList<>();

    /** The bugs that the base has already. Failures with the same title count as one bug, and the first is kept. */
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
     * Records the failures and the passed tests of one batch. Returns the further work that this has caused in the
     * guest, which is always 0.
     */
    @Override
    public long take(Strategy strategy, JobResult result) {
        for (JobResult.Failed failed : result.failures()) {
            // ours() has the failures of the kernel being searched, which here is the base.
            Failure failure = failed.ours().get(0);
            failuresByTitle.putIfAbsent(failure.title(), new Finding(failed.earlier(), failed.program(), failure));
        }
        for (JobResult.TestedTransition tested : result.transitions()) {
            if (!tested.transition().failed()) {
                IndexCandidate candidate = IndexCandidate.of(tested.transition());
                forEachFunction(tested.code(), (tests, code) -> tests.addCandidate(code, candidate, knownCode));
            }
        }
        for (JobResult.Replayed counterexample : result.replayed()) {
            if (counterexample.end() == ReplayEnd.COMPLETED) {
                int position = passingCounterexamples.size();
                forEachFunction(counterexample.code(), (tests, code) -> tests.addCounterexample(code, position));
                passingCounterexamples.add(counterexample.name());
            }
        }
        return 0;
    }

    /** Splits code by function, and passes each part to {@code action}, with the tests of its function. */
    private void forEachFunction(Code code, BiConsumer<FunctionTests, Code> action) {
        // The array holds pairs of instruction numbers: the start and the end of each stretch that ran.
        int[] bounds = code.bounds();
        // The position of the first function that may still need handling. Stretches and functions are both ascending.
        int nextFunction = 0;
        for (int i = 0; i < bounds.length; i += 2) {
            int stretchStart = bounds[i];
            int stretchEnd = bounds[i + 1];
            // Handle each function that this stretch overlaps. Never go back to a function that an earlier stretch
            // overlapped, since partOf() has returned all stretches of that function already.
            nextFunction = Math.max(nextFunction, functionAt(stretchStart));
            while (nextFunction < functions.size() && functionStarts[nextFunction] < stretchEnd) {
                FunctionTests tests = testsByFunction.computeIfAbsent(nextFunction, absent -> new FunctionTests());
                action.accept(tests, functions.get(nextFunction).partOf(code));
                nextFunction++;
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
        // Each kept transition is stored as a program: a State, which lists the calls to make. Functions share
        // programs, so each program is stored once, and the row of each function refers to it by number.
        Map<State, Integer> programNumbers = new LinkedHashMap<>();
        List<Index.Row> rows = new ArrayList<>();
        for (Map.Entry<Integer, FunctionTests> function : testsByFunction.entrySet()) {
            FunctionTests tests = function.getValue();
            int[] programs = tests.keptCandidates().stream()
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
