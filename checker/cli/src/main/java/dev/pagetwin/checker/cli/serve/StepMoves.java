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
 * The default {@link Moves}, which only the search uses. Each move is one possible step, followed by the steps that
 * complete the kernel's work in progress. A search over single steps would be too slow to find most failures, since a
 * swap-out followed by a swapoff already takes seven steps or more.
 */
final class StepMoves implements Moves {
    private record CompletedStep(Op op) implements Move {
        @Override
        public String name() {
            return Ops.kindOf(op).name();
        }

        @Override
        public String line() {
            return OpText.of(op);
        }

        @Override
        public List<Op> steps(Machine start) {
            return List.of(op);
        }

        @Override
        public void runOn(LiveRun run) {
            run.take(op);
            // First complete the reclaim or migration of each isolated folio, which Finish would just abandon.
            KernelGoals goals = new KernelGoals(run.machine().bounds(), run::allows);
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
            run.takeStepsOf(machine -> finishingStep(goals, machine));
            FinishKeyword.finishCallsIn(run, step -> true);
        }

        /** Like Linux, a swap-in frees its slot before it sets the PTE. A race can then come in between. */
        private static @Nullable Op finishingStep(KernelGoals goals, Machine machine) {
            Op next = goals.finishAllWork().next(machine);
            if (next instanceof SwapIn.Map map) {
                Op freeSlot = new SwapInFree.Slot(map.mm());
                return freeSlot.guard(machine) == null ? freeSlot : next;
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
            if (op.guard(selectedPage.machine()) == null) {
                moves.add(new CompletedStep(op));
            }
        }
        return moves;
    }
}
