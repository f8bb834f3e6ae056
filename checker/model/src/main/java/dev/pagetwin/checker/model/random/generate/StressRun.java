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
 * A long random run on a machine of realistic size, which makes the tables of the implementation under test grow,
 * fragment and be reused. The {@link StressSize} gives the machine, and says whether the run fills swap or memory. One
 * process, the parent, maps a range of pages. The run then goes through rounds of four phases:
 *
 * <ol>
 *   <li><em>Fill</em>: write tags to every page of the range. A run that fills swap swaps each page out at once, in
 *       some rounds while allocations fail. See {@link StressFill}.
 *   <li><em>Disturb</em>: fork and end children, perhaps move the range, and take bursts of random steps.
 *   <li><em>Drain</em>: discard, read or rewrite all or about half of the pages. See {@link StressDrain}.
 *   <li><em>Reuse tag storage</em>: on some machines, a block of the RAM for tags may hold ordinary data while no
 *       tagged page needs it. Put data into such blocks.
 * </ol>
 */
public final class StressRun {
    private static final int STEPS_PER_BURST = 20;

    /**
     * Limits the number of rounds: a run that aims for 1000 steps has at most 50. If the user forbids most operations,
     * rounds take hardly any steps, and the run might otherwise never reach its aim.
     */
    private static final int MIN_STEPS_PER_ROUND = 20;

    /** A run needs a second round, to reuse the frames, slots and tag storage that the first has freed. */
    private static final int MIN_ROUNDS = 2;

    /** If tag storage can hold data, one round in so many frees all memory. */
    private static final int ROUNDS_PER_FULL_TEARDOWN = 4;

    private final StressSize size;

    /** The counts of frames ({@code pages()}), swap slots and addresses ({@code vas()}) of the machine. */
    private final Bounds bounds;

    private final LiveRun run;
    private final RandomNumbers random;

    /** Makes whole system calls, and skips those that the state does not allow. Also frees memory. */
    private final Cleanup cleanup;

    private final StressRange range;
    private final StressFill filler;
    private final StressDrain drainer;

    /** Prepares the rounds. {@code run} must have taken no step yet. */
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

    /** Takes the steps of all rounds, and then reads back and frees all memory. */
    public void run() {
        // Let another CPU race with some of the steps.
        RandomRaces.enableIn(run, random);
        // Comparing whole states is slow on a large machine. So it is done only every so many steps, and by
        // checkState() between the phases.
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

    /** Whether the round with this number, counted from 0, is still needed to make the run long enough. */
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

    /** Half of the time, moves the range to the farther end of the address space. */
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

    /** Takes some random steps that mostly work near one address, and then finishes what they have begun. */
    private void takeBurstNear(Va centre) {
        Neighbourhood near = Neighbourhood.around(run.machine(), centre, random);
        Generator generator = new Generator(size.preset(), near::valuesOf);
        Generator.RandomRun burst = generator.randomRun(/* seed= */ random.nextLong(), run::allows);
        burst.takeSteps(run, STEPS_PER_BURST, /* testsRejections= */ false);
        cleanup.finishCalls();
        cleanup.endSwapoff();
    }

    // ---- reusing tag storage

    /**
     * Lets ordinary data use the blocks of tag storage that hold no tags. The drain phase seldom leaves such a block,
     * since a single tagged page of any process keeps a block in use. So some rounds free all memory first.
     */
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

    /** Drops all pins, ends the children, and frees all memory of the parent. */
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
