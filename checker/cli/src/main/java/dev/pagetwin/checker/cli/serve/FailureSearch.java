package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A breadth-first search for a short way to make the user's run in the browser fail. It extends the run one move
 * at a time. A move is a sequence of steps, such as a whole system call. Only moves near the page of memory that the
 * user has selected are tried. The stages are:
 * <ol>
 *   <li>Try every single move, and then every sequence of two moves.
 *   <li>Try races: stop a move between two of its steps, and make another move there.
 *   <li>Try sequences of three and more moves, until the budget is spent.
 * </ol>
 */
final class FailureSearch {
    /** The races are tried after the sequences of this many moves. */
    private static final int RACE_DEPTH = 2;

    private final Moves moves;
    private final SelectedPage selectedPage;
    private final long maxRuns;
    private final Consumer<String> progress;
    private final Stop stop;

    /** The states of the specification that have been reached. Only the first run to reach a state is extended. */
    private final Set<Machine> seenStates = new HashSet<>();

    /** The runs that stop in the middle of a move. Another move from such a run makes a race. */
    private final List<ChosenRun> runsStoppedMidMove = new ArrayList<>();

    private @Nullable ChosenRun shortestFailure;
    private long runsTried;

    /** Says how far the search has got. The user sees it after "No failure", as in "No failure within 2 calls". */
    private String searchedSoFar = "in the first runs";

    FailureSearch(Moves moves, SelectedPage selectedPage, long maxRuns, Consumer<String> progress, Stop stop) {
        this.moves = moves;
        this.selectedPage = selectedPage;
        this.maxRuns = maxRuns;
        this.progress = progress;
        this.stop = stop;
    }

    /** Stops at the first run that leads to failures, and returns the shortest of them, or null if it finds none. */
    @Nullable
    ChosenRun findShortestFailure(ChosenRun usersRun) {
        List<ChosenRun> frontier = startingRuns(usersRun);
        for (int depth = 1; !frontier.isEmpty() && !isOver(); depth++) {
            frontier = extendAll(frontier, depth);
            reportProgress(depth, /* includesRaces= */ depth > RACE_DEPTH);
            if (depth == RACE_DEPTH) {
                tryRaces();
                reportProgress(depth, /* includesRaces= */ true);
            }
        }
        return shortestFailure;
    }

    /** The search starts both from the user's run, and from that run with its unfinished calls completed. */
    private List<ChosenRun> startingRuns(ChosenRun usersRun) {
        List<ChosenRun> runs = new ArrayList<>();
        checkAndAddIfNew(usersRun, runs);
        ChosenRun callsFinished = usersRun.withCallsFinished();
        checkAndAddIfNew(callsFinished, runs);
        runsStoppedMidMove.addAll(prefixesBetween(usersRun, callsFinished));
        return runs;
    }

    /** Extends each run by one move, which is move number {@code depth}. Returns the runs that reach a new state. */
    private List<ChosenRun> extendAll(List<ChosenRun> frontier, int depth) {
        List<ChosenRun> nextFrontier = new ArrayList<>();
        for (ChosenRun before : frontier) {
            for (ChosenRun after : tryEachMove(before)) {
                nextFrontier.add(after);
                // A race interrupts only the first move of a sequence.
                if (depth == 1) {
                    runsStoppedMidMove.addAll(prefixesBetween(before, after));
                }
            }
        }
        return nextFrontier;
    }

    /** Tries each move in the middle of another. The resulting runs are not extended further. */
    private void tryRaces() {
        for (ChosenRun run : runsStoppedMidMove) {
            tryEachMove(run);
        }
    }

    /** Tries each move after a run, and returns the longer runs that reach a new state. */
    private List<ChosenRun> tryEachMove(ChosenRun before) {
        if (isOver()) {
            return List.of();
        }
        List<ChosenRun> longerRuns = new ArrayList<>();
        // Many moves take the same steps, so each list of steps is tried only once.
        Set<List<Op>> tried = new HashSet<>();
        // A failure does not end this loop, since a later move may fail in fewer steps.
        for (Moves.Move move : moves.movesToSearch(selectedPage.inState(before.machine()))) {
            if (!mustStop()) {
                List<Op> steps = before.stepsOf(move);
                boolean isPossible = !steps.isEmpty();
                if (isPossible && tried.add(steps)) {
                    checkAndAddIfNew(before.withMove(move), longerRuns);
                }
            }
        }
        return longerRuns;
    }

    /** Checks whether a run fails. Adds the run to {@code runsToExtend} if it reaches a new state. */
    private void checkAndAddIfNew(ChosenRun run, List<ChosenRun> runsToExtend) {
        runsTried++;
        if (!run.isWithinStepLimit()) {
            return;
        }
        if (run.hasFailed()) {
            keepIfShortestFailure(run);
            return;
        }
        // The cleanup reads every page back, which reveals lost tags.
        keepIfShortestFailure(run.withCleanup());
        if (seenStates.add(run.machine())) {
            runsToExtend.add(run);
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
        return shortestFailure != null || mustStop();
    }

    private boolean mustStop() {
        return runsTried >= maxRuns || stop.shouldStop();
    }

    /** Reports that all sequences of {@code depth} moves have been tried, unless the search has ended meanwhile. */
    private void reportProgress(int depth, boolean includesRaces) {
        if (!isOver()) {
            String races = includesRaces ? ", nor in a race of two" : "";
            searchedSoFar = "within " + Phrases.count(depth, moves.noun()) + races;
            progress.accept("Searching. " + describeProgress() + ".");
        }
    }

    String describeProgress() {
        return "No failure " + searchedSoFar + ": " + Phrases.count(runsTried, "run");
    }
}
