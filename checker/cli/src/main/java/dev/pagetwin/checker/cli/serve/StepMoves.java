package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.script.steps.FinishKeyword;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Makes the moves with which the browser's search for a failure ({@link NearestFailure}) extends a run by default. A
 * move is a sequence of steps that the search takes at once. Here each move is one possible step, followed by the steps
 * that complete the kernel's work in progress. For example, if the step isolates a folio for reclaim, the move goes on
 * to swap the folio out.
 *
 * <p>A search over single steps would be too slow to find most failures: a swap-out followed by a swapoff already takes
 * seven steps or more. Only the search uses these moves. The user can neither type nor click them.
 */
final class StepMoves implements Moves {
    /** The move that takes the step {@code op}, and then completes all work in progress. */
    private record CompletedStep(Op op) implements Move {
        @Override
        public String name() {
            return Ops.kindOf(op).name();
        }

        @Override
        public String line() {
            return OpText.of(op);
        }

        /** Returns only the first step. The others are chosen while the move runs. */
        @Override
        public List<Op> steps(Machine start) {
            return List.of(op);
        }

        @Override
        public void runOn(LiveRun run) {
            run.take(op);
            // A goal, such as "swap this folio out", supplies one step after another until it is reached.
            KernelGoals goals = new KernelGoals(run.machine().bounds(), run::allows);
            // First carry through the reclaim or migration of each isolated folio. This must come before
            // finishAllWork(), which would abandon that reclaim or migration.
            for (Pfn head : run.machine().folios().keys()) {
                FolioLock lock = run.machine().free(head)
                        ? null
                        : run.machine().folio(head).lock();
                if (lock == FolioLock.RECLAIM || lock == FolioLock.PAGEOUT) {
                    run.takeStepsOf(goals.swapOut(head));
                } else if (lock == FolioLock.MIGRATION) {
                    run.takeStepsOf(goals.migrate(head));
                }
            }
            // Then complete the system calls and page faults.
            run.takeStepsOf(machine -> finishingStep(goals, machine));
            // Last, complete a running swapoff. The predicate allows every step, whatever its Linux release.
            FinishKeyword.finishCallsIn(run, /* release= */ _ -> true);
        }

        /**
         * The next step that completes work in progress, or null if no work is left.
         *
         * <p>If a swap-in is about to set its PTE, this method first lets it free its swap slot if possible, as
         * Linux sometimes does. The search can then try a race between those two steps.
         */
        private static @Nullable Op finishingStep(KernelGoals goals, Machine machine) {
            Op next = goals.finishAllWork().next(machine);
            if (next instanceof SwapIn.Map map) {
                Op freeSlot = new SwapInFree.Slot(map.mm());
                boolean canFreeSlot = freeSlot.guard(machine) == null;
                return canFreeSlot ? freeSlot : next;
            }
            return next;
        }
    }

    @Override
    public String noun() {
        return "step";
    }

    @Override
    public @Nullable Move parse(String line, SelectedPage selectedPage) {
        return null;
    }

    @Override
    public List<Move> movesToOffer(MmId mm, SelectedPage selectedPage) {
        return List.of();
    }

    @Override
    public List<Move> movesToSearch(SelectedPage selectedPage) {
        List<Move> moves = new ArrayList<>();
        for (Op op : new NearbySteps(selectedPage).list()) {
            // The guard is the step's precondition. It returns null if the step is possible.
            if (op.guard(selectedPage.machine()) == null) {
                moves.add(new CompletedStep(op));
            }
        }
        return moves;
    }
}
