package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.cleanup.Placement;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A long random run on a machine of realistic size, which makes the tables of the implementation under test (the
 * <em>design</em>) grow, fragment and be reused. The {@link StressSize} gives the machine, and says whether the run
 * fills swap or memory. One process, the parent, maps a range of pages. Each round then has four phases:
 *
 * <ol>
 *   <li><em>Fill</em>: write tags to every page of the range. A run that fills swap swaps each page out at once, in
 *       some rounds while allocations fail.
 *   <li><em>Disturb</em>: fork and end children, perhaps move the range, and take bursts of random steps.
 *   <li><em>Drain</em>: discard, read or rewrite all or about half of the pages.
 *   <li><em>Reuse</em>: let ordinary data use the blocks of tag storage that hold no tags. This needs <em>dynamic tag
 *       storage</em>, where the memory for tags may hold data while no tagged page needs it.
 * </ol>
 *
 * <p>A <em>goal</em> is an action of several steps, such as "swap this folio out". {@code run.takeStepsOf(goal)} takes
 * those steps, and returns whether they all succeeded. {@code cleanup.makeCall(step)} makes the whole system call that
 * begins with the step, and returns whether the call could begin. A call that the state does not allow is skipped.
 */
public final class StressRun {
    private static final int STEPS_PER_BURST = 20;

    /** Limits the number of rounds, so that a run ends even if the user has ruled out most of its steps. */
    private static final int MIN_STEPS_PER_ROUND = 20;

    /** The second round reuses the frames, slots and blocks of the first. */
    private static final int MIN_ROUNDS = 2;

    /** With dynamic tag storage, one round in so many frees all memory. */
    private static final int ROUNDS_PER_FULL_TEARDOWN = 4;

    /**
     * The most allocations that {@link Pressure#EACH_NTH} fails in turn for one folio. After each failure the design
     * starts saving the folio's tags again, so the cost is quadratic.
     */
    private static final int MAX_FAILURES = 64;

    /** Allocations are spread over all frames or slots only if they would be at least this far apart. */
    private static final int MIN_SPREADING_STRIDE = 8;

    /** A drain that rewrites memory migrates at most about this many pages of each process, and discards the rest. */
    private static final int MIGRATIONS_PER_DRAIN = 32;

    /** What the drain phase of a round does to the pages. */
    private enum Drain {
        /** The pages are zapped where they are. */
        DISCARD,
        /** The pages are read back, and then zapped. */
        READ,
        /** The pages get other tags, and go to swap again or migrate. */
        REWRITE,
        /** swapoff brings the pages back. */
        SWAPOFF
    }

    /**
     * The memory pressure while a round fills swap: which of the design's allocations for saved tags are made to fail.
     */
    private enum Pressure {
        NONE,
        /** From some page on, every allocation fails. */
        LASTING,
        /**
         * Saving a folio's tags fails at the first allocation, is retried and fails at the second, and so on until it
         * succeeds.
         */
        EACH_NTH
    }

    private final StressSize size;

    /** The counts of frames ({@code pages()}), swap slots and addresses ({@code vas()}) of the machine. */
    private final Bounds bounds;

    private final LiveRun run;
    private final RandomNumbers random;
    private final RandomGoals goals;
    private final Cleanup cleanup;

    /** The first address of the range in the parent. */
    private int rangeStart;

    /** The process that fills the range, and forks the others. */
    private MmId parent = MmId.of(0);

    private Pressure pressure = Pressure.NONE;

    /** The number of swap-outs that still succeed before lasting pressure begins. */
    private int savesBeforePressure;

    /** Prepares the rounds. {@code run} must have taken no step yet. */
    public StressRun(StressSize size, LiveRun run, RandomNumbers random) {
        this.size = size;
        this.bounds = size.preset().bounds();
        this.run = run;
        this.random = random;
        this.goals = new RandomGoals(
                        size.preset(),
                        run::allows,
                        random,
                        placement(bounds.pages(), size.pages(), random),
                        placement(bounds.slots(), size.pages(), random))
                .forComparison(run.twin().comparison());
        this.cleanup = new Cleanup(run, goals);
        this.rangeStart = randomRangeStart(size, random);
    }

    /** Places the range at either end of the address space, or between them, aligned for the largest folio. */
    private static int randomRangeStart(StressSize size, RandomNumbers random) {
        Bounds bounds = size.preset().bounds();
        int last = bounds.vas() - size.pages();
        int between = alignDown(random.nextInt(last + 1), 1 << bounds.order());
        return random.pick(List.of(0, last, between));
    }

    /** Rounds down to a multiple of {@code alignment}, which is a power of two. */
    private static int alignDown(int value, int alignment) {
        return value & -alignment;
    }

