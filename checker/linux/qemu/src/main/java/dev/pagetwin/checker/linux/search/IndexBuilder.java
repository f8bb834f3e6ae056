package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Builds an {@link Index} from the results of a search of the base, the kernel without the patch. The index tells, for
 * each kernel function, which cheap tests enter it, so that a later search can aim at a patch at once.
 *
 * <p>A test is a {@link Transition}, which is one call in one state of memory, or a saved counterexample. The code that
 * each test ran is split by kernel function. The instructions that a test ran within one function are its <em>path</em>
 * through that function. For each path, the builder keeps:
 *
 * <ul>
 *   <li>the cheapest transition that took it;
 *   <li>if the path was the first to run some instruction, each transition that brings a new <em>feature</em> to the
 *       path. A feature is a type of call, or a value of the state's initial mapping, such as {@code folio=pmd}. One
 *       transition is not enough, since a bug may show only with some features;
 *   <li>the first saved counterexample that took it.
 * </ul>
 *
 * <p>The {@link Scheduler} passes the result of each job to {@link #take}, and {@link #build} finally returns the
 * index. Cost is measured in <em>steps</em>, the unit of the search's budget. An <em>idle</em> transition has no call
 * of its own; it only builds its state and reads it back. {@link Code} is a set of instructions, and {@link Code#path}
 * is a hash of that set. The index stores a transition as a <em>program</em>: the {@link State} that ends with its
 * call.
 */
public final class IndexBuilder implements Scheduler.Listener {
    /** Once a function has this many paths, a further one is kept only if it runs new instructions. */
    private static final int MAX_PATHS = 64;

    /**
     * The added cost of a transition that the specification does not judge. It exceeds any real number of steps, so a
     * judged transition always counts as cheaper.
     */
    private static final long UNCHECKED_COST = 1L << 32;

    /** The added cost of a transition with an injected failure. Such a transition is worse than any unjudged one. */
    private static final long INJECTED_COST = 2 * UNCHECKED_COST;

    /** The added cost of an idle transition, which is worse than all other kinds. */
    private static final long IDLE_COST = 4 * UNCHECKED_COST;

    /**
     * A transition that the index may keep.
     *
     * @param after the state whose last move is the call
     * @param features a bit for each value of the start state, and one for the type of call; empty if the transition is
     * idle, has an injected failure, or is not judged by the specification
     */
    private record Candidate(State after, boolean idle, long cost, BitSet features) {
        static Candidate of(Transition transition) {
            long penalty = (transition.idle() ? IDLE_COST : 0)
                    + (transition.move().injected() ? INJECTED_COST : 0)
                    + (transition.program().uses(Arg.UNCHECKED) ? UNCHECKED_COST : 0);
            BitSet features = new BitSet();
            // Only an ordinary transition has features. The first bits stand for the values, and the rest for the
            // types.
            if (penalty == 0) {
                transition.from().start().values().forEach(value -> features.set(value.id()));
                features.set(Dimension.VALUES.size() + transition.move().type().ordinal());
            }
            // size() measures how complex the state is, so that the simpler of two states is cheaper.
            long cost = penalty + transition.steps() + transition.size();
            return new Candidate(transition.from().then(transition.move()), transition.idle(), cost, features);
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

    /** The tests that have entered one function. The keys are values of {@link Code#path}. */
    private static final class FunctionTests {
        final Map<Integer, FunctionPath> paths = new LinkedHashMap<>();

        /** The first counterexample on each path, as a position in {@code passingCounterexamples}. */
        final Map<Integer, Integer> counterexamples = new LinkedHashMap<>();
    }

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

    /** The instructions that transitions have run, not counting idle ones. */
    private final BitSet ranByCalls = new BitSet();

    private final BitSet ranByAnyTransition = new BitSet();

    /** {@code functions} are all functions of the base, in ascending order. */
    public IndexBuilder(List<KernelFunction> functions, Progress progress, Stop stop) {
        this.functions = functions;
        this.functionStarts = functions.stream().mapToInt(KernelFunction::start).toArray();
        this.progress = progress;
        this.stop = stop;
    }

    /** Whether the search is to stop. */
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
                Candidate candidate = Candidate.of(tested.transition());
                forEachFunction(tested.code(), (tests, code) -> add(tests.paths, code, candidate));
            }
        }
        for (JobResult.Replayed file : result.replayed()) {
            if (file.end() == ReplayEnd.COMPLETED) {
                int position = passingCounterexamples.size();
                forEachFunction(file.code(), (tests, code) -> tests.counterexamples.putIfAbsent(code.path(), position));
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

    /** Records that a candidate ran {@code code}, which lies within the function that {@code paths} belongs to. */
    private void add(Map<Integer, FunctionPath> paths, Code code, Candidate candidate) {
        FunctionPath path = paths.get(code.path());
        if (path == null) {
            boolean newCode = markRun(code, candidate);
            // A new path without new instructions is dropped if the function has enough paths. It is also dropped for
            // an idle transition, whose "path" is only the union of the paths of many calls.
            if (!newCode && (candidate.idle || paths.size() >= MAX_PATHS)) {
                return;
            }
            path = new FunctionPath(candidate);
            path.ranNewCode = newCode;
            paths.put(code.path(), path);
        } else if (candidate.cost < path.cheapest.cost) {
            path.cheapest = candidate;
            path.ranNewCode |= markRun(code, candidate);
        }
        path.keepIfNewFeature(candidate);
    }

    /**
     * Marks code as run, and returns whether any of it is new.
     *
     * <p>For an idle candidate, code is new if no transition at all has run it. For any other candidate, code is also
     * new if only idle transitions have run it, since a single call is the better test.
     */
    private boolean markRun(Code code, Candidate candidate) {
        // addTo() adds the code to a set, and returns whether the set has grown.
        boolean isNewToAll = code.addTo(ranByAnyTransition);
        return candidate.idle ? isNewToAll : code.addTo(ranByCalls);
    }

    /**
     * Returns the programs kept for a function. First comes the cheapest program of each path, beginning with the paths
     * that ran new code. Then come the programs with new features, one from each path in turn.
     */
    private static List<State> programsOf(FunctionTests tests) {
        List<FunctionPath> paths = new ArrayList<>(tests.paths.values());
        // False sorts before true, so the paths that ran new code come first.
        paths.sort(Comparator.comparing((FunctionPath path) -> !path.ranNewCode)
                .thenComparingLong(path -> path.cheapest.cost));
        List<Candidate> kept = new ArrayList<>();
        paths.forEach(path -> kept.add(path.cheapest));
        kept.addAll(
                Index.interleave(paths.stream().map(path -> path.withNewFeature).toList()));
        return kept.stream().map(Candidate::after).toList();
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
            int[] programs = programsOf(tests).stream()
                    .mapToInt(state -> programNumbers.computeIfAbsent(state, absent -> programNumbers.size()))
                    .toArray();
            int[] counterexampleNumbers = tests.counterexamples.values().stream()
                    .mapToInt(Integer::intValue)
                    .toArray();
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
