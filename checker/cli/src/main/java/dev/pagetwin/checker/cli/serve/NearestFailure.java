package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of "Search from here". It tries the opening's {@link Moves} around the chosen page, breadth first, and
 * gives each run its cleanup. In a race, one move stops half-way, and another runs there.
 *
 * @param failed the run up to the failure, or null if there was none
 * @param message what was found, or how far the search has looked
 */
record NearestFailure(@Nullable ChosenRun failed, String message) {
    /** The search ends once its runs have so many PTEs, frames and slots together. */
    static final long MOST_ENTRIES = 100_000;

    /**
     * Searches until a failure, a limit or the stop.
     *
     * @throws BadInput if the run has failed already
     */
    static NearestFailure search(
            ChosenRun run, Surroundings near, long mostEntries, Consumer<String> progress, Stop stop) {
        run.requireNoFailure();
        Moves moves = run.opening().moves();
        Search search = new Search(
                moves, near, mostEntries / ModelSize.entries(run.opening().bounds()), progress, stop);
        ChosenRun failed = search.from(run);
        if (failed == null) {
            return new NearestFailure(
                    null,
                    search.howFar() + ", with the " + moves.noun() + "s at "
                            + near.addresses().stream().map(Va::symbol).collect(Collectors.joining(", "))
                            + ". Of the runs that leave the specification in one state, only the first went on.");
        }
        return new NearestFailure(
                failed,
                "Near " + near.name() + ", the nearest failure from step "
                        + run.ops().size() + " is at step " + failed.ops().size() + ".");
    }

    /** The state of one search. */
    private static final class Search {
        private final Moves moves;
        private final Surroundings near;
        private final long mostRuns;
        private final Consumer<String> progress;
        private final Stop stop;
        private final Set<Machine> seen = new HashSet<>();
        private @Nullable ChosenRun failed;
        private long runs;

        /** What has been tried in full. */
        private String finished = "in the first runs";

        Search(Moves moves, Surroundings near, long mostRuns, Consumer<String> progress, Stop stop) {
            this.moves = moves;
            this.near = near;
            this.mostRuns = mostRuns;
            this.progress = progress;
            this.stop = stop;
        }

        /** Returns the first run that fails, or null. Races come after the pairs of moves, which cost about as much. */
        @Nullable
        ChosenRun from(ChosenRun start) {
            List<ChosenRun> level = new ArrayList<>();
            add(start, level);
            ChosenRun settled = start.withCallsFinished();
            add(settled, level);
            List<ChosenRun> halfWay = new ArrayList<>(stopsBetween(start, settled));
            for (int depth = 1; !level.isEmpty() && !isOver(); depth++) {
                List<ChosenRun> next = new ArrayList<>();
                for (ChosenRun before : level) {
                    for (ChosenRun after : movesAfter(before, next)) {
                        if (depth == 1) {
                            halfWay.addAll(stopsBetween(before, after));
                        }
                    }
                }
                finish("within " + Phrases.count(depth, moves.noun()) + (depth > 2 ? ", nor in a race of two" : ""));
                if (depth == 2) {
                    halfWay.forEach(suspended -> movesAfter(suspended, new ArrayList<>()));
                    finish("within " + Phrases.count(depth, moves.noun()) + ", nor in a race of two");
                }
                level = next;
            }
            return failed;
        }

        /**
         * Makes each move after a run, and returns the runs that reach a new state. They are also added to
         * {@code level}.
         */
        private List<ChosenRun> movesAfter(ChosenRun before, List<ChosenRun> level) {
            if (isOver()) {
                return List.of();
            }
            int known = level.size();
            // Many moves take the same steps.
            Set<List<Op>> tried = new HashSet<>(Set.of(List.of()));
            // A failure does not end this loop, since a later move may fail in fewer steps.
            for (Moves.Move move : moves.searched(near.in(before.machine()))) {
                if (!isSpent() && tried.add(before.stepsOf(move))) {
                    add(before.then(move), level);
                }
            }
            return level.subList(known, level.size());
        }

        /** Judges a run and its cleanup. If the specification's state is new, the run is added to a level. */
        private void add(ChosenRun run, List<ChosenRun> level) {
            runs++;
            if (!run.fitsOnPage()) {
                return;
            }
            if (run.hasFailed()) {
                failWith(run);
                return;
            }
            failWith(run.ended());
            if (seen.add(run.machine())) {
                level.add(run);
            }
        }

        private void failWith(ChosenRun run) {
            ChosenRun shortest = failed;
            if (run.hasFailed()
                    && (shortest == null || run.ops().size() < shortest.ops().size())) {
                failed = run;
            }
        }

        /** The runs that stop inside the steps which lead from one run to a longer one. */
        private static List<ChosenRun> stopsBetween(ChosenRun before, ChosenRun after) {
            List<Op> ops = after.ops();
            List<ChosenRun> stops = new ArrayList<>();
            for (int steps = before.ops().size() + 1; steps < ops.size(); steps++) {
                stops.add(after.upTo(steps));
            }
            return stops;
        }

        private boolean isOver() {
            return failed != null || isSpent();
        }

        private boolean isSpent() {
            return runs >= mostRuns || stop.requested();
        }

        private void finish(String tried) {
            if (!isOver()) {
                finished = tried;
                progress.accept("Searching. " + howFar() + ".");
            }
        }

        String howFar() {
            return "No failure " + finished + ": " + Phrases.count(runs, "run");
        }
    }
}
