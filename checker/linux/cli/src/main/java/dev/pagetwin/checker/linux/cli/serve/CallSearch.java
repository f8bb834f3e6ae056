package dev.pagetwin.checker.linux.cli.serve;

import dev.pagetwin.checker.cli.serve.Moves.Move;
import dev.pagetwin.checker.cli.serve.Moves.SearchResult;
import dev.pagetwin.checker.cli.serve.Position;
import dev.pagetwin.checker.cli.serve.SelectedPage;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/** "Search from here" with whole calls near the selected page: one, two, a race of two, and then more. */
final class CallSearch {
    /** Divided by the machine's size, this is the number of runs. */
    private static final long BUDGET = 100_000;

    private static final int CALLS_BEFORE_RACES = 2;

    private final Position here;
    private final SelectedPage selected;
    private final Function<SelectedPage, List<Move>> calls;
    private final Consumer<String> progress;
    private final Stop stop;
    private final Set<Machine> seenStates = new HashSet<>();
    private final List<List<Op>> stoppedMidCall = new ArrayList<>();
    private @Nullable Run shortestFailure;
    private long runs;
    private String extent = "in the first runs";

    CallSearch(
            Position here,
            SelectedPage selected,
            Function<SelectedPage, List<Move>> calls,
            Consumer<String> progress,
            Stop stop) {
        this.here = here;
        this.selected = selected;
        this.calls = calls;
        this.progress = progress;
        this.stop = stop;
    }

    SearchResult run() {
        List<List<Op>> frontier = new ArrayList<>();
        checkAndAddIfNew(here.followedBy(List.of()), frontier);
        LiveRun finished = here.followedBy(List.of());
        Cleanup.withoutRandomChoices(finished).finishCalls();
        noteInterruptions(List.of(), here.addedTo(finished.ops()));
        checkAndAddIfNew(finished, frontier);
        for (int depth = 1; !frontier.isEmpty() && !isOver(); depth++) {
            frontier = extend(frontier, /* mayBeInterrupted= */ depth == 1);
            report(depth, /* includesRaces= */ depth > CALLS_BEFORE_RACES);
            if (depth == CALLS_BEFORE_RACES) {
                extend(stoppedMidCall, /* mayBeInterrupted= */ false);
                report(depth, /* includesRaces= */ true);
            }
        }
        Run failure = shortestFailure;
        if (failure == null) {
            return new SearchResult(null, soFar() + " near " + selected.name() + ". The search's budget has ended.");
        }
        return new SearchResult(
                failure,
                "Near " + selected.name() + ", the nearest failure from step "
                        + here.steps().size() + " is at step " + failure.ops().size() + ".");
    }

    private List<List<Op>> extend(List<List<Op>> frontier, boolean mayBeInterrupted) {
        List<List<Op>> next = new ArrayList<>();
        for (List<Op> before : frontier) {
            for (List<Op> after : isOver() ? List.<List<Op>>of() : tryEachCall(before)) {
                next.add(after);
                if (mayBeInterrupted) {
                    noteInterruptions(before, after);
                }
            }
        }
        return next;
    }

    /** A failure does not end the loop, since a later call may fail in fewer steps. */
    private List<List<Op>> tryEachCall(List<Op> before) {
        Machine machine = here.followedBy(before).machine();
        List<List<Op>> longer = new ArrayList<>();
        Set<List<Op>> tried = new HashSet<>();
        for (Move call : calls.apply(selected.inState(machine))) {
            if (!mustStop() && isPossibleAndNew(call, machine, tried)) {
                checkAndAddIfNew(runWith(before, call), longer);
            }
        }
        return longer;
    }

    private static boolean isPossibleAndNew(Move call, Machine machine, Set<List<Op>> tried) {
        try {
            return tried.add(call.steps(machine));
        } catch (BadInput _) {
            return false;
        }
    }

    private LiveRun runWith(List<Op> before, Move call) {
        LiveRun run = here.followedBy(before);
        try {
            call.runOn(run);
        } catch (BadInput _) {
            // The design has made a choice that the call did not expect. The steps so far may still show a failure.
        }
        return run;
    }

    private void checkAndAddIfNew(LiveRun run, List<List<Op>> frontier) {
        runs++;
        if (!run.hasFailed()) {
            if (seenStates.add(run.machine())) {
                frontier.add(here.addedTo(run.ops()));
            }
            Cleanup.appendTo(run);
        }
        Run shortest = shortestFailure;
        if (run.hasFailed()
                && (shortest == null || run.ops().size() < shortest.ops().size())) {
            shortestFailure = run.recorded();
        }
    }

    private void noteInterruptions(List<Op> before, List<Op> after) {
        for (int steps = before.size() + 1; steps < after.size(); steps++) {
            stoppedMidCall.add(after.subList(0, steps));
        }
    }

    private boolean isOver() {
        return shortestFailure != null || mustStop();
    }

    private boolean mustStop() {
        return runs >= BUDGET / ModelSize.stateEntries(here.bounds()) || stop.shouldStop();
    }

    private void report(int depth, boolean includesRaces) {
        if (!isOver()) {
            extent = "within " + Phrases.count(depth, "call") + (includesRaces ? ", nor in a race of two" : "");
            progress.accept("Searching. " + soFar() + ".");
        }
    }

    private String soFar() {
        return "No failure " + extent + ": " + Phrases.count(runs, "run");
    }
}
