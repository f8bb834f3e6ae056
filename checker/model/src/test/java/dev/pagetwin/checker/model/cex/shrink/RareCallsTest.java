package dev.pagetwin.checker.model.cex.shrink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Any call that frees a swap slot shows this leak. MADV_FREE takes one step for that, and munmap two. */
class RareCallsTest {
    private static final SeededBug LEAK = SeededBugs.named("swap-range-free-forgets-invalidate");
    private static final Counterexample COMMITTED = LEAK.committedCounterexample();
    private static final Bounds BOUNDS = COMMITTED.bounds();
    private static final int STEPS_TO_SWAP_OUT = 6;

    private static List<Op> endingInMadvFree() {
        List<Op> ops = new ArrayList<>(COMMITTED.ops().subList(0, STEPS_TO_SWAP_OUT));
        ops.add(new LazyFree.Mark(MmId.of(0), Va.of(0)));
        return ops;
    }

    /** @param allowed the runs that may fail */
    private static List<Op> minimised(Bounds bounds, List<Op> failing, Predicate<List<Op>> allowed) {
        Trial trial = ops -> {
            Run run = Run.of(bounds, LEAK.design(), Compare.STATE, ops);
            return allowed.test(run.ops()) ? run : new Run(run.ops(), run.results(), null);
        };
        FailureIdentity keep = FailureIdentity.of(COMMITTED.divergence());
        return Minimiser.minimise(bounds, failing, keep, trial, ShrinkBudget.DEFAULT)
                .ops();
    }

    private static boolean hasMunmap(List<Op> ops) {
        return ops.stream().anyMatch(Munmap.class::isInstance);
    }

    @Test
    void munmapReplacesARarerCallAtTheCostOfAStep() {
        assertThat(minimised(BOUNDS, endingInMadvFree(), _ -> true))
                .isEqualTo(COMMITTED.ops())
                .map(OpText::of)
                .endsWith("reclaim.drop page=p0 busy=no", "munmap mm=A va=v0 len=1", "zap mm=A");
    }

    @Test
    void exitDoesSoToo() {
        // The last process cannot exit.
        Bounds twoProcesses = new Bounds(2, 1, 2, 2, 1, 2, 2, BOUNDS.profile());
        List<Op> failing = endingInMadvFree();
        Op fork = new Fork(MmId.of(0), MmId.of(1));
        failing.add(0, fork);
        assertThat(minimised(twoProcesses, failing, ops -> ops.indexOf(fork) == 0 && !hasMunmap(ops)))
                .map(OpText::of)
                .endsWith("exit mm=A", "zap mm=A");
    }

    @Test
    void theRarerCallStaysIfNoOtherFails() {
        assertThat(minimised(BOUNDS, endingInMadvFree(), ops -> !hasMunmap(ops)))
                .isEqualTo(endingInMadvFree());
    }

    @Test
    void twoCallsDoNotReplaceOne() {
        List<Op> committed = COMMITTED.ops();
        List<Op> longer = new ArrayList<>(committed);
        longer.add(0, new Munmap(MmId.of(0), Va.of(0), 1));
        Trial anyRunFails = ops -> new Run(ops, Collections.nCopies(ops.size(), Result.OK), COMMITTED.divergence());
        BestRun best = new BestRun(
                endingInMadvFree(),
                anyRunFails,
                FailureIdentity.of(COMMITTED.divergence()),
                new SimplicityRanking(BOUNDS),
                ShrinkBudget.DEFAULT);
        assertThat(best.offerWithFewerRareCalls(longer, Integer.MAX_VALUE)).isFalse();
        assertThat(best.offerWithFewerRareCalls(committed, Integer.MAX_VALUE)).isTrue();
    }

    @Test
    void shrinkingLeavesTheCommittedFileAsItIs() {
        assertThat(CounterexampleDrafts.shrinkFile(COMMITTED, LEAK.design(), Stop.NEVER))
                .isSameAs(COMMITTED);
    }

    @Test
    void onlyTheShorterRunIsCalledTheShortest() {
        Preset preset = Preset.withAllOperations("test", "with MADV_FREE", BOUNDS);
        Counterexample shortest = ExhaustiveTraceSimplifier.toCounterexample(
                LEAK.design(), Compare.STATE, LEAK, preset, endingInMadvFree());
        assertThat(shortest.ops()).isEqualTo(endingInMadvFree());
        assertThat(shortest.minimal().text()).isEqualTo("7 steps, shortest possible");

        Counterexample shrunk = CounterexampleDrafts.shrinkFile(shortest, LEAK.design(), Stop.NEVER);
        assertThat(shrunk.ops()).isEqualTo(COMMITTED.ops());
        assertThat(shrunk.minimal().text()).isEqualTo("8 steps, no step can be dropped");
    }
}
