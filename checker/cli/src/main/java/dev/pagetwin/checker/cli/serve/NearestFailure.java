package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.state.Va;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of the browser's button "Search from here", which looks for the shortest way to make the user's run fail.
 * {@link FailureSearch} does the work. It tries only steps near the page of memory that the user has selected.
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
        long maxRuns = budget / ModelSize.stateEntries(run.servedModel().bounds());
        Moves moves = run.servedModel().moves();
        FailureSearch search = new FailureSearch(moves, selectedPage, maxRuns, progress, stop);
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
}
