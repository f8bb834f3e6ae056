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
 *
 * <p>A <em>save</em> is a step that copies a folio's tags aside for swap.
 */
final class RandomGoals extends KernelGoals {
    /** A save is assumed to make at most this many memory allocations for each page of the folio. */
    private static final int ALLOCATIONS_PER_PAGE = 4;

    /** The size of the machine, and which optional groups of operations, such as "split", the run may use. */
    private final Preset preset;

    private final RandomNumbers random;
    private final RandomTagPatterns tagPatterns;

    /** Whether the run allows the implementation to make more allocations in a save than the specification does. */
    private boolean implementationMayAllocateMore;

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
     * chance. Otherwise the goal is a read, a write, a migration or a swap-out.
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
            // Give one page tags first, to test that the split keeps each page's own tags and flags.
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
     * Forks, lets the child exit, and writes, so that the write fault reuses a huge page instead of copying it. Random
     * single steps would nearly always split the PMD mapping before the write.
     */
    private Goal writeAfterChildExits(MmId mm, MmId child, Va va) {
        return goalOfOneStep(new Fork(mm, child))
                .then(finishAllWork())
                .then(goalOfOneStep(new Exit(child)))
                .then(finishAllWork())
                .then(write(mm, va));
    }

    /**
     * Prepares a race in which the hardware sets a PTE's dirty or access flag. After a fault both flags are set
     * already, so this goal clears them by {@code MADV_FREE}. It does so only half of the time, and only on a machine
     * with contpte.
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
     * Chooses the memory for a fault: a large folio if one fits, and else one page.
     *
     * <p>A machine with <em>dynamic tag storage</em> lends the frames for tags to untagged data, until it needs them
     * for tags. On such a machine, an untagged fault sometimes gets one of those frames.
     */
    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        boolean hasDynamicTagStorage = m.managed();
        if (hasDynamicTagStorage && !m.mm(mm).vmas().at(va).mte() && random.nextBoolean()) {
            // Place the page in tag storage, so that the kernel must later migrate it away to make room for tags.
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
     * Swaps a folio out, and injects allocation failures into the saves. A failed save leaves the folio in memory, and
     * the goal tries again.
     *
     * @param failing is asked before each save which of the save's allocations are to fail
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
     * Returns the save with the injected failure, if the two models can still be compared afterwards. Otherwise returns
     * the save without a failure.
     *
     * <p>For example, allocation 3 is to fail. The specification makes only one allocation, so its save succeeds. A
     * correct implementation that makes three allocations would fail. The run would report that difference as a bug,
     * unless {@link #implementationMayAllocateMore} is set.
     */
    private Op injectIfComparable(SavesTags save, Op.Alloc failing, Machine m) {
        Op injected = save.withTagalloc(failing);
        if (implementationMayAllocateMore) {
            return injected;
        }
        boolean specificationFails = injected.step(m).result() instanceof Result.Failed;
        return specificationFails ? injected : save.withTagalloc(Op.Alloc.OK);
    }

    /**
     * Draws which allocation of a save fails, and whether later ones fail too. If folios have only one page, the first
     * to fail is among allocations 1 to 4.
     */
    static Op.Alloc randomAllocationFailure(Bounds bounds, RandomNumbers random) {
        int folioPages = 1 << bounds.order();
        int most = Math.min(Op.Alloc.MAX_NTH, ALLOCATIONS_PER_PAGE * folioPages);
        return new Op.Alloc(/* nth= */ random.nextLogUniform(most), /* lasting= */ random.nextBoolean());
    }

    /** Sets {@link #implementationMayAllocateMore} from how strictly the run compares the models, and returns this. */
    RandomGoals adaptFailuresTo(Compare compare) {
        implementationMayAllocateMore = compare.permitsDesignChoices();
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
        boolean uneven = order > 2 && random.oneIn(3);
        // "busy" would make the split fail, as if another task held a reference to the folio.
        return unmapToMigrationEntries
                .then(goalOfOneStep(new Split(head, /* busy= */ false, newOrder, uneven)))
                .then(finishAllWork());
    }
}
