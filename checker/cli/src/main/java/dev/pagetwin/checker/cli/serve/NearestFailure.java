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
 * The search behind the button "Search from here", and its result. It looks for the shortest failing continuation of
 * the user's run, by breadth-first search over the {@link Moves} near the selected page of memory. A move is a sequence
 * of steps of the specification, such as a whole system call. The stages are:
 * <ol>
 *   <li>Try every single move, and then every sequence of two.
 *   <li>Try races: suspend a move between two of its steps, and make another move there. This stage costs about as much
 *       as the sequences of two.
 *   <li>Go on with sequences of three and more, until the budget is spent.
 * </ol>
 *
 * <p>Each run is also tried with the cleanup appended ({@link ChosenRun#withCleanup}), which reads every page back and
 * so exposes hidden damage. A run is extended only if it reaches a new state of the specification.
 *
 * @param failingRun the run up to the failure, or null if there was none
 * @param message what was found, or how far the search has looked
 */
record NearestFailure(@Nullable ChosenRun failingRun, String message) {
    /**
     * The budget of a search. Each run that is tried costs the size of the machine: its number of PTEs, page frames and
     * swap slots (its entries).
     */
    static final long DEFAULT_BUDGET = 100_000;

    /**
     * Searches until a failure, a limit or the stop.
     *
     * @throws BadInput if the run has failed already
     */
    static NearestFailure search(
            ChosenRun run, SelectedPage selectedPage, long budget, Consumer<String> progress, Stop stop) {
        run.requireNoFailure();
        Moves moves = run.servedModel().moves();
        long maxRuns = budget / ModelSize.stateEntries(run.servedModel().bounds());
        Search search = new Search(moves, selectedPage, maxRuns, progress, stop);
        ChosenRun failed = search.findShortestFailure(run);
        if (failed == null) {
            String addresses =
                    selectedPage.nearbyAddresses().stream().map(Va::symbol).collect(Collectors.joining(", "));
            String message = search.describeProgress() + ", with the " + moves.noun() + "s at " + addresses
                    + ". Of the runs that leave the specification in one state, only the first went on.";
            return new NearestFailure(/* failingRun= */ null, message);
        }
        return new NearestFailure(
                failed,
                "Near " + selectedPage.name() + ", the nearest failure from step "
                        + run.ops().size() + " is at step " + failed.ops().size() + ".");
    }

    /** The state of one search. */
    private static final class Search {
        /** The races are tried after the sequences of this many moves. */
        private static final int RACE_DEPTH = 2;

        private final Moves moves;
        private final SelectedPage selectedPage;
        private final long maxRuns;
        private final Consumer<String> progress;
        private final Stop stop;
        private final Set<Machine> seenStates = new HashSet<>();
        /** The shortest failing run so far. */
        private @Nullable ChosenRun shortestFailure;

        private long runsTried;

        /** Describes the stages that are complete, as the end of the sentence "No failure ...". */
        private String searchedSoFar = "in the first runs";

        Search(Moves moves, SelectedPage selectedPage, long maxRuns, Consumer<String> progress, Stop stop) {
            this.moves = moves;
            this.selectedPage = selectedPage;
            this.maxRuns = maxRuns;
            this.progress = progress;
            this.stop = stop;
        }

        /**
         * Searches stage by stage until a stage finds failures, and returns the shortest. Returns null without a
         * failure.
         */
        @Nullable
        ChosenRun findShortestFailure(ChosenRun start) {
            // The frontier holds the runs that are still to be extended by one move.
            // Start both from the user's run, and from that run with its unfinished calls completed.
            List<ChosenRun> frontier = new ArrayList<>();
            visit(start, frontier);
            ChosenRun settled = start.withCallsFinished();
            visit(settled, frontier);
            // Runs that stop in the middle of a move. One more move from there makes a race.
            List<ChosenRun> suspendedRuns = new ArrayList<>(prefixesBetween(start, settled));
            for (int depth = 1; !frontier.isEmpty() && !isOver(); depth++) {
                List<ChosenRun> nextFrontier = new ArrayList<>();
                for (ChosenRun before : frontier) {
                    for (ChosenRun after : expand(before, nextFrontier)) {
                        if (depth == 1) {
                            suspendedRuns.addAll(prefixesBetween(before, after));
                        }
                    }
                }
                String withoutRaces = "within " + Phrases.count(depth, moves.noun());
                String withRaces = withoutRaces + ", nor in a race of two";
                reportSearched(depth > RACE_DEPTH ? withRaces : withoutRaces);
                if (depth == RACE_DEPTH) {
                    // A race is not extended further, so the runs that it reaches go into a list that is dropped.
                    suspendedRuns.forEach(suspended -> expand(suspended, new ArrayList<>()));
                    reportSearched(withRaces);
                }
                frontier = nextFrontier;
            }
            return shortestFailure;
        }

        /**
         * Extends a run by each move. Adds the runs that reach a new state to {@code frontier}, and also returns them.
         */
        private List<ChosenRun> expand(ChosenRun before, List<ChosenRun> frontier) {
            if (isOver()) {
                return List.of();
            }
            int firstNew = frontier.size();
            // Many moves take the same steps, so each list of steps is tried only once. An impossible move has an empty
            // list of steps. The set starts with the empty list, so that impossible moves are skipped.
            Set<List<Op>> tried = new HashSet<>(Set.of(List.of()));
            // A failure does not end this loop, since a later move may fail in fewer steps.
            for (Moves.Move move : moves.movesToSearch(selectedPage.inState(before.machine()))) {
                if (!isOutOfBudget() && tried.add(before.stepsOf(move))) {
                    visit(before.withMove(move), frontier);
                }
            }
            return frontier.subList(firstNew, frontier.size());
        }

        /** Checks a run, without and with the cleanup, and adds it to {@code frontier} if its state is new. */
        private void visit(ChosenRun run, List<ChosenRun> frontier) {
            runsTried++;
            if (!run.fitsOnPage()) {
                return;
            }
            if (run.hasFailed()) {
                keepIfShortestFailure(run);
                return;
            }
            keepIfShortestFailure(run.withCleanup());
            if (seenStates.add(run.machine())) {
                frontier.add(run);
            }
        }

        private void keepIfShortestFailure(ChosenRun run) {
            ChosenRun shortest = shortestFailure;
            if (run.hasFailed()
                    && (shortest == null || run.ops().size() < shortest.ops().size())) {
                shortestFailure = run;
            }
        }

        /** The prefixes of {@code after} that are longer than {@code before}: the points at which a race can begin. */
        private static List<ChosenRun> prefixesBetween(ChosenRun before, ChosenRun after) {
            List<Op> ops = after.ops();
            List<ChosenRun> prefixes = new ArrayList<>();
            for (int steps = before.ops().size() + 1; steps < ops.size(); steps++) {
                prefixes.add(after.withFirstSteps(steps));
            }
            return prefixes;
        }

        private boolean isOver() {
            return shortestFailure != null || isOutOfBudget();
        }

        private boolean isOutOfBudget() {
            return runsTried >= maxRuns || stop.shouldStop();
        }

        /** Records and reports that a stage has been searched in full, unless the search ended during it. */
        private void reportSearched(String tried) {
            if (!isOver()) {
                searchedSoFar = tried;
                progress.accept("Searching. " + describeProgress() + ".");
            }
        }

        String describeProgress() {
            return "No failure " + searchedSoFar + ": " + Phrases.count(runsTried, "run");
        }
    }
}
