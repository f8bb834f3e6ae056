package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.Placement;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;

/**
 * A long random run on a machine of realistic size, which makes the design's tables grow, fragment and be reused. Each
 * round fills a range, disturbs it with forks and random steps, drains it, and puts data into idle tag storage.
 */
public final class StressRun {
    private static final int STEPS_PER_BURST = 20;

    /** If the user forbids most operations, rounds take hardly any steps, and the run might never reach its aim. */
    private static final int MIN_STEPS_PER_ROUND = 20;

    /** A run needs a second round, to reuse the frames, slots and tag storage that the first has freed. */
    private static final int MIN_ROUNDS = 2;

    private static final int ROUNDS_PER_FULL_TEARDOWN = 4;

    private final StressSize size;

    private final Bounds bounds;

    private final LiveRun run;
    private final RandomNumbers random;

    private final Cleanup cleanup;

    private final StressRange range;
    private final StressFill filler;
    private final StressDrain drainer;

    /** {@code run} must have taken no step yet. */
    public StressRun(StressSize size, LiveRun run, RandomNumbers random) {
        this.size = size;
        this.bounds = size.preset().bounds();
        this.run = run;
        this.random = random;
        Placement frames = StressRange.randomPlacement(bounds.pages(), size.pages(), random);
        Placement slots = StressRange.randomPlacement(bounds.slots(), size.pages(), random);
        RandomGoals goals = new RandomGoals(size.preset(), run::allows, random, frames, slots)
                .limitInjectedFailuresFor(run.twin().comparison());
        this.cleanup = new Cleanup(run, goals);
        this.range = new StressRange(size, random);
        this.filler = new StressFill(size, range, run, random, goals, cleanup);
        this.drainer = new StressDrain(size, filler, run, random, goals, cleanup);
    }

    public void run() {
        RandomRaces.enableIn(run, random);
        // Comparing whole states is slow on a large machine, so do it only now and then, and between the phases.
        run.compareEvery(ModelSize.stepsPerComparison(bounds));
        replaceParentByRandomProcess();
        cleanup.tryWholeCall(range.mmapWholeRange());
        int maxRounds = size.steps() / MIN_STEPS_PER_ROUND;
        for (int round = 0; round < maxRounds && needsRound(round) && !run.isOver(); round++) {
            filler.fill(round);
            run.checkState();
            disturb();
            run.checkState();
            drainer.drain(/* isLastRound= */ !needsRound(round + 1));
            giveTagStorageToData(round);
            run.checkState();
        }
        cleanup.appendReadBackAndTeardown();
    }

    /** Forks a child and ends the parent, so that the parent is not always process 0. */
    private void replaceParentByRandomProcess() {
        MmId child = random.pick(bounds.mmIds());
        boolean hasForked = cleanup.tryWholeCall(new Fork(range.parent(), child));
        if (hasForked && cleanup.tryWholeCall(new Exit(range.parent()))) {
            range.handOverTo(child);
        }
    }

    private boolean needsRound(int round) {
        return round < MIN_ROUNDS || run.ops().size() < size.steps();
    }

    // ---- disturbing

    private void disturb() {
        forkAndEndChildren();
        perhapsMoveRange();
        takeRandomBursts();
        if (size.fillsSwap()) {
            filler.swapOutAll();
        }
    }

    private void forkAndEndChildren() {
        for (MmId child : bounds.mmIds()) {
            if (child.equals(range.parent())) {
                continue;
            }
            if (random.oneIn(4)) {
                cleanup.tryWholeCall(new Exit(child));
            } else {
                cleanup.tryWholeCall(new Fork(range.parent(), child));
            }
        }
    }

    private void perhapsMoveRange() {
        int highestStart = bounds.vas() - size.pages();
        boolean isInLowerHalf = 2 * range.start() < highestStart;
        int fartherEnd = isInLowerHalf ? highestStart : 0;
        if (random.nextBoolean()) {
            Op move = new Mremap(range.parent(), Va.of(range.start()), size.pages(), size.pages(), Va.of(fartherEnd));
            if (cleanup.tryWholeCall(move)) {
                range.recordMoveTo(fartherEnd);
            }
        }
    }

    private void takeRandomBursts() {
        int maxBursts = size.fillsSwap() ? 1 : 4;
        int bursts = random.nextInt(maxBursts + 1);
        for (int i = 0; i < bursts && !run.isOver(); i++) {
            takeBurstNear(Va.of(range.start() + random.nextInt(size.pages())));
        }
    }

    private void takeBurstNear(Va centre) {
        Neighbourhood near = Neighbourhood.around(run.machine(), centre, random);
        Generator generator = new Generator(size.preset(), near::valuesOf);
        Generator.RandomRun burst = generator.randomRun(/* seed= */ random.nextLong(), run::allows);
        burst.takeSteps(run, STEPS_PER_BURST, /* testsRejections= */ false);
        cleanup.finishCalls();
        cleanup.endSwapoff();
    }

    // ---- reusing tag storage

    /** One tagged page keeps a block in use, so the drain seldom frees any. Some rounds therefore free all first. */
    private void giveTagStorageToData(int round) {
        boolean canTagStorageHoldData = run.machine().managed();
        if (canTagStorageHoldData && round % ROUNDS_PER_FULL_TEARDOWN == 0) {
            freeEverything();
            cleanup.reuseTagStorage(/* blocks= */ _ -> true);
            // freeEverything() has also removed the parent's mapping, which the next round needs.
            cleanup.tryWholeCall(range.mmapWholeRange());
        } else {
            cleanup.reuseTagStorage(/* blocks= */ _ -> random.oneIn(3));
        }
    }

    private void freeEverything() {
        for (MmId mm : run.machine().mms().keys()) {
            for (Va pinned : run.machine().mm(mm).pins().keys()) {
                cleanup.tryWholeCall(new Unpin(mm, pinned));
            }
            if (!mm.equals(range.parent())) {
                cleanup.tryWholeCall(new Exit(mm));
            }
        }
        // tearDown() keeps just one process alive. While a child exists, that might not be the parent.
        boolean isParentAlone = run.machine().mms().size() == 1;
        if (isParentAlone) {
            cleanup.tearDown();
        }
    }
}
