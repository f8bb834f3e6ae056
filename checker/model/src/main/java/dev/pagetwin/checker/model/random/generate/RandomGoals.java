package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.cleanup.Placement;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.tagstorage.TaggedAlloc;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Supplies the goals of one random run. A {@link Goal} is an action of several steps, such as "write to this page" or
 * "swap this folio out". Given a state {@code m} of the specification, it returns its next step. {@link KernelGoals}
 * knows how the kernel carries such actions out. This class adds what user programs do, and makes the kernel's choices
 * at random.
 *
 * <p>{@code a.then(b)} follows two goals in turn. {@code goalOfOneStep(x)} takes the step x if that is possible.
 * {@link Goal#REACHED} is the goal without steps, and so means "do nothing".
 */
final class RandomGoals extends KernelGoals {
    /** The size of the machine, and which optional kernel paths (groups of operations, such as "split") may run. */
    private final Preset preset;

    private final RandomNumbers random;
    private final RandomTagPatterns tagPatterns;
    private final SaveFailures saveFailures = new SaveFailures();

    /** Creates goals that allocate frames and slots from a random position on. */
    RandomGoals(Preset preset, Predicate<Op> allowed, RandomNumbers random) {
        this(
                preset,
                allowed,
                random,
                randomPlacement(preset.bounds().pages(), random),
                randomPlacement(preset.bounds().slots(), random));
    }

    RandomGoals(Preset preset, Predicate<Op> allowed, RandomNumbers random, Placement frames, Placement slots) {
        super(allowed, frames, slots);
        this.preset = preset;
        this.random = random;
        this.tagPatterns = new RandomTagPatterns(preset, allowed, random);
    }

    /**
     * An allocator for {@code count} frames or slots, which begins its search at a random position. With stride 0, it
     * reuses a freed frame or slot at once. With stride 1, it moves on to the next.
     */
    private static Placement randomPlacement(int count, RandomNumbers random) {
        return new Placement(count, /* first= */ random.nextInt(count), /* stride= */ random.nextInt(2));
    }

    /**
     * Picks a random mapped address, and a goal that suits what is there. The special cases come first, each with some
     * chance.
     */
    Goal randomGoal(Machine m) {
        MmId mm = random.pick(m.mms().keys());
        List<Va> mapped = m.mm(mm).vmas().keys();
        if (mapped.isEmpty() || m.mmapLocked(mm)) {
            // The process has no memory, or is in the middle of a system call or fault. With large folios such a call
            // takes many steps, so finish it now. Otherwise leave it in progress, so that other steps can race with it.
            boolean machineHasLargeFolios = m.bounds().order() > 0;
            return machineHasLargeFolios ? finishCall(mm) : Goal.REACHED;
        }
        Va va = random.pick(mapped);
        SlotId slot = slotAt(m, mm, va);
        if (slot != null && random.oneIn(4)) {
            return bringBackBySwapoff(m, mm, va, slot);
        }
        boolean allowsSecondProcess = m.bounds().mms() > 1;
        if (m.mm(mm).pmdMapped(va) && allowsSecondProcess && random.oneIn(4)) {
            return reuseHugePageAfterFork(m, mm, va);
        }
        Pfn page = m.mm(mm).page(va);
        return page == null ? readOrWrite(mm, va) : randomGoalForResidentPage(m, mm, va, page);
    }

    private Goal randomGoalForResidentPage(Machine m, MmId mm, Va va, Pfn page) {
        if (!hasTagsEnabled(m, mm, va) && random.oneIn(3)) {
            return enableTagsAndWrite(m, mm, va);
        }
        if (m.folio(page).large() && preset.enablesPath("split") && random.oneIn(3)) {
            // Give one page tags first, to test that the split keeps each page's own tags and flags.
            return perhapsTagOnePage(m, mm, va)
                    .then(split(m.head(page), m.folio(page).order()));
        }
        if (hasContpte(m.bounds()) && random.oneIn(3)) {
            int indexInFolio = page.index() - m.head(page).index();
            Va folioStart = Va.of(Math.max(0, va.index() - indexInFolio));
            return perhapsMakePtesCleanAndOld(mm, folioStart);
        }
        if (random.oneIn(3)) {
            return readOrWrite(mm, va);
        }
        if (!preset.swapsOut() || (preset.enablesPath("migrate") && random.oneIn(3))) {
            return migrate(m.head(page));
        }
        return swapOutWithFailures(page, () -> random.oneIn(4) ? SaveFailures.draw(m.bounds(), random) : Op.Alloc.OK);
    }

    private static boolean hasContpte(Bounds bounds) {
        int ptesPerContpteBlock = bounds.cont();
        return ptesPerContpteBlock > 1;
    }

    private static boolean hasTagsEnabled(Machine m, MmId mm, Va va) {
        return m.mm(mm).vmas().at(va).mte();
    }

    // ---- what a program does

    private Goal readOrWrite(MmId mm, Va va) {
        return random.oneIn(3) ? access(mm, va, /* write= */ false) : write(mm, va);
    }

    /** Faults a page in, and stores to it. */
    Goal write(MmId mm, Va va) {
        return access(mm, va, /* write= */ true).then(storeTagsAndData(mm, va));
    }

    /** Enables tags for the whole PMD mapping at the address, or else for the page alone, and writes to the page. */
    private Goal enableTagsAndWrite(Machine m, MmId mm, Va va) {
        List<Va> range = m.mm(mm).pagesAt(va);
        return enableTags(mm, range.get(0), range.size()).then(write(mm, va));
    }

    /** If the page's VMA has no tags, half of the time enables them for this page alone and writes to it. */
    private Goal perhapsTagOnePage(Machine m, MmId mm, Va va) {
        if (hasTagsEnabled(m, mm, va) || random.nextBoolean()) {
            return Goal.REACHED;
        }
        return enableTags(mm, va, /* pages= */ 1).then(write(mm, va));
    }

    /** Makes a range writable and tagged with mprotect. */
    private Goal enableTags(MmId mm, Va start, int pages) {
        return goalOfOneStep(new Mprotect(mm, start, pages, Prot.RW, /* mte= */ true))
                .then(finishAllWork());
    }

    /**
     * Forks, lets the child exit, and writes, so that the write fault reuses a huge page instead of copying it. Random
     * single steps would nearly always split the PMD mapping before the write.
     */
    private Goal reuseHugePageAfterFork(Machine m, MmId mm, Va va) {
        MmId child = MmId.of((mm.index() + 1) % m.bounds().mms());
        Va startOfHugePage = m.mm(mm).pagesAt(va).get(0);
        return goalOfOneStep(new Fork(mm, child))
                .then(finishAllWork())
                .then(goalOfOneStep(new Exit(child)))
                .then(finishAllWork())
                .then(write(mm, startOfHugePage));
    }

    /**
     * Prepares a race in which the hardware sets a PTE's dirty or access flag. A large folio's fault has set both
     * flags already, so this goal clears them by {@code MADV_FREE}. It does so only half of the time, and only on a
     * machine with contpte.
     */
    Goal perhapsMakePtesCleanAndOld(MmId mm, Va va) {
        if (!hasContpte(preset.bounds()) || !preset.enablesPath("batch") || random.nextBoolean()) {
            return Goal.REACHED;
        }
        Goal clean = goalOfOneStep(new Batch.Free(mm, va));
        // Sometimes touch the page afterwards, so that its PTE is clean but young.
        return preset.enablesPath("age") && random.oneIn(4) ? clean.then(goalOfOneStep(new Age.Touch(mm, va))) : clean;
    }

    /** Stores tags and perhaps data, if the page is writable. */
    Goal storeTagsAndData(MmId mm, Va va) {
        Goal tagged = tagPatterns.storeTags(mm, va);
        int dataValues = preset.bounds().data();
        if (dataValues > 1 && random.nextBoolean()) {
            return tagged.then(goalOfOneStep(new Store(mm, va, random.nextInt(dataValues))));
        }
        return tagged;
    }

    // ---- what the kernel does

    private Goal bringBackBySwapoff(Machine m, MmId mm, Va va, SlotId slot) {
        return goalOfOneStep(new Swapoff(m.bounds().swapDeviceOf(slot))).then(unuse(mm, va));
    }

    /** Splits a large folio, into single pages or sometimes into smaller folios of order 2 or more. */
    private Goal split(Pfn head, int order) {
        int newOrder = 0;
        if (order > 2 && random.nextBoolean()) {
            newOrder = 2 + random.nextInt(order - 2);
        }
        // An uneven split halves the folio, and then again only the half with the head page, down to the new order.
        boolean uneven = order > 2 && random.oneIn(3);
        // "busy" would make the split fail, as if another task held a reference to the folio.
        return unmapForMigration(head)
                .then(goalOfOneStep(new Split(head, /* busy= */ false, newOrder, uneven)))
                .then(finishAllWork());
    }

    // ---- the kernel's choices: KernelGoals calls these methods, which answer at random

    /**
     * Chooses the memory for a fault: usually the largest folio that fits, and else one page.
     *
     * <p>A machine with <em>dynamic tag storage</em> lends the frames for tags to untagged data, until it needs them
     * for tags. On such a machine, an untagged fault sometimes gets one of those frames.
     */
    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        boolean hasDynamicTagStorage = m.managed();
        if (hasDynamicTagStorage && !hasTagsEnabled(m, mm, va) && random.nextBoolean()) {
            Op inTagStorage = faultIntoTagStorage(m, mm, va, write);
            if (inTagStorage != null) {
                return inTagStorage;
            }
        }
        int largestOrder = preset.enablesPath("large") ? m.bounds().order() : 0;
        int firstOrderTried = random.oneIn(3) ? random.nextInt(largestOrder + 1) : largestOrder;
        for (int order = firstOrderTried; order > 0; order--) {
            if (largeFault(m, mm, va, order) instanceof Large.Fault fault) {
                return chooseWhoWaitsForTagStorage(m, fault);
            }
        }
        return super.anonymousFault(m, mm, va, write);
    }

    /** Places the page in a random frame for tags, from which the kernel must later migrate it. Null if impossible. */
    private @Nullable Op faultIntoTagStorage(Machine m, MmId mm, Va va, boolean write) {
        Region region = random.pick(m.bounds().regions());
        Pfn storageFrame = Pfn.of(region.tagStart() + random.nextInt(region.tagPages()));
        return firstPossible(m, new Fault(mm, va, write, storageFrame));
    }

    /** The fault that maps a new folio of this order around an address, or null if that is impossible. */
    private @Nullable Op largeFault(Machine m, MmId mm, Va va, int order) {
        Va folioStart = Va.of(va.index() - va.index() % (1 << order));
        return withFreeFrames(m, order, page -> new Large.Fault(mm, folioStart, order, page));
    }

    /**
     * A new tagged folio needs its tag storage, which may still hold data that must be migrated away. Chooses at random
     * whether the allocation waits for that migration ({@code TaggedAlloc}), or the first access does.
     */
    private @Nullable Op chooseWhoWaitsForTagStorage(Machine m, Large.Fault fault) {
        Pfn page = fault.page();
        boolean hasDynamicTagStorage = m.managed();
        if (page == null || !hasDynamicTagStorage || !preset.enablesPath("tagged-alloc") || random.nextBoolean()) {
            return fault;
        }
        // Prefer the allocation that waits. If the state does not allow it, take the ordinary fault.
        return firstPossible(m, new TaggedAlloc.Large(fault.mm(), fault.va(), fault.order(), page), fault);
    }

    /** Whether a call's next step handles all PTEs of a large folio at once: mostly, if the preset allows batches. */
    @Override
    protected boolean batchesPtes() {
        return preset.enablesPath("batch") && !random.oneIn(8);
    }

    @Override
    protected boolean bypassesSwapCache() {
        return random.oneIn(4);
    }

    /** Picks one frame of a tag storage block, or sometimes two, to hold ordinary data. */
    @Override
    protected List<Integer> frameIndexesToFillWithData(int blockPages) {
        return Stream.generate(() -> random.nextInt(blockPages))
                .limit(random.oneIn(3) ? 2 : 1)
                .distinct()
                .toList();
    }

    /** Picks the process with which a walk over a folio's mappings begins. */
    @Override
    protected int firstProcessOfRmapWalk(int processes) {
        return random.nextInt(processes);
    }

    // ---- allocation failures while tags are saved for swap

    /**
     * Swaps a folio out, and injects {@link SaveFailures}. A failed save leaves the folio in memory, and the goal tries
     * again if it is asked for more steps.
     *
     * @param failureOfNextSave supplies the allocations that are to fail, or {@code Op.Alloc.OK} for none
     */
    Goal swapOutWithFailures(Pfn page, Supplier<Op.Alloc> failureOfNextSave) {
        Goal withoutFailures = swapOut(page);
        return m -> {
            Op op = withoutFailures.next(m);
            if (op instanceof SavesTags save && isFailurePossible(save, m)) {
                return saveFailures.inject(save, failureOfNextSave.get(), m);
            }
            return op;
        };
    }

    private boolean isFailurePossible(SavesTags save, Machine m) {
        Op failingSave = save.withTagalloc(Op.Alloc.FAILS);
        return firstPossible(m, failingSave) != null;
    }

    /** Injects only such failures as the run's way of comparing the two models can cope with. Returns this. */
    RandomGoals limitInjectedFailuresFor(Compare compare) {
        saveFailures.specificationFollowsImplementation = compare.permitsDesignChoices();
        return this;
    }

    /**
     * Makes memory allocations fail in a <em>save</em>, the step that copies a folio's tags aside for swap. An
     * {@link Op.Alloc} says which of the save's allocations fail.
     */
    static final class SaveFailures {
        /** A save is assumed to make at most this many allocations for each page. */
        private static final int ALLOCATIONS_PER_PAGE = 4;

        /** Whether the implementation decides if a save fails. If not, the two models must agree on that. */
        private boolean specificationFollowsImplementation;

        /**
         * Draws which allocation fails, and whether later ones fail too. If folios have only one page, the first to
         * fail is among allocations 1 to 4.
         */
        static Op.Alloc draw(Bounds bounds, RandomNumbers random) {
            int folioPages = 1 << bounds.order();
            int most = Math.min(Op.Alloc.MAX_NTH, ALLOCATIONS_PER_PAGE * folioPages);
            return new Op.Alloc(/* nth= */ random.nextLogUniform(most), /* lasting= */ random.nextBoolean());
        }

        /**
         * Returns the save with the failure, or without it if it could cause a false alarm.
         *
         * <p>Suppose that allocation 3 is to fail. For one page, the specification allocates only once, and succeeds. A
         * correct implementation that allocates three times fails. If the models must agree, that looks like a bug.
         */
        private Op inject(SavesTags save, Op.Alloc failure, Machine m) {
            Op failingSave = save.withTagalloc(failure);
            if (specificationFollowsImplementation) {
                return failingSave;
            }
            boolean specificationFails = failingSave.step(m).result() instanceof Result.Failed;
            return specificationFails ? failingSave : save.withTagalloc(Op.Alloc.OK);
        }
    }
}
