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
 * Searches for the shortest way to make the user's run fail, for the browser's button "Search from here". The record
 * holds the result.
 *
 * <p>The search is breadth-first, and extends the run one move at a time. A move ({@link Moves}) is a sequence of
 * steps, such as a whole system call. Only moves near the page of memory that the user has selected are tried. The
 * stages are:
 * <ol>
 *   <li>Try every single move, and then every sequence of two moves.
 *   <li>Try races: suspend a move between two of its steps, and make another move there.
 *   <li>Try sequences of three and more moves, until the budget is spent.
 * </ol>
 *
 * <p>Each run is also tried with a cleanup appended ({@link ChosenRun#withCleanup}). The cleanup reads every page back,
 * which reveals lost tags. A run is extended only if no earlier run has reached the same state of the specification.
 *
 * @param failingRun the run up to the failure, or null if there was none
 * @param message what was found, or how far the search has looked
 */
record NearestFailure(@Nullable ChosenRun failingRun, String message) {
    /**
     * Limits the work of a search. A run costs more on a larger machine, so the number of runs to try is this budget
     * divided by the machine's size. The size is the total number of PTEs, page frames, swap slots and shmem pages.
     */
    static final long DEFAULT_BUDGET = 100_000;

    /**
     * Searches until a failure is found, the budget is spent, or {@code stop} cancels the search.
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

        /** Says how far the search has got. The user sees it after "No failure", as in "No failure within 2 calls". */
        private String searchedSoFar = "in the first runs";

        Search(Moves moves, SelectedPage selectedPage, long maxRuns, Consumer<String> progress, Stop stop) {
            this.moves = moves;
            this.selectedPage = selectedPage;
            this.maxRuns = maxRuns;
            this.progress = progress;
            this.stop = stop;
        }

        /**
         * Searches stage by stage. Returns the shortest failing run of the first stage that has one, or null if no run
         * fails.
         */
        @Nullable
        ChosenRun findShortestFailure(ChosenRun start) {
            // The frontier holds the runs that are still to be extended by one move.
            // Start both from the user's run, and from that run with its unfinished calls completed.
            List<ChosenRun> frontier = new ArrayList<>();
            visit(start, frontier);
            ChosenRun callsFinished = start.withCallsFinished();
            visit(callsFinished, frontier);
            // Collects runs that stop in the middle of a move. Another move from such a run makes a race.
            List<ChosenRun> suspendedRuns = new ArrayList<>(prefixesBetween(start, callsFinished));
            for (int depth = 1; !frontier.isEmpty() && !isOver(); depth++) {
                List<ChosenRun> nextFrontier = new ArrayList<>();
                for (ChosenRun before : frontier) {
                    List<ChosenRun> extendedRuns = expand(before, nextFrontier);
                    // Only the first move of a sequence is suspended for a race.
                    if (depth == 1) {
                        for (ChosenRun after : extendedRuns) {
                            suspendedRuns.addAll(prefixesBetween(before, after));
                        }
                    }
                }
                String withoutRaces = "within " + Phrases.count(depth, moves.noun());
                String withRaces = withoutRaces + ", nor in a race of two";
                reportSearched(depth > RACE_DEPTH ? withRaces : withoutRaces);
                if (depth == RACE_DEPTH) {
                    // Try the races. They are not extended further, so their frontier is a throwaway list.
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

        /**
         * The runs that stop part of the way from {@code before} to its extension {@code after}. If the two have 3 and
         * 6 steps, the result is the first 4 steps and the first 5 steps of {@code after}.
         */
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
        private void reportSearched(String extent) {
            if (!isOver()) {
                searchedSoFar = extent;
                progress.accept("Searching. " + describeProgress() + ".");
            }
        }

        String describeProgress() {
            return "No failure " + searchedSoFar + ": " + Phrases.count(runsTried, "run");
        }
    }
}