    /**
     * Chooses where the run's pages are placed among {@code count} frames or swap slots. If there are far more of these
     * than pages, successive allocations lie a power of two apart, so that low and high numbers are both used.
     * Otherwise the pages lie next to each other.
     */
    private static Placement placement(int count, int pages, RandomNumbers random) {
        // About count / pages, rounded up to a power of two.
        int stride = Integer.highestOneBit(Math.max(1, 2 * count / pages - 1));
        if (stride >= MIN_SPREADING_STRIDE) {
            return new Placement(count, random.nextInt(count), stride);
        }
        int first = random.nextBoolean() ? 0 : random.nextInt(count);
        // A stride of 0 reuses a freed frame or slot at once, and a stride of 1 moves on to the next.
        return new Placement(count, first, /* stride= */ random.nextInt(2));
    }

    /** Takes the steps of all rounds, and then reads back and frees all memory. */
    public void run() {
        // Let another CPU race with some of the steps.
        RandomRaces.enableIn(run, random);
        // Comparing whole states is slow on a large machine. So it is done only every so many steps, and by
        // checkState() between the phases.
        run.compareEvery(ModelSize.stepsPerComparison(bounds));
        // Hand the parent's role to a random process, so that it is not always process 0.
        MmId firstChild = random.pick(bounds.mmIds());
        if (cleanup.makeCall(new Fork(parent, firstChild)) && cleanup.makeCall(new Exit(parent))) {
            parent = firstChild;
        }
        cleanup.makeCall(mmap(Va.of(rangeStart), size.pages()));
        int maxRounds = size.steps() / MIN_STEPS_PER_ROUND;
        for (int round = 0; round < maxRounds && needsRound(round) && !run.isOver(); round++) {
            fill(round);
            run.checkState();
            disturb();
            run.checkState();
            Drain kind = random.pick(List.of(Drain.values()));
            drain(kind, /* isLast= */ !needsRound(round + 1));
            giveTagStorageToData(round);
            run.checkState();
        }
        // Append the final steps, which read back and free all memory.
        cleanup.append();
    }

    /** Whether the round with this number, counted from 0, is still needed to make the run long enough. */
    private boolean needsRound(int round) {
        return round < MIN_ROUNDS || run.ops().size() < size.steps();
    }

    /**
     * The step that maps a part of the range with tags. On a machine with shmem, the range maps the end of the file.
     */
    private Op mmap(Va va, int pages) {
        boolean hasShmem = bounds.offsets() != 0;
        if (!hasShmem) {
            return new Mmap(parent, va, pages, Prot.RW, /* mte= */ true);
        }
        int offsetOfRange = bounds.offsets() - size.pages();
        Offset offset = Offset.of(offsetOfRange + va.index() - rangeStart);
        return new Shmem.Mmap(parent, va, pages, offset, Prot.RW, /* mte= */ true);
    }

    // ---- filling

    /**
     * Chooses how allocations fail, and populates the range. {@link Pressure#LASTING} keeps swap from filling, so the
     * first round never uses it.
     */
    private void fill(int round) {
        pressure = random.oneIn(3) ? Pressure.EACH_NTH : Pressure.NONE;
        if (round > 0 && random.oneIn(3)) {
            pressure = Pressure.LASTING;
            savesBeforePressure = random.nextBoolean() ? 0 : random.nextInt(size.pages());
        }
        populate();
        pressure = Pressure.NONE;
    }

    /** Writes to each page of the range that is not yet resident or in swap. */
    private void populate() {
        List<Va> addresses = new ArrayList<>(bounds.vaIds().subList(rangeStart, rangeStart + size.pages()));
        if (size.fillsSwap() && random.oneIn(3)) {
            Collections.reverse(addresses);
        }
        for (Va va : addresses) {
            if (!run.isOver() && !isPopulated(parent, va)) {
                repairVma(va);
                write(parent, va);
            }
        }
    }

    private boolean isPopulated(MmId mm, Va va) {
        // A shmem page in swap has a slot but no PTE.
        return run.machine().mm(mm).ptes().has(va) || KernelGoals.slotAt(run.machine(), mm, va) != null;
    }

    /**
     * Makes the contpte block (the aligned group of PTEs that may share a TLB entry) around an address mapped, writable
     * and tagged again. Random steps may have unmapped or protected its pages.
     */
    private void repairVma(Va va) {
        Va first = Va.of(alignDown(va.index(), bounds.contPtes()));
        // The address space may end within the block.
        for (int i = 0; i < bounds.contPtes() && bounds.inRange(first, i + 1); i++) {
            Vma vma = run.machine().mm(parent).vmas().get(first.plus(i));
            if (vma == null) {
                cleanup.makeCall(mmap(first.plus(i), 1));
            } else if (!vma.mte() || !vma.prot().writable()) {
                cleanup.makeCall(new Mprotect(parent, first.plus(i), 1, Prot.RW, /* mte= */ true));
            }
        }
    }

