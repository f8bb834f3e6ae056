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
 * "swap this folio out", that yields its next step for each state. {@link KernelGoals} knows how the kernel carries
 * such actions out. This class adds what user programs do, and makes the kernel's choices at random.
 *
 * <p>The goal {@code a.then(b)} follows two goals in turn. {@link Goal#REACHED} is the goal without steps, and so means
 * "do nothing".
 *
 * <p>A parameter named {@code m} is a state of the specification. A <em>save</em> is a step that copies a folio's tags
 * aside for swap. The <em>design</em> is the implementation under test.
 */
final class RandomGoals extends KernelGoals {
    /**
     * A save is assumed to allocate at most this often for each page. So for a folio of one page,
     * {@link #randomAllocationFailure} picks the first allocation to fail among allocations 1 to 4.
     */
    private static final int ALLOCATIONS_PER_PAGE = 4;

    private final Preset preset;
    private final RandomNumbers random;
    private final RandomTagPatterns tagPatterns;

    /** Whether a save of the design may make more allocations than the same save of the specification. */
    private boolean designMayAllocateMore;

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
     * Allocates from {@code count} frames or slots. With stride 0, a freed frame or slot is reused at once. With stride
     * 1, allocation moves on to the next.
     */
    private static Placement randomPlacement(int count, RandomNumbers random) {
        return new Placement(count, /* first= */ random.nextInt(count), /* stride= */ random.nextInt(2));
    }

    /**
     * Picks a random mapped address, and a goal that suits what is there. The special cases come first, each with some
     * chance. Otherwise the goal is a read, a write, a migration or a swap-out.
     */
    Goal randomGoal(Machine m) {
        MmId mm = random.pick(m.mms().keys());
        List<Va> mapped = m.mm(mm).vmas().keys();
        if (mapped.isEmpty() || m.mmapLocked(mm)) {
            // The process has no memory, or is in a call. On a machine with large folios a call takes many steps, so it
            // needs a goal to finish. On other machines it is left in progress, so that other steps can race with it.
            boolean machineHasLargeFolios = m.bounds().order() > 0;
            return machineHasLargeFolios ? finishCall(mm) : Goal.REACHED;
        }
        Va va = random.pick(mapped);
        Pfn page = m.mm(mm).page(va);
        SlotId slot = slotAt(m, mm, va);
        if (slot != null && random.oneIn(4)) {
            // A page with a swap slot: bring it back by swapoff.
            return goalOfOneStep(new Swapoff(m.bounds().swapDeviceOf(slot))).then(unuse(mm, va));
        }
        if (m.mm(mm).pmdMapped(va) && m.bounds().mms() > 1 && random.oneIn(4)) {
            // A huge page, on a machine with room for a second process: test its reuse after a fork.
            MmId child = MmId.of((mm.index() + 1) % m.bounds().mms());
            Va startOfPmd = m.mm(mm).pagesAt(va).get(0);
            return writeAfterChildExits(mm, child, startOfPmd);
        }
        if (page != null && !m.mm(mm).vmas().at(va).mte() && random.oneIn(3)) {
            // A resident page without tags: enable them, and write.
            // The range is the whole PMD mapping at the address, or else the page alone.
            List<Va> range = m.mm(mm).pagesAt(va);
            return enableTags(mm, range.get(0), range.size()).then(write(mm, va));
        }
        if (page != null && m.folio(page).large() && preset.isOn("split") && random.oneIn(3)) {
            // Make one page differ first, to test that the split keeps each page's own tags and flags.
            return tagOnePage(m, mm, va).then(split(m.head(page), m.folio(page).order()));
        }
        boolean hasContpte = m.bounds().cont() > 1;
        if (page != null && hasContpte && random.oneIn(3)) {
            // Prepare the folio for a race with the hardware, which sets the dirty and access flags of PTEs.
            int indexInFolio = page.index() - m.head(page).index();
            Va folioStart = Va.of(Math.max(0, va.index() - indexInFolio));
            return perhapsMakePtesCleanAndOld(mm, folioStart);
        }
        if (page == null || random.oneIn(3)) {
            return random.oneIn(3) ? access(mm, va, /* write= */ false) : write(mm, va);
        }
        if (!preset.swapsOut() || (preset.isOn("migrate") && random.oneIn(3))) {
            return migrate(m.head(page));
        }
        Supplier<Op.Alloc> sometimesFailing =
                () -> random.oneIn(4) ? randomAllocationFailure(m.bounds(), random) : Op.Alloc.OK;
        return swapOut(page, sometimesFailing);
    }

    // ---- what a program does

    /** Faults a page in, and stores to it. */
    Goal write(MmId mm, Va va) {
        return access(mm, va, /* write= */ true).then(store(mm, va));
    }

    /** If the page's VMA has no tags, half of the time enables them for this page alone and writes to it. */
    private Goal tagOnePage(Machine m, MmId mm, Va va) {
        boolean hasTags = m.mm(mm).vmas().at(va).mte();
        if (hasTags || random.nextBoolean()) {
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
     * Forks, lets the child exit, and writes, so that the write fault reuses a PMD mapping. Random single steps nearly
     * always split the mapping before they get there.
     */
    private Goal writeAfterChildExits(MmId mm, MmId child, Va va) {
        return goalOfOneStep(new Fork(mm, child))
                .then(finishAllWork())
                .then(goalOfOneStep(new Exit(child)))
                .then(finishAllWork())
                .then(write(mm, va));
    }

    /**
     * With contpte, half of the time makes the PTEs at an address clean and old by {@code MADV_FREE}. The hardware
     * races with the kernel by setting a PTE's dirty or access flag. After a fault both flags are set already, so they
     * must be cleared before a race can happen.
     */
    Goal perhapsMakePtesCleanAndOld(MmId mm, Va va) {
        boolean hasContpte = preset.bounds().cont() > 1;
        if (!hasContpte || !preset.isOn("batch") || random.nextBoolean()) {
            return Goal.REACHED;
        }
        Goal clean = goalOfOneStep(new Batch.Free(mm, va));
        // Sometimes touch the page afterwards, so that its PTE is clean but young.
        return preset.isOn("age") && random.oneIn(4) ? clean.then(goalOfOneStep(new Age.Touch(mm, va))) : clean;
    }

    /** Stores tags and perhaps data, if the page is writable. */
    Goal store(MmId mm, Va va) {
        Goal tagged = tagPatterns.storeTags(mm, va);
        int dataValues = preset.bounds().data();
        if (dataValues > 1 && random.nextBoolean()) {
            return tagged.then(goalOfOneStep(new Store(mm, va, random.nextInt(dataValues))));
        }
        return tagged;
    }

    /**
     * Chooses the memory for a fault. With dynamic tag storage, where the frames for tags may also hold untagged data,
     * the fault sometimes gets one of those frames. Otherwise it gets a large folio if one fits, and else one page.
     */
    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        boolean hasDynamicTagStorage = m.managed();
        if (hasDynamicTagStorage && !m.mm(mm).vmas().at(va).mte() && random.nextBoolean()) {
            // Untagged data in tag storage must be migrated away when that storage is needed for tags.
            Region region = random.pick(m.bounds().regions());
            Pfn storageFrame = Pfn.of(region.tagStart() + random.nextInt(region.tagPages()));
            Op inStorage = firstPossible(m, new Fault(mm, va, write, storageFrame));
            if (inStorage != null) {
                return inStorage;
            }
        }
        int largest = preset.isOn("large") ? m.bounds().order() : 0;
        int firstOrderTried = random.oneIn(3) ? random.nextInt(largest + 1) : largest;
        for (int tried = firstOrderTried; tried > 0; tried--) {
            // The lambda below needs a variable that does not change.
            int order = tried;
            Va folioStart = Va.of(va.index() - va.index() % (1 << order));
            Op large = withFreeFrames(m, order, page -> new Large.Fault(mm, folioStart, order, page));
            // The step is null if no folio of this order can be faulted in here.
            if (large instanceof Large.Fault fault) {
                return maybeWaitForTagStorage(m, fault);
            }
        }
        return super.anonymousFault(m, mm, va, write);
    }

    /**
     * A new tagged folio needs its tag storage, which may still hold data that must be migrated away. Chooses at random
     * whether the allocation waits for that migration ({@code TaggedAlloc}), or the first access does.
     */
    private @Nullable Op maybeWaitForTagStorage(Machine m, Large.Fault fault) {
        Pfn page = fault.page();
        boolean hasDynamicTagStorage = m.managed();
        if (page == null || !hasDynamicTagStorage || !preset.isOn("tagged-alloc") || random.nextBoolean()) {
            return fault;
        }
        // Prefer the allocation that waits. If the state does not allow it, take the ordinary fault.
        return firstPossible(m, new TaggedAlloc.Large(fault.mm(), fault.va(), fault.order(), page), fault);
    }

    // ---- what the kernel does

    /** Whether the next step of a call handles all PTEs of a large folio at once. It mostly does. */
    @Override
    protected boolean batchesPtes() {
        return preset.isOn("batch") && !random.oneIn(8);
    }

    @Override
    protected boolean bypassesSwapCache() {
        return random.oneIn(4);
    }

    /** Picks one frame of a tag storage block, or sometimes two, to hold ordinary data. */
    @Override
    protected List<Integer> framesForData(int blockPages) {
        return Stream.generate(() -> random.nextInt(blockPages))
                .limit(random.oneIn(3) ? 2 : 1)
                .distinct()
                .toList();
    }

    /** Picks the process with which a walk over a folio's mappings begins. */
    @Override
    protected int firstMappingProcess(int processes) {
        return random.nextInt(processes);
    }

    /**
     * Writes a folio to swap while allocations fail. A failed save leaves the folio in memory, and the goal tries
     * again.
     *
     * @param failing is asked before each save which of its allocations fail
     */
    Goal swapOut(Pfn page, Supplier<Op.Alloc> failing) {
        Goal withoutFailures = swapOut(page);
        return m -> {
            Op op = withoutFailures.next(m);
            // Inject a failure only into a step that saves tags, and only if the specification allows it to fail here.
            if (op instanceof SavesTags save && firstPossible(m, save.withTagalloc(Op.Alloc.FAILS)) != null) {
                return injectIfComparable(save, failing.get(), m);
            }
            return op;
        };
    }

    /**
     * Returns the save with the allocation failure, or without it if a correct design could then look wrong.
     *
     * <p>For example, allocation 3 is to fail, but the specification makes only one, and succeeds. A design that makes
     * three would fail. The run accepts that difference only if {@link #designMayAllocateMore} is set.
     */
    private Op injectIfComparable(SavesTags save, Op.Alloc failing, Machine m) {
        Op injected = save.withTagalloc(failing);
        if (designMayAllocateMore) {
            return injected;
        }
        boolean specificationFails = injected.step(m).result() instanceof Result.Failed;
        return specificationFails ? injected : save.withTagalloc(Op.Alloc.OK);
    }

    /**
     * Draws which allocation of a save fails, and whether later ones fail too. Most saves make a few allocations for
     * each page.
     */
    static Op.Alloc randomAllocationFailure(Bounds bounds, RandomNumbers random) {
        int folioPages = 1 << bounds.order();
        int most = Math.min(Op.Alloc.MAX_NTH, ALLOCATIONS_PER_PAGE * folioPages);
        return new Op.Alloc(/* nth= */ random.nextLogUniform(most), /* lasting= */ random.nextBoolean());
    }

    /** Sets {@link #designMayAllocateMore}, which holds if the run lets the design make its own legal choices. */
    RandomGoals adaptFailuresTo(Compare compare) {
        designMayAllocateMore = compare.permitsDesignChoices();
        return this;
    }

    /** Splits a large folio, into single pages or sometimes into smaller folios of order 2 or more. */
    private Goal split(Pfn head, int order) {
        int newOrder = 0;
        if (order > 2 && random.nextBoolean()) {
            newOrder = 2 + random.nextInt(order - 2);
        }
        Goal unmapToMigrationEntries = unmapForMigration(head);
        // An uneven split halves the folio, and then again only the half with the head page, down to the new order.
        // A busy split would be one that fails, because another task holds a reference.
        boolean uneven = order > 2 && random.oneIn(3);
        return unmapToMigrationEntries
                .then(goalOfOneStep(new Split(head, /* busy= */ false, newOrder, uneven)))
                .then(finishAllWork());
    }
}
