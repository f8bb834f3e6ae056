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
 * A run at a real size. Each round fills a range with tagged pages, disturbs the full machine, and drains all or a part
 * of it. So a design's tables grow, fragment and are reused.
 */
public final class StressRun {
    private static final int RANDOM_STEPS = 20;
    private static final int FEWEST_STEPS_PER_ROUND = 20;

    /** The second round reuses the frames, slots and blocks of the first. */
    private static final int FEWEST_ROUNDS = 2;

    private static final int ROUNDS_PER_CHANGE_OF_USE = 4;

    /** Each failed save of a folio starts over, so the cost of trying each allocation is quadratic. */
    private static final int MOST_FAILURES = 64;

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

    /** How allocations fail while a round fills swap. */
    private enum Pressure {
        NONE,
        /** From some page on, every allocation fails. */
        LASTING,
        /** Each save fails at its first allocation, then at its second, and so on until it reaches no further one. */
        EACH_NTH
    }

    private final StressSize size;
    private final Bounds bounds;
    private final LiveRun run;
    private final RandomNumbers random;
    private final RandomGoals goals;
    private final Cleanup cleanup;

    /** The first address of the range in the parent. */
    private int start;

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
        this.start = anyStart(size, random);
    }

    /** Either end of the address space, or any aligned address between. */
    private static int anyStart(StressSize size, RandomNumbers random) {
        Bounds bounds = size.preset().bounds();
        int last = bounds.vas() - size.pages();
        return random.pick(List.of(0, last, random.nextInt(last + 1) & -(1 << bounds.order())));
    }

    /** Spreads the pages over all frames or slots if there are far more of these, and otherwise packs them. */
    private static Placement placement(int count, int pages, RandomNumbers random) {
        int spread = Integer.highestOneBit(Math.max(1, 2 * count / pages - 1));
        return spread >= 8
                ? new Placement(count, random.nextInt(count), spread)
                : new Placement(count, random.nextBoolean() ? 0 : random.nextInt(count), random.nextInt(2));
    }

    /** Takes all steps, with the cleanup. */
    public void run() {
        RandomRaces.enableIn(run, random);
        run.compareEvery(ModelSize.stepsPerComparison(bounds));
        MmId heir = random.pick(bounds.mmIds());
        if (cleanup.call(new Fork(parent, heir)) && cleanup.call(new Exit(parent))) {
            parent = heir;
        }
        cleanup.call(mmap(Va.of(start), size.pages()));
        // The limit on the rounds ends a stress run whose steps the user has ruled out.
        for (int round = 0; round < size.steps() / FEWEST_STEPS_PER_ROUND && needs(round) && !run.isOver(); round++) {
            fill(round);
            run.checkState();
            disturb();
            run.checkState();
            drain(random.pick(List.of(Drain.values())), /* isLast= */ !needs(round + 1));
            giveTagStorageToData(round);
            run.checkState();
        }
        cleanup.append();
    }

    private boolean needs(int round) {
        return round < FEWEST_ROUNDS || run.ops().size() < size.steps();
    }

    private Op mmap(Va va, int pages) {
        return bounds.offsets() == 0
                ? new Mmap(parent, va, pages, Prot.RW, /* mte= */ true)
                : new Shmem.Mmap(
                        parent,
                        va,
                        pages,
                        Offset.of(bounds.offsets() - size.pages() + va.index() - start),
                        Prot.RW,
                        /* mte= */ true);
    }

    // ---- filling

    /** Lasting pressure keeps swap from filling, so the first round has none. */
    private void fill(int round) {
        pressure = random.oneIn(3) ? Pressure.EACH_NTH : Pressure.NONE;
        if (round > 0 && random.oneIn(3)) {
            pressure = Pressure.LASTING;
            savesBeforePressure = random.nextBoolean() ? 0 : random.nextInt(size.pages());
        }
        populate();
        pressure = Pressure.NONE;
    }

    private void populate() {
        List<Va> addresses = new ArrayList<>(bounds.vaIds().subList(start, start + size.pages()));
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
        return run.machine().mm(mm).ptes().has(va) || KernelGoals.slotAt(run.machine(), mm, va) != null;
    }

    /** Random steps unmap and protect parts of the range. */
    private void repairVma(Va va) {
        Va first = Va.of(va.index() & -bounds.contPtes());
        for (int i = 0; i < bounds.contPtes() && bounds.inRange(first, i + 1); i++) {
            Vma vma = run.machine().mm(parent).vmas().get(first.plus(i));
            if (vma == null) {
                cleanup.call(mmap(first.plus(i), 1));
            } else if (!vma.mte() || !vma.prot().writable()) {
                cleanup.call(new Mprotect(parent, first.plus(i), 1, Prot.RW, /* mte= */ true));
            }
        }
    }

    private void write(MmId mm, Va va) {
        run.reach(goals.write(mm, va));
        cleanup.finishCalls();
        Pfn page = run.machine().mm(mm).page(va);
        if (page == null || !size.fillsSwap()) {
            return;
        }
        for (int i = 1; i < run.machine().folio(page).pages() && bounds.inRange(va, i + 1); i++) {
            if (new Store(mm, va.plus(i), 0).guard(run.machine()) == null) {
                run.reach(goals.write(mm, va.plus(i)));
            }
        }
        swapOutAll();
    }

    /** A page that the design refuses to save is discarded, since its frame is needed. */
    private void swapOutAll() {
        for (Pfn page : run.machine().folios().keys()) {
            swapOut(page);
        }
        if (!run.machine().folios().isEmpty()) {
            cleanup.discardResidentPages();
        }
    }

    private void swapOut(Pfn page) {
        if (pressure == Pressure.LASTING && savesBeforePressure-- <= 0) {
            run.reach(goals.swapOut(page, () -> Op.Alloc.FAILS));
            return;
        }
        boolean lasting = random.nextBoolean();
        for (int nth = 1; pressure == Pressure.EACH_NTH && nth <= MOST_FAILURES; nth++) {
            Op.Alloc failing = new Op.Alloc(nth, lasting);
            if (run.reach(goals.swapOut(page, () -> failing))
                    || run.twin().implementation().allocations() < nth) {
                break;
            }
        }
        run.reach(goals.swapOut(page));
    }

    // ---- disturbing

    private void disturb() {
        for (MmId child : bounds.mmIds()) {
            if (child.equals(parent)) {
                continue;
            }
            if (random.oneIn(4)) {
                cleanup.call(new Exit(child));
            } else {
                cleanup.call(new Fork(parent, child));
            }
        }
        int otherEnd = 2 * start < bounds.vas() - size.pages() ? bounds.vas() - size.pages() : 0;
        if (random.nextBoolean()
                && cleanup.call(new Mremap(parent, Va.of(start), size.pages(), size.pages(), Va.of(otherEnd)))) {
            start = otherEnd;
        }
        for (int bursts = random.nextInt(size.fillsSwap() ? 2 : 5); bursts > 0 && !run.isOver(); bursts--) {
            Neighbourhood near = Neighbourhood.of(run.machine(), Va.of(start + random.nextInt(size.pages())), random);
            new Generator(size.preset(), near::valuesOf)
                    .randomRun(random.nextLong(), run::allows)
                    .take(run, RANDOM_STEPS, /* testsRejections= */ false);
            cleanup.finishCalls();
            cleanup.endSwapoff();
        }
        if (size.fillsSwap()) {
            swapOutAll();
        }
    }

    // ---- draining

    private void drain(Drain drain, boolean isLast) {
        SwapDeviceId device = random.pick(bounds.deviceIds());
        boolean swapoff = drain == Drain.SWAPOFF && size.fillsSwap() && cleanup.call(new Swapoff(device));
        // The cleanup reads swap back page by page, but would unmap memory in one call.
        boolean emptiesMemory = !size.fillsSwap() && isLast;
        boolean leavesPagesToRead = size.fillsSwap() && drain == Drain.DISCARD;
        int unit = size.fillsSwap() ? 1 : bounds.contPtes();
        for (Va va : addressesToDrain(
                unit, /* everything= */ swapoff || emptiesMemory || !leavesPagesToRead && random.oneIn(3))) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                if (!size.fillsSwap()) {
                    drainMemory(drain, mm, va, unit);
                } else if (isPopulated(mm, va)) {
                    drainSwap(drain, mm, va);
                }
            }
        }
        if (size.fillsSwap()) {
            cleanup.discardResidentPages();
        }
        run.machine().slots().forEach((id, slot) -> {
            if (slot.state() == SlotState.IN_SLOT_CACHE) {
                run.takeIfEnabled(new FlushSlot(id));
            }
        });
        cleanup.endSwapoff();
    }

    /**
     * A drain seldom leaves a block idle, since one page of any process keeps it, and random steps may have mapped
     * every address. So some rounds free everything first.
     */
    private void giveTagStorageToData(int round) {
        if (run.machine().managed() && round % ROUNDS_PER_CHANGE_OF_USE == 0) {
            freeEverything();
            cleanup.reuseTagStorage(block -> true);
            cleanup.call(mmap(Va.of(start), size.pages()));
        } else {
            cleanup.reuseTagStorage(block -> random.oneIn(3));
        }
    }

    private void freeEverything() {
        for (MmId mm : run.machine().mms().keys()) {
            for (Va pinned : run.machine().mm(mm).pins().keys()) {
                cleanup.call(new Unpin(mm, pinned));
            }
            if (!mm.equals(parent)) {
                cleanup.call(new Exit(mm));
            }
        }
        // Teardown spares only the last process, and the stress run needs the parent.
        if (run.machine().mms().size() == 1) {
            cleanup.tearDown();
        }
    }

    /** The aligned addresses in rising, falling or random order: all, or about half of them. */
    private List<Va> addressesToDrain(int unit, boolean everything) {
        List<Va> addresses = new ArrayList<>();
        for (int va = 0; va + unit <= bounds.vas(); va += unit) {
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

    private void drainMemory(Drain drain, MmId mm, Va va, int pages) {
        Pfn page = run.machine().mm(mm).page(va);
        if (drain == Drain.REWRITE && page != null && random.oneIn(1 + size.pages() / 32)) {
            run.reach(goals.migrate(page));
            cleanup.finishCalls();
        } else if (run.machine().mm(mm).firstPopulated(va, va.plus(pages - 1)) != null) {
            if (pages > 1 && !random.oneIn(4)) {
                run.reach(goals.perhapsClean(mm, va));
                // One page goes first, which breaks its block or folio up.
                cleanup.discard(mm, va.plus(random.nextInt(pages)), 1);
            }
            cleanup.discard(mm, va, pages);
        }
    }

    private void drainSwap(Drain drain, MmId mm, Va va) {
        if (run.machine().folios().size() == bounds.pages()) {
            cleanup.discardResidentPages();
        }
        switch (drain) {
            case DISCARD -> cleanup.discard(mm, va, 1);
            case READ -> cleanup.readBack(mm, va);
            case REWRITE -> write(mm, va);
            case SWAPOFF -> {
                SlotId slot = KernelGoals.slotAt(run.machine(), mm, va);
                if (slot != null && run.machine().deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF) {
                    run.reach(goals.unuse(mm, va));
                }
            }
        }
    }
}
