package dev.pagetwin.checker.large;

import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.Generator;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.CompareInterval;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.checker.twin.Difference;
import dev.pagetwin.checker.twin.Divergence;
import dev.pagetwin.checker.twin.FailureClass;
import dev.pagetwin.checker.twin.Twin;
import dev.pagetwin.checker.twin.Window;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One round of a {@link LargeSearch}: boots a simulated kernel, interleaves random steps with the background workload,
 * then verifies every page.
 */
final class LargeRun {
    private static final int PROGRESS_INTERVAL = 10_000;
    private static final int LAST_ONE_IN = 50;

    private final LargeSearch.Plan plan;
    private final Draw draw;
    private final Design design;

    /** The step generators: the default, and one for the end of a round, when irreversible operations are allowed. */
    record Draw(Generator usual, Generator last) {
        Generator at(long step, long steps) {
            return step < steps - steps / LAST_ONE_IN ? usual : last;
        }
    }

    /** The result of a round. */
    record RoundResult(
            Coverage coverage,
            Map<String, Long> calls,
            long pages,
            long verified,
            long compared,
            long kernels,
            long nanos,
            @Nullable Divergence divergence) {}

    LargeRun(LargeSearch.Plan plan, Draw draw, Design design) {
        this.plan = plan;
        this.draw = draw;
        this.design = design;
    }

    /** Executes the steps unless cancelled. Deterministic for a given seed. */
    RoundResult run(long seed, long steps, LongConsumer progress, Stop stop) {
        Window window = plan.size().room().window(plan.preset().bounds(), seed);
        Kernel kernel = window.enter(design);
        Coverage coverage = new Coverage();
        CompareInterval pace = new CompareInterval(plan.compareEvery(), plan.kernelEvery());
        Background background = new Background(kernel, window, plan.size().pagesPerMm(), seed);
        Twin twin = new Twin(window, kernel, Compare.STATE, coverage, pace);
        long begun = System.nanoTime();
        long[] taken = {0, 0};
        Divergence divergence =
                guarded(twin, taken, () -> background.fill(plan.size().spare(), stop));
        if (divergence == null) {
            begun = System.nanoTime();
            divergence = randomRun(twin, background, seed, steps, taken, progress, stop);
        }
        long nanos = System.nanoTime() - begun;
        if (divergence == null) {
            divergence = guarded(twin, taken, () -> background.verify(stop));
        }
        boolean whole = divergence == null && !stop.requested();
        if (whole) {
            divergence = twin.whole();
        }
        twin.report();
        return new RoundResult(
                coverage,
                background.calls(),
                background.pages(),
                background.verified(),
                taken[0] / plan.compareEvery() + taken[1] + (whole ? 1 : 0),
                taken[0] / plan.kernelEvery() + (whole ? 1 : 0),
                nanos,
                divergence);
    }

    private @Nullable Divergence randomRun(
            Twin twin, Background background, long seed, long steps, long[] taken, LongConsumer progress, Stop stop) {
        Generator.RandomRun randomRun = draw.usual().randomRun(seed);
        long phases = 0;
        int left = randomRun.length();
        while (taken[0] < steps && !stop.requested()) {
            if (left-- == 0) {
                phases++;
                Generator generator = draw.at(taken[0], steps);
                randomRun = phases % 2 == 0 ? generator.randomRun(seed + phases) : generator.cleanup(seed + phases);
                left = randomRun.length() - 1;
            }
            Op op = randomRun.next(twin.machine());
            taken[0]++;
            Divergence divergence = twin.step(op);
            // A rejected cleanup step means that cleanup is complete.
            left = phases % 2 == 1 && twin.result() instanceof Result.Rejected ? 0 : left;
            if (divergence == null && taken[0] % plan.callEvery() == 0) {
                boolean quiet = isQuiet(twin.machine());
                taken[1]++;
                divergence = guarded(twin, taken, () -> background.act(quiet));
            }
            if (divergence != null) {
                return divergence;
            }
            if (taken[0] % PROGRESS_INTERVAL == 0) {
                progress.accept(taken[0]);
            }
        }
        return null;
    }

    /**
     * Whether a background swapoff is safe. It drains the swap slot cache for all devices, and only one can run at a
     * time.
     */
    private static boolean isQuiet(Machine m) {
        return !m.slots().any(slot -> slot.state() == SlotState.IN_SLOT_CACHE)
                && !m.devices().any(state -> state == SwapDeviceState.IN_SWAPOFF);
    }

    private static @Nullable Divergence guarded(Twin twin, long[] taken, Runnable background) {
        try {
            return twin.inBackground(background);
        } catch (RuntimeException | AssertionError e) {
            String wrong = String.valueOf(e.getMessage());
            Difference difference = new Difference("the background", "expected page contents", wrong);
            return new Divergence(FailureClass.DIVERGENCE, (int) taken[0], List.of(difference), List.of());
        }
    }
}
