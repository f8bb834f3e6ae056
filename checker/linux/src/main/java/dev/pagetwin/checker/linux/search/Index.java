package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.state.Dimension;
import dev.pagetwin.checker.linux.state.StartState;
import dev.pagetwin.checker.linux.state.StartStates;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.spec.syscall.Arg;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The cheapest transition for each path through each function of a base kernel. It is a function of that kernel and a
 * budget, so it can be cached. It comes close to bugs of released kernels, and is private.
 *
 * @param starts see {@link StartStates#covering}
 * @param programs each a {@link State} whose last move is the call
 * @param passing the positions of the counterexamples that the base passes. Their names depend on the directory
 * @param failures those of the base, one for each title
 */
public record Index(
        List<StartState> starts, List<String> programs, int[] passing, List<Row> rows, List<Finding> failures) {
    /** Further paths through a function count only if they run new instructions. */
    private static final int MAX_PATHS = 64;

    /** The numbers of the programs that enter a function. The first ones together run all that any of them does. */
    public record Row(KernelFunction function, int[] programs, int[] counterexamples) {}

    /** The counterexamples that pass on the base, and take no path through some functions that another does not take. */
    public Set<String> redundant(List<String> all, Predicate<KernelFunction> wanted) {
        Set<String> names =
                new HashSet<>(IntStream.of(passing).mapToObj(all::get).toList());
        rows.stream()
                .filter(row -> wanted.test(row.function))
                .flatMapToInt(row -> IntStream.of(row.counterexamples))
                .mapToObj(i -> all.get(passing[i]))
                .forEach(names::remove);
        // If none enters them, they may still have prepared what all programs use.
        return rows.stream().anyMatch(row -> wanted.test(row.function)) ? names : Set.of();
    }

    /** The programs for some functions, which take turns. */
    public List<State> entering(Predicate<KernelFunction> wanted) {
        List<List<Integer>> found = rows.stream()
                .filter(row -> wanted.test(row.function))
                .map(row -> IntStream.of(row.programs).boxed().toList())
                .toList();
        return inTurn(found).distinct().map(programs::get).map(State::parse).toList();
    }

    private static <T> Stream<T> inTurn(List<List<T>> lists) {
        return IntStream.range(0, lists.stream().mapToInt(List::size).max().orElse(0))
                .boxed()
                .flatMap(i -> lists.stream().filter(list -> i < list.size()).map(list -> list.get(i)));
    }

    /** Collects the results of a search of the base. */
    public static final class Builder implements Scheduler.Listener {
        /** The last move of the state is the call. Its {@code traits} are the values of its start state, and its type. */
        private record Candidate(State after, boolean idle, long cost, BitSet traits) {
            /** A plain call that the specification judges is worth more than any saving, and only that has traits. */
            static Candidate of(Transition one) {
                long penalty = (one.idle() ? 4 : 0)
                        + (one.move().injected() ? 2 : 0)
                        + (one.program().uses(Arg.UNCHECKED) ? 1 : 0);
                BitSet traits = new BitSet();
                one.from().start().values().forEach(value -> traits.set(value.id(), penalty == 0));
                traits.set(Dimension.VALUES.size() + one.move().type().ordinal(), penalty == 0);
                long cost = (penalty << Integer.SIZE) + one.steps() + one.size();
                return new Candidate(one.from().then(one.move()), one.idle(), cost, traits);
            }
        }

        /** {@code others} take the path too, each with a trait that was not yet among the {@code met}. */
        private record Path(Candidate cheapest, boolean newCode, List<Candidate> others, BitSet met) {}

        private final List<KernelFunction> functions;
        private final Progress progress;
        private final Stop stop;
        private final int[] starts;
        private final Map<Integer, Map<Integer, Path>> paths = new HashMap<>();
        private final Map<Integer, Map<Integer, Integer>> replays = new HashMap<>();
        private final List<String> passing = new ArrayList<>();
        private final Map<String, Finding> failures = new LinkedHashMap<>();
        private final BitSet ran = new BitSet();
        private final BitSet ranIdle = new BitSet();

        /** The functions are in ascending order. */
        public Builder(List<KernelFunction> functions, Progress progress, Stop stop) {
            this.progress = progress;
            this.stop = stop;
            this.functions = functions;
            this.starts = functions.stream().mapToInt(KernelFunction::start).toArray();
        }

        @Override
        public boolean requested() {
            return stop.requested();
        }

        @Override
        public void progress(long spent, long budget) {
            progress.at("indexing the base, once", spent, budget);
        }

        @Override
        public long take(Strategy strategy, JobResult result) {
            for (JobResult.Failed failed : result.failures()) {
                Failure failure = failed.ours().get(0);
                failures.putIfAbsent(failure.title(), new Finding(failed.earlier(), failed.program(), failure));
            }
            for (JobResult.Made made : result.transitions()) {
                if (!made.transition().failed()) {
                    Candidate candidate = Candidate.of(made.transition());
                    split(made.code(), (code, function) -> add(function, code, candidate));
                }
            }
            for (JobResult.Replayed file : result.replayed()) {
                if (file.verdict() == Verdict.PASS) {
                    split(
                            file.code(),
                            (code, function) -> replays.computeIfAbsent(function, any -> new LinkedHashMap<>())
                                    .putIfAbsent(code.path(), passing.size()));
                    passing.add(file.name());
                }
            }
            return 0;
        }

        /** Gives the part of some code in each function, and the number of that. */
        private void split(Code code, BiConsumer<Code, Integer> each) {
            int[] bounds = code.bounds();
            for (int i = 0, next = 0; i < bounds.length; i += 2) {
                int at = Arrays.binarySearch(starts, bounds[i]);
                next = Math.max(next, at < 0 ? ~at - 1 : at);
                for (; next < functions.size() && functions.get(next).start() < bounds[i + 1]; next++) {
                    each.accept(functions.get(next).partOf(code), next);
                }
            }
        }

        /** An idle transition joins the paths of many calls, so it counts only for new instructions. */
        private void add(int function, Code code, Candidate one) {
            Map<Integer, Path> known = paths.computeIfAbsent(function, any -> new LinkedHashMap<>());
            Path path = known.get(code.path());
            if (path == null || one.cost < path.cheapest.cost) {
                boolean newCode = code.addTo(ranIdle) | (!one.idle && code.addTo(ran));
                if (path == null && !newCode && (one.idle || known.size() >= MAX_PATHS)) {
                    return;
                }
                path = path == null
                        ? new Path(one, newCode, new ArrayList<>(), new BitSet())
                        : new Path(one, newCode || path.newCode, path.others, path.met);
                known.put(code.path(), path);
            }
            // The cheapest state may be one that hides the harm of a patch, or the patch may ask who its caller is.
            int before = path.met.cardinality();
            path.met.or(one.traits);
            if (path.newCode && path.met.cardinality() > before) {
                path.others.add(one);
            }
        }

        private static Stream<State> programs(Collection<Path> ofFunction) {
            List<Path> sorted = ofFunction.stream()
                    .sorted(Comparator.comparing((Path path) -> !path.newCode)
                            .thenComparingLong(path -> path.cheapest.cost))
                    .toList();
            return Stream.concat(
                            sorted.stream().map(Path::cheapest),
                            inTurn(sorted.stream().map(Path::others).toList()))
                    .map(Candidate::after);
        }

        public Index build(List<StartState> covering, List<String> counterexamples) {
            Map<State, Integer> numbers = new LinkedHashMap<>();
            List<Row> rows = new ArrayList<>();
            for (int function = 0; function < functions.size(); function++) {
                int[] entering = programs(paths.getOrDefault(function, Map.of()).values())
                        .mapToInt(state -> numbers.computeIfAbsent(state, any -> numbers.size()))
                        .toArray();
                Collection<Integer> files =
                        replays.getOrDefault(function, Map.of()).values();
                rows.add(new Row(
                        functions.get(function),
                        entering,
                        files.stream().mapToInt(i -> i).toArray()));
            }
            rows.removeIf(row -> row.programs.length + row.counterexamples.length == 0);
            List<String> texts = numbers.keySet().stream().map(State::toString).toList();
            return new Index(
                    covering,
                    texts,
                    passing.stream().mapToInt(counterexamples::indexOf).toArray(),
                    rows,
                    List.copyOf(failures.values()));
        }
    }
}