    /** Writes to a page. A run that fills swap also writes the rest of its folio, and then swaps everything out. */
    private void write(MmId mm, Va va) {
        run.takeStepsOf(goals.write(mm, va));
        cleanup.finishCalls();
        Pfn page = run.machine().mm(mm).page(va);
        if (page == null || !size.fillsSwap()) {
            return;
        }
        // Write to the following pages of the folio, but stop at the end of the address space.
        for (int i = 1; i < run.machine().folio(page).pages() && bounds.inRange(va, i + 1); i++) {
            // The guard of a step returns the reason why the step is rejected, or null if the step is allowed.
            boolean isWritableWithoutFault = new Store(mm, va.plus(i), /* data= */ 0).guard(run.machine()) == null;
            if (isWritableWithoutFault) {
                run.takeStepsOf(goals.write(mm, va.plus(i)));
            }
        }
        swapOutAll();
    }

    /**
     * Swaps out every folio. If the design fails to save a folio's tags, the folio is discarded, since its frame is
     * needed.
     */
    private void swapOutAll() {
        for (Pfn page : run.machine().folios().keys()) {
            swapOut(page);
        }
        if (!run.machine().folios().isEmpty()) {
            cleanup.discardResidentPages();
        }
    }

    /** Swaps out one folio, with the allocation failures that the current {@link Pressure} calls for. */
    private void swapOut(Pfn page) {
        if (pressure == Pressure.LASTING) {
            boolean hasPressureBegun = savesBeforePressure <= 0;
            savesBeforePressure--;
            if (hasPressureBegun) {
                run.takeStepsOf(goals.swapOut(page, () -> Op.Alloc.FAILS));
                return;
            }
        }
        boolean laterAllocationsFailToo = random.nextBoolean();
        if (pressure == Pressure.EACH_NTH) {
            failEachAllocationInTurn(page, laterAllocationsFailToo);
        }
        run.takeStepsOf(goals.swapOut(page));
    }

    /**
     * Tries to swap out a folio with the first allocation failing, then with the second, and so on. Stops when the
     * swap-out succeeds, or when the design has not even reached the failing allocation.
     */
    private void failEachAllocationInTurn(Pfn page, boolean laterAllocationsFailToo) {
        for (int nth = 1; nth <= MAX_FAILURES; nth++) {
            Op.Alloc failing = new Op.Alloc(nth, laterAllocationsFailToo);
            boolean reachedGoal = run.takeStepsOf(goals.swapOut(page, () -> failing));
            if (reachedGoal || run.twin().implementation().allocationsOfLastStep() < nth) {
                return;
            }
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
            if (child.equals(parent)) {
                continue;
            }
            if (random.oneIn(4)) {
                cleanup.makeCall(new Exit(child));
            } else {
                cleanup.makeCall(new Fork(parent, child));
            }
        }
    }

    /** Half of the time, moves the range to the farther end of the address space. */
    private void perhapsMoveRange() {
        int highestStart = bounds.vas() - size.pages();
        boolean isInLowerHalf = 2 * rangeStart < highestStart;
        int otherEnd = isInLowerHalf ? highestStart : 0;
        if (random.nextBoolean()
                && cleanup.makeCall(new Mremap(parent, Va.of(rangeStart), size.pages(), size.pages(), Va.of(otherEnd)))) {
            rangeStart = otherEnd;
        }
    }

    /** Takes a few bursts of random steps. Each burst stays near one random address of the range. */
    private void takeRandomBursts() {
        int maxBursts = size.fillsSwap() ? 1 : 4;
        for (int bursts = random.nextInt(maxBursts + 1); bursts > 0 && !run.isOver(); bursts--) {
            Va centre = Va.of(rangeStart + random.nextInt(size.pages()));
            // The generator draws the arguments of its steps only from this neighbourhood.
            Neighbourhood near = Neighbourhood.of(run.machine(), centre, random);
            new Generator(size.preset(), near::valuesOf)
                    .randomRun(random.nextLong(), run::allows)
                    .take(run, STEPS_PER_BURST, /* testsRejections= */ false);
            cleanup.finishCalls();
            cleanup.endSwapoff();
        }
    }

    // ---- draining

