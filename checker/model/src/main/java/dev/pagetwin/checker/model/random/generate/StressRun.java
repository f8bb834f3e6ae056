package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.spec.op.swap.Willneed.slotAt;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.Placement;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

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

    /** Roughly the most folios of one process that a drain migrates. */
    private static final int MIGRATIONS_PER_DRAIN = 32;

    /** What a drain does to pages in swap. */
    private enum DrainMode {
        /** The pages are zapped where they are. */
        DISCARD,
        /** The pages are read back, and then zapped. */
        READ,
        /** The pages get other tags, and go to swap again. */
        REWRITE,
        SWAPOFF
    }

    private final StressSize size;

    private final Bounds bounds;

    private final LiveRun run;
    private final RandomNumbers random;

    private final RandomGoals goals;
    private final Cleanup cleanup;

    private final StressRange range;
    private final FailingSwapOut swapOut;

    /** {@code run} must have taken no step yet. */
    public StressRun(StressSize size, LiveRun run, RandomNumbers random) {
        this.size = size;
        this.bounds = size.preset().bounds();
        this.run = run;
        this.random = random;
        Placement frames = StressRange.randomPlacement(bounds.pages(), size.pages(), random);
        Placement slots = StressRange.randomPlacement(bounds.slots(), size.pages(), random);
        this.goals = new RandomGoals(size.preset(), run::allows, random, frames, slots)
                .limitInjectedFailuresFor(run.twin().comparison());
        this.cleanup = new Cleanup(run, goals);
        this.range = new StressRange(size, random);
        this.swapOut = new FailingSwapOut(run, random, goals);
    }

    public void run() {
        RandomRaces.enableIn(run, random);
        // Comparing whole states is slow on a large machine, so do it only now and then, and between the phases.
        run.compareEvery(ModelSize.stepsPerComparison(bounds));
        replaceParentByRandomProcess();
        cleanup.tryWholeCall(range.mmapWholeRange());
        int maxRounds = size.steps() / MIN_STEPS_PER_ROUND;
        for (int round = 0; round < maxRounds && needsRound(round) && !run.isOver(); round++) {
            fill(round);
            run.checkState();
            disturb();
            run.checkState();
            drain(/* isLastRound= */ !needsRound(round + 1));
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

    // ---- filling

    /**
     * Writes tags to every page of the range. A run that fills swap swaps each folio out at once, in some rounds while
     * the allocations for its tags fail. {@code round} counts from 0.
     */
    private void fill(int round) {
        // If allocations fail for good, no more pages reach swap. The first round must fill swap, so it is spared.
        swapOut.chooseFailures(/* mayFailForGood= */ round > 0, /* plannedSwapOuts= */ size.pages());
        populate();
        swapOut.endFailures();
    }

    private void populate() {
        List<Va> addresses = new ArrayList<>(bounds.vaIds().subList(range.start(), range.start() + size.pages()));
        if (size.fillsSwap() && random.oneIn(3)) {
            Collections.reverse(addresses);
        }
        for (Va va : addresses) {
            if (!run.isOver() && !isPopulated(range.parent(), va)) {
                repairVma(va);
                write(range.parent(), va);
            }
        }
    }

    private boolean isPopulated(MmId mm, Va va) {
        // A shmem page in swap has a slot but no PTE.
        return run.machine().mm(mm).ptes().has(va) || slotAt(run.machine(), mm, va) != null;
    }

    /** The random steps of an earlier round may have unmapped or protected the block's pages. */
    private void repairVma(Va va) {
        Va blockStart = Va.of(StressRange.alignDown(va.index(), bounds.contPtes()));
        // The address space may end within the block.
        int pages = Math.min(bounds.contPtes(), bounds.vas() - blockStart.index());
        for (int i = 0; i < pages; i++) {
            Va address = blockStart.plus(i);
            Vma vma = run.machine().mm(range.parent()).vmas().get(address);
            if (vma == null) {
                cleanup.tryWholeCall(range.mmap(address, /* length= */ 1));
            } else if (!vma.mte() || !vma.prot().writable()) {
                cleanup.tryWholeCall(new Mprotect(range.parent(), address, /* len= */ 1, Prot.RW, /* mte= */ true));
            }
        }
    }

    private void write(MmId mm, Va va) {
        run.takeStepsOf(goals.write(mm, va));
        cleanup.finishCalls();
        Pfn page = run.machine().mm(mm).page(va);
        if (page != null && size.fillsSwap()) {
            writeRestOfFolio(mm, va, page);
            swapOutAll();
        }
    }

    private void writeRestOfFolio(MmId mm, Va va, Pfn page) {
        for (int i = 1; i < run.machine().folio(page).pages() && va.index() + i < bounds.vas(); i++) {
            if (isWritableWithoutFault(mm, va.plus(i))) {
                run.takeStepsOf(goals.write(mm, va.plus(i)));
            }
        }
    }

    private boolean isWritableWithoutFault(MmId mm, Va va) {
        Rejection rejection = new Store(mm, va, /* data= */ 0).guard(run.machine());
        return rejection == null;
    }

    /** A folio whose tags cannot be saved is discarded, because the next write needs its frames. */
    private void swapOutAll() {
        for (Pfn page : run.machine().folios().keys()) {
            swapOut.attempt(page);
        }
        if (!run.machine().folios().isEmpty()) {
            cleanup.discardResidentPages();
        }
    }

    // ---- disturbing

    private void disturb() {
        forkAndEndChildren();
        perhapsMoveRange();
        takeRandomBursts();
        if (size.fillsSwap()) {
            swapOutAll();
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

    // ---- draining

    /**
     * Removes or replaces all or about half of the pages. That leaves holes in the design's tables, which the next
     * round fills again.
     */
    private void drain(boolean isLastRound) {
        DrainMode mode = random.pick(List.of(DrainMode.values()));
        SwapDeviceId swapoffDevice = random.pick(bounds.deviceIds());
        if (size.fillsSwap()) {
            drainSwap(mode, swapoffDevice);
        } else {
            // To "rewrite" a page in memory means to migrate it.
            boolean migratesSome = mode == DrainMode.REWRITE;
            drainMemory(migratesSome, isLastRound);
        }
    }

    private void drainSwap(DrainMode mode, SwapDeviceId swapoffDevice) {
        boolean hasBegunSwapoff = mode == DrainMode.SWAPOFF && cleanup.tryWholeCall(new Swapoff(swapoffDevice));
        // Discarding all of swap would leave no saved tags to read back and check.
        boolean mayDrainEverything = mode != DrainMode.DISCARD;
        boolean drainsEverything = hasBegunSwapoff || (mayDrainEverything && random.oneIn(3));
        for (Va va : addressesToDrain(/* pagesPerUnit= */ 1, drainsEverything)) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                if (isPopulated(mm, va)) {
                    drainSwappedPage(mode, mm, va);
                }
            }
        }
        cleanup.discardResidentPages();
        flushSlotCache();
        cleanup.endSwapoff();
    }

    private void drainSwappedPage(DrainMode mode, MmId mm, Va va) {
        boolean areAllFramesInUse = run.machine().folios().size() == bounds.pages();
        if (areAllFramesInUse) {
            cleanup.discardResidentPages();
        }
        switch (mode) {
            case DISCARD -> cleanup.discard(mm, va, /* pages= */ 1);
            case READ -> cleanup.readBack(mm, va);
            case REWRITE -> write(mm, va);
            case SWAPOFF -> {
                SlotId slot = slotAt(run.machine(), mm, va);
                if (slot != null && run.machine().deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF) {
                    // Bring the page back from swap, as try_to_unuse() does.
                    run.takeStepsOf(goals.unuse(mm, va));
                }
            }
        }
    }

    /** Drains by contpte blocks, or without contpte by the size of the largest folio. */
    private void drainMemory(boolean migratesSome, boolean isLastRound) {
        int blockPages = bounds.contPtes();
        // The last round drains everything piece by piece, or the end of the run would free it all in a single call.
        boolean drainsEverything = isLastRound || random.oneIn(3);
        int pagesPerMigration = 1 + size.pages() / MIGRATIONS_PER_DRAIN;
        for (Va va : addressesToDrain(blockPages, drainsEverything)) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                Pfn page = run.machine().mm(mm).page(va);
                if (migratesSome && page != null && random.oneIn(pagesPerMigration)) {
                    run.takeStepsOf(goals.migrate(page));
                    cleanup.finishCalls();
                } else if (hasAnyPte(mm, va, blockPages)) {
                    discardBlock(mm, va, blockPages);
                }
            }
        }
        flushSlotCache();
        cleanup.endSwapoff();
    }

    private boolean hasAnyPte(MmId mm, Va first, int pages) {
        return run.machine().mm(mm).firstPopulated(first, first.plus(pages - 1)) != null;
    }

    /** Usually discards one page first, which breaks up the contpte block or the folio. */
    private void discardBlock(MmId mm, Va first, int pages) {
        if (pages > 1 && !random.oneIn(4)) {
            // With the dirty and access flags clear, the hardware can set them during the discard.
            run.takeStepsOf(goals.perhapsMakePtesCleanAndOld(mm, first));
            cleanup.discard(mm, first.plus(random.nextInt(pages)), /* pages= */ 1);
        }
        cleanup.discard(mm, first, pages);
    }

    private void flushSlotCache() {
        run.machine().slots().forEach((id, slot) -> {
            if (slot.state() == SlotState.IN_SLOT_CACHE) {
                run.takeIfEnabled(new FlushSlot(id));
            }
        });
    }

    private List<Va> addressesToDrain(int pagesPerUnit, boolean everything) {
        List<Va> addresses = new ArrayList<>();
        for (int va = 0; va + pagesPerUnit <= bounds.vas(); va += pagesPerUnit) {
            if (everything || random.nextBoolean()) {
                addresses.add(Va.of(va));
            }
        }
        if (random.nextBoolean()) {
            Collections.shuffle(addresses, random);
        } else if (random.nextBoolean()) {
            Collections.reverse(addresses);
        }
        return addresses;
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

    private static final class FailingSwapOut {
        /** Each retry repeats the allocations before it, so the cost is quadratic. */
        private static final int MAX_RETRIES = 64;

        private enum Failures {
            NONE,
            /** From some swap-out on, every allocation fails. */
            FOR_GOOD,
            /** A swap-out fails at its first allocation, is retried and fails at the second, and so on. */
            EACH_IN_TURN
        }

        private final LiveRun run;
        private final RandomNumbers random;
        private final RandomGoals goals;
        private Failures failures = Failures.NONE;

        private int successesLeft;

        FailingSwapOut(LiveRun run, RandomNumbers random, RandomGoals goals) {
            this.run = run;
            this.random = random;
            this.goals = goals;
        }

        void chooseFailures(boolean mayFailForGood, int plannedSwapOuts) {
            failures = random.oneIn(3) ? Failures.EACH_IN_TURN : Failures.NONE;
            if (mayFailForGood && random.oneIn(3)) {
                failures = Failures.FOR_GOOD;
                successesLeft = random.nextBoolean() ? 0 : random.nextInt(plannedSwapOuts);
            }
        }

        void endFailures() {
            failures = Failures.NONE;
        }

        void attempt(Pfn page) {
            if (failures == Failures.FOR_GOOD) {
                if (successesLeft == 0) {
                    run.takeStepsOf(goals.swapOutWithFailures(page, () -> Op.Alloc.FAILS));
                    return;
                }
                successesLeft--;
            }
            // Only EACH_IN_TURN uses this value. Moving the draw would change the run that each seed gives.
            boolean laterAllocationsFailToo = random.nextBoolean();
            if (failures == Failures.EACH_IN_TURN) {
                failEachAllocationInTurn(page, laterAllocationsFailToo);
            }
            run.takeStepsOf(goals.swapOut(page));
        }

        /** Stops early if the swap-out succeeds, or fails for another reason before the chosen allocation. */
        private void failEachAllocationInTurn(Pfn page, boolean laterAllocationsFailToo) {
            for (int nth = 1; nth <= MAX_RETRIES; nth++) {
                Op.Alloc failing = new Op.Alloc(nth, laterAllocationsFailToo);
                boolean isSwappedOut = run.takeStepsOf(goals.swapOutWithFailures(page, () -> failing));
                if (isSwappedOut || run.twin().implementation().allocationsOfLastStep() < nth) {
                    return;
                }
            }
        }
    }
}
