package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.spec.op.swap.Willneed.slotAt;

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
 * The goals of one random run: adds what programs do to {@link KernelGoals}, and makes the kernel's choices at random.
 */
final class RandomGoals extends KernelGoals {
    private final Preset preset;

    private final RandomNumbers random;
    private final RandomTagPatterns tagPatterns;
    private final SaveFailures saveFailures = new SaveFailures();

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

    /** Stride 0 reuses a freed frame or slot at once, and stride 1 moves on to the next. */
    private static Placement randomPlacement(int count, RandomNumbers random) {
        return new Placement(count, /* first= */ random.nextInt(count), /* stride= */ random.nextInt(2));
    }

    Goal randomGoal(Machine m) {
        MmId mm = random.pick(m.mms().keys());
        List<Va> mapped = m.mm(mm).vmas().keys();
        if (mapped.isEmpty() || m.mmapLocked(mm)) {
            // With large folios a call takes many steps, so finish it now. Otherwise let other steps race with it.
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

    private Goal wholeCall(Op first) {
        return goalOfOneStep(first).then(finishAllWork());
    }

    // ---- what a program does

    private Goal readOrWrite(MmId mm, Va va) {
        return random.oneIn(3) ? access(mm, va, /* write= */ false) : write(mm, va);
    }

    Goal write(MmId mm, Va va) {
        return access(mm, va, /* write= */ true).then(storeTagsAndData(mm, va));
    }

    private Goal enableTagsAndWrite(Machine m, MmId mm, Va va) {
        List<Va> range = m.mm(mm).pagesAt(va);
        return enableTags(mm, range.get(0), range.size()).then(write(mm, va));
    }

    private Goal perhapsTagOnePage(Machine m, MmId mm, Va va) {
        if (hasTagsEnabled(m, mm, va) || random.nextBoolean()) {
            return Goal.REACHED;
        }
        return enableTags(mm, va, /* pages= */ 1).then(write(mm, va));
    }

    private Goal enableTags(MmId mm, Va start, int pages) {
        return wholeCall(new Mprotect(mm, start, pages, Prot.RW, /* mte= */ true));
    }

    /** Random single steps would nearly always split the PMD mapping before the write that reuses the huge page. */
    private Goal reuseHugePageAfterFork(Machine m, MmId mm, Va va) {
        MmId child = MmId.of((mm.index() + 1) % m.bounds().mms());
        Va startOfHugePage = m.mm(mm).pagesAt(va).get(0);
        return wholeCall(new Fork(mm, child)).then(wholeCall(new Exit(child))).then(write(mm, startOfHugePage));
    }

    /**
     * A large folio's fault sets the dirty and access flags. {@code MADV_FREE} clears them, so that hardware can race.
     */
    Goal perhapsMakePtesCleanAndOld(MmId mm, Va va) {
        if (!hasContpte(preset.bounds()) || !preset.enablesPath("batch") || random.nextBoolean()) {
            return Goal.REACHED;
        }
        Goal clean = goalOfOneStep(new Batch.Free(mm, va));
        // Sometimes touch the page afterwards, so that its PTE is clean but young.
        return preset.enablesPath("age") && random.oneIn(4) ? clean.then(goalOfOneStep(new Age.Touch(mm, va))) : clean;
    }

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

    private Goal split(Pfn head, int order) {
        int newOrder = 0;
        if (order > 2 && random.nextBoolean()) {
            newOrder = 2 + random.nextInt(order - 2);
        }
        // An uneven split halves the folio, and then again only the half with the head page, down to the new order.
        boolean uneven = order > 2 && random.oneIn(3);
        // "busy" would make the split fail, as if another task held a reference to the folio.
        return unmapForMigration(head).then(wholeCall(new Split(head, /* busy= */ false, newOrder, uneven)));
    }

    // ---- the kernel's choices: KernelGoals calls these methods, which answer at random

    /** With dynamic tag storage, an untagged fault sometimes gets a frame of that storage. */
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

    /** The kernel must later migrate the page from there. Null if impossible. */
    private @Nullable Op faultIntoTagStorage(Machine m, MmId mm, Va va, boolean write) {
        Region region = random.pick(m.bounds().regions());
        Pfn storageFrame = Pfn.of(region.tagStart() + random.nextInt(region.tagPages()));
        return firstPossible(m, new Fault(mm, va, write, storageFrame));
    }

    /** The storage may hold data that must be migrated away. Either the allocation or the first access waits. */
    private @Nullable Op chooseWhoWaitsForTagStorage(Machine m, Large.Fault fault) {
        Pfn page = fault.page();
        boolean hasDynamicTagStorage = m.managed();
        if (page == null || !hasDynamicTagStorage || !preset.enablesPath("tagged-alloc") || random.nextBoolean()) {
            return fault;
        }
        return firstPossible(m, new TaggedAlloc.Large(fault.mm(), fault.va(), fault.order(), page), fault);
    }

    @Override
    protected boolean batchesPtes() {
        return preset.enablesPath("batch") && !random.oneIn(8);
    }

    @Override
    protected boolean bypassesSwapCache() {
        return random.oneIn(4);
    }

    @Override
    protected List<Integer> frameIndexesToFillWithData(int blockPages) {
        return Stream.generate(() -> random.nextInt(blockPages))
                .limit(random.oneIn(3) ? 2 : 1)
                .distinct()
                .toList();
    }

    @Override
    protected int firstProcessOfRmapWalk(int processes) {
        return random.nextInt(processes);
    }

    // ---- allocation failures while tags are saved for swap

    /** A failed save leaves the folio in memory, and the goal tries again if it is asked for more steps. */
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

    /** Injects only such failures as the comparison can cope with. */
    RandomGoals limitInjectedFailuresFor(Compare compare) {
        saveFailures.specificationFollowsImplementation = compare.permitsDesignChoices();
        return this;
    }

    /** Makes allocations fail in the step that saves a folio's tags. */
    static final class SaveFailures {
        /** A save is assumed to make at most this many allocations for each page. */
        private static final int ALLOCATIONS_PER_PAGE = 4;

        private boolean specificationFollowsImplementation;

        static Op.Alloc draw(Bounds bounds, RandomNumbers random) {
            int folioPages = 1 << bounds.order();
            int most = Math.min(Op.Alloc.MAX_NTH, ALLOCATIONS_PER_PAGE * folioPages);
            return new Op.Alloc(/* nth= */ random.nextLogUniform(most), /* lasting= */ random.nextBoolean());
        }

        /**
         * Leaves out a failure that could cause a false alarm. If allocation 3 fails, the specification may succeed
         * with one, while a correct design that allocates three times fails.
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
