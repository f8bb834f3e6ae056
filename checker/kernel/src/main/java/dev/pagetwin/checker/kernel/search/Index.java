package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.KernelFunction;
import dev.pagetwin.checker.kernel.state.StartState;
import dev.pagetwin.checker.kernel.state.State;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.vm.Code;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.spec.syscall.Arg;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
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
 * @param passing the names of the counterexamples that the base passes
 * @param failures those of the base, one for each title
 */
public record Index(
        List<StartState> starts, List<String> programs, List<String> passing, List<Row> rows, List<Finding> failures) {
    /** Further paths through a function count only if they run new instructions. */
    private static final int MAX_PATHS = 64;

    /** The numbers of the programs that enter a function. The first ones together run all that any of them does. */
    public record Row(KernelFunction function, int[] programs, int[] counterexamples) {}

    /** The counterexamples that pass on the base, and take no path through some functions that another does not take. */
    public Set<String> redundant(Predicate<KernelFunction> wanted) {
        Set<String> names = new HashSet<>(passing);
        rows.stream()
                .filter(row -> wanted.test(row.function))
                .flatMapToInt(row -> IntStream.of(row.counterexamples))
                .mapToObj(passing::get)
                .forEach(names::remove);
        // If none enters them, they may still have prepared what all programs use.
        return rows.stream().anyMatch(row -> wanted.test(row.function)) ? names : Set.of();
    }

    /** The programs for some functions, which take turns. */
    public List<State> entering(Predicate<KernelFunction> wanted) {
        List<Row> found = rows.stream().filter(row -> wanted.test(row.function)).toList();
        int most = found.stream().mapToInt(row -> row.programs.length).max().orElse(0);
        return IntStream.range(0, most)
                .flatMap(i ->
                        found.stream().filter(row -> i < row.programs.length).mapToInt(row -> row.programs[i]))
                .distinct()
                .mapToObj(number -> State.parse(programs.get(number)))
                .toList();
    }

    /** Collects the results of a search of the base. */
    public static final class Builder implements Scheduler.Listener {
        private record Path(Transition cheapest, boolean newCode) {}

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
        public long take(Strategy.Name strategy, JobResult result) {
            for (JobResult.Failed failed : result.failures()) {
                Failure failure = failed.ours().get(0);
                failures.putIfAbsent(failure.title(), new Finding(failed.earlier(), failed.program(), failure));
            }
            for (JobResult.Made made : result.transitions()) {
                if (!made.transition().failed()) {
                    split(made.code(), (code, function) -> add(function, code, made.transition()));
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
        private void add(int function, Code code, Transition transition) {
            Map<Integer, Path> known = paths.computeIfAbsent(function, any -> new LinkedHashMap<>());
            Path old = known.get(code.path());
            boolean newCode = code.addTo(ranIdle) | (!transition.idle() && code.addTo(ran));
            if (old == null
                    ? newCode || !transition.idle() && known.size() < MAX_PATHS
                    : cost(transition) < cost(old.cheapest)) {
                known.put(code.path(), new Path(transition, newCode || old != null && old.newCode));
            }
        }

        /** A plain call that the specification judges is worth more than any saving. */
        private static long cost(Transition one) {
            int flaws = (one.idle() ? 4 : 0)
                    + (one.move().injected() ? 2 : 0)
                    + (one.program().setup().has(Arg.UNCHECKED) ? 1 : 0);
            return ((long) flaws << Integer.SIZE)
                    + one.steps()
                    + one.program().calls().size();
        }

        public Index build(List<StartState> covering) {
            Map<State, Integer> numbers = new LinkedHashMap<>();
            List<Row> rows = new ArrayList<>();
            Stream.concat(paths.keySet().stream(), replays.keySet().stream())
                    .distinct()
                    .sorted()
                    .forEach(function -> rows.add(new Row(
                            functions.get(function),
                            paths.getOrDefault(function, Map.of()).values().stream()
                                    .sorted(Comparator.comparing((Path path) -> !path.newCode)
                                            .thenComparingLong(path -> cost(path.cheapest)))
                                    .map(path -> path.cheapest.from().then(path.cheapest.move()))
                                    .mapToInt(state -> numbers.computeIfAbsent(state, any -> numbers.size()))
                                    .toArray(),
                            replays.getOrDefault(function, Map.of()).values().stream()
                                    .mapToInt(Integer::intValue)
                                    .toArray())));
            return new Index(
                    covering,
                    numbers.keySet().stream().map(State::toString).toList(),
                    passing,
                    rows,
                    List.copyOf(failures.values()));
        }
    }
}