    /** Drains the pages of every process, and then ends any swapoff. {@code isLast} marks the run's last round. */
    private void drain(Drain drain, boolean isLast) {
        SwapDeviceId device = random.pick(bounds.deviceIds());
        boolean hasBegunSwapoff = drain == Drain.SWAPOFF && size.fillsSwap() && cleanup.makeCall(new Swapoff(device));
        // The last round frees all resident memory piece by piece, because the final cleanup would free it in a single
        // call. A run that fills swap does not need this, because the cleanup reads swap back page by page.
        boolean emptiesMemory = !size.fillsSwap() && isLast;
        // Discarding all of swap would leave no saved tags to read back and check.
        boolean leavesPagesToRead = size.fillsSwap() && drain == Drain.DISCARD;
        // Swap is drained page by page, and memory by whole contpte blocks.
        int pagesPerUnit = size.fillsSwap() ? 1 : bounds.contPtes();
        boolean drainsEverything = hasBegunSwapoff || emptiesMemory || (!leavesPagesToRead && random.oneIn(3));
        for (Va va : addressesToDrain(pagesPerUnit, drainsEverything)) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                if (!size.fillsSwap()) {
                    drainMemory(drain, mm, va, pagesPerUnit);
                } else if (isPopulated(mm, va)) {
                    drainSwap(drain, mm, va);
                }
            }
        }
        if (size.fillsSwap()) {
            cleanup.discardResidentPages();
        }
        flushSlotCache();
        cleanup.endSwapoff();
    }

    /** Releases the freed swap slots that still wait in the slot cache. */
    private void flushSlotCache() {
        run.machine().slots().forEach((id, slot) -> {
            if (slot.state() == SlotState.IN_SLOT_CACHE) {
                run.takeIfEnabled(new FlushSlot(id));
            }
        });
    }

    /**
     * Lets ordinary data use the blocks of tag storage that hold no tags. A drain seldom empties a block, since one
     * tagged page of any process keeps the block in use. So some rounds free everything first.
     */
    private void giveTagStorageToData(int round) {
        boolean hasDynamicTagStorage = run.machine().managed();
        if (hasDynamicTagStorage && round % ROUNDS_PER_FULL_TEARDOWN == 0) {
            freeEverything();
            cleanup.reuseTagStorage(block -> true);
            // freeEverything() has also removed the parent's mapping, which the next round needs.
            cleanup.makeCall(mmap(Va.of(rangeStart), size.pages()));
        } else {
            cleanup.reuseTagStorage(block -> random.oneIn(3));
        }
    }

    /** Drops all pins, ends the children, and frees all memory of the parent. */
    private void freeEverything() {
        for (MmId mm : run.machine().mms().keys()) {
            for (Va pinned : run.machine().mm(mm).pins().keys()) {
                cleanup.makeCall(new Unpin(mm, pinned));
            }
            if (!mm.equals(parent)) {
                cleanup.makeCall(new Exit(mm));
            }
        }
        // tearDown() ends all processes but one. The parent must survive, so call it only if the parent is alone.
        if (run.machine().mms().size() == 1) {
            cleanup.tearDown();
        }
    }

    /**
     * Divides the address space into units of {@code pagesPerUnit} pages, and lists the first address of every unit, or
     * of about half of the units. The list is in rising, falling or random order.
     */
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

    /**
     * Drains {@code pages} resident pages from an address on: now and then by migrating, and otherwise by discarding
     * them.
     */
    private void drainMemory(Drain drain, MmId mm, Va va, int pages) {
        Pfn page = run.machine().mm(mm).page(va);
        if (drain == Drain.REWRITE && page != null && random.oneIn(1 + size.pages() / MIGRATIONS_PER_DRAIN)) {
            run.takeStepsOf(goals.migrate(page));
            cleanup.finishCalls();
        } else if (hasAnyPte(mm, va, pages)) {
            if (pages > 1 && !random.oneIn(4)) {
                // Sometimes make the PTEs clean and old first, so that the hardware's updates can race with the
                // discard.
                run.takeStepsOf(goals.perhapsClean(mm, va));
                // Discard one page first, which breaks up its contpte block or folio.
                cleanup.discard(mm, va.plus(random.nextInt(pages)), 1);
            }
            cleanup.discard(mm, va, pages);
        }
    }

    private boolean hasAnyPte(MmId mm, Va first, int pages) {
        return run.machine().mm(mm).firstPopulated(first, first.plus(pages - 1)) != null;
    }

    /** Drains one page of a run that fills swap. If all frames are in use, it first frees them. */
    private void drainSwap(Drain drain, MmId mm, Va va) {
        boolean areAllFramesInUse = run.machine().folios().size() == bounds.pages();
        if (areAllFramesInUse) {
            cleanup.discardResidentPages();
        }
        switch (drain) {
            case DISCARD -> cleanup.discard(mm, va, 1);
            case READ -> cleanup.readBack(mm, va);
            case REWRITE -> write(mm, va);
            case SWAPOFF -> {
                SlotId slot = KernelGoals.slotAt(run.machine(), mm, va);
                if (slot != null && run.machine().deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF) {
                    // Bring the page back from swap, as try_to_unuse() does.
                    run.takeStepsOf(goals.unuse(mm, va));
                }
            }
        }
    }
}
