package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.cleanup.Placement;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.catalog.Ops;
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
 * <p>The code relies on these inherited helpers:
 *
 * <ul>
 *   <li>{@code first(m, a, b)} returns the first of the steps {@code a} and {@code b} that the state allows, or null.
 *   <li>{@code step(a, b)} is the goal that takes that first allowed step, and then ends.
 *   <li>{@code finish()} is the goal of finishing the work in progress.
 * </ul>
 *
 * <p>{@link Goal#REACHED} is the goal without steps, and so means "do nothing".
 */
final class RandomGoals extends KernelGoals {
    /** The largest number of tagged granules in a striped page: see {@link #stripes}. */
    private static final int MOST_STRIPES = 16;

    /** The number of adjacent granules that {@link #similarPage} tags. */
    private static final int DIFFERING_GRANULES = 4;

    /**
     * An injected failure hits one of the first allocations of a save: at most this many for each page of the folio.
     */
    private static final int ALLOCATIONS_PER_PAGE = 4;

    /** The patterns of tags that one step can store. A heap divides the page into objects, each with a tag. */
    private enum StoredPattern {
        ONE_GRANULE,
        WHOLE_PAGE,
        ANY_RANGE,
        /** As many objects as the page has granules. */
        FINEST_HEAP,
        ANY_HEAP,
        /** The heap that many pages of this run have in common. */
        COMMON_HEAP,
        HEAP_OF_ANY_SCALE
    }

    /** A pattern is drawn from this list, so a pattern that is listed more often is more likely. */
    private static final List<StoredPattern> WEIGHTED_PATTERNS = List.of(
            StoredPattern.ONE_GRANULE,
            StoredPattern.WHOLE_PAGE,
            StoredPattern.ANY_RANGE,
            StoredPattern.FINEST_HEAP,
            StoredPattern.ANY_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.HEAP_OF_ANY_SCALE,
            StoredPattern.HEAP_OF_ANY_SCALE,
            StoredPattern.HEAP_OF_ANY_SCALE);

    private final Preset preset;
    private final RandomNumbers random;

    /** The number of heap objects in the layout that many pages of this run have in common. */
    private final int objectsOfCommonPage;

    /** Whether the design may allocate more often than the reference does when it saves tags. */
    private boolean allowsAnyAllocations;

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
        this.objectsOfCommonPage = 1 + random.nextInt(preset.bounds().granules());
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
            // Calls on large folios take many steps, so they need a goal to finish. Other calls stay open for a race.
            return m.bounds().order() > 0 ? finishCall(mm) : Goal.REACHED;
        }
        Va va = random.pick(mapped);
        Pfn page = m.mm(mm).page(va);
        SlotId slot = slotAt(m, mm, va);
        if (slot != null && random.oneIn(4)) {
            // A page with a swap slot: bring it back by swapoff.
            return step(new Swapoff(m.bounds().swapDeviceOf(slot))).then(unuse(mm, va));
        }
        if (m.mm(mm).pmdMapped(va) && m.bounds().mms() > 1 && random.oneIn(4)) {
            MmId child = MmId.of((mm.index() + 1) % m.bounds().mms());
            Va startOfPmd = m.mm(mm).pagesAt(va).get(0);
            return writeAfterChildExits(mm, child, startOfPmd);
        }
        if (page != null && !m.mm(mm).vmas().at(va).mte() && random.oneIn(3)) {
            // A resident page without tags: enable them, and write.
            List<Va> range = m.mm(mm).pagesAt(va);
            return step(new Mprotect(mm, range.get(0), range.size(), Prot.RW, /* mte= */ true))
                    .then(finish())
                    .then(write(mm, va));
        }
        if (page != null && m.folio(page).large() && preset.isOn("split") && random.oneIn(3)) {
            // Make one page differ first, to test that the split keeps each page's own tags and flags.
            return tagOnePage(m, mm, va).then(split(m.head(page), m.folio(page).order()));
        }
        if (page != null && m.bounds().cont() > 1 && random.oneIn(3)) {
            // A machine with contpte: prepare the folio for a race with hardware.
            int indexInFolio = page.index() - m.head(page).index();
            Va folioStart = Va.of(Math.max(0, va.index() - indexInFolio));
            return perhapsClean(mm, folioStart);
        }
        if (page == null || random.oneIn(3)) {
            return random.oneIn(3) ? access(mm, va, /* write= */ false) : write(mm, va);
        }
        if (!preset.swapsOut() || (preset.isOn("migrate") && random.oneIn(3))) {
            return migrate(m.head(page));
        }
        return swapOut(page, () -> random.oneIn(4) ? anyFailure(m.bounds(), random) : Op.Alloc.OK);
    }

    // ---- what a program does

    /** Faults a page in, and stores to it. */
    Goal write(MmId mm, Va va) {
        return access(mm, va, /* write= */ true).then(store(mm, va));
    }

    /** If the page's VMA has no tags, half of the time enables them for this page alone and writes to it. */
    private Goal tagOnePage(Machine m, MmId mm, Va va) {
        boolean hasTags = m.mm(mm).vmas().at(va).mte();
        return hasTags || random.nextBoolean()
                ? Goal.REACHED
                : step(new Mprotect(mm, va, /* len= */ 1, Prot.RW, /* mte= */ true))
                        .then(finish())
                        .then(write(mm, va));
    }

    /**
     * Forks, lets the child exit, and writes, so that the write fault reuses a PMD mapping. Random single steps nearly
     * always split the mapping before they get there.
     */
    private Goal writeAfterChildExits(MmId mm, MmId child, Va va) {
        return step(new Fork(mm, child))
                .then(finish())
                .then(step(new Exit(child)))
                .then(finish())
                .then(write(mm, va));
    }

    /**
     * With contpte, half of the time makes the PTEs at an address clean and old by {@code MADV_FREE}. Hardware can race
     * only with PTEs that are clean or old, and a fault maps a contpte block dirty and young.
     */
    Goal perhapsClean(MmId mm, Va va) {
        if (preset.bounds().cont() <= 1 || !preset.isOn("batch") || random.nextBoolean()) {
            return Goal.REACHED;
        }
        Goal clean = step(new Batch.Free(mm, va));
        // Sometimes touch the page afterwards, so that its PTE is clean but young.
        return preset.isOn("age") && random.oneIn(4) ? clean.then(step(new Age.Touch(mm, va))) : clean;
    }

    /** Stores tags and perhaps data, if the page is writable. */
    Goal store(MmId mm, Va va) {
        Goal tagged = storeTags(mm, va);
        int values = preset.bounds().data();
        return values > 1 && random.nextBoolean()
                ? tagged.then(step(new Store(mm, va, random.nextInt(values))))
                : tagged;
    }

    /** Chooses the memory for a fault: sometimes a page of tag storage, otherwise a large folio if one fits. */
    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        boolean hasDynamicTagStorage = m.managed();
        if (hasDynamicTagStorage && !m.mm(mm).vmas().at(va).mte() && random.nextBoolean()) {
            // Untagged data in tag storage must be migrated away when that storage is needed for tags.
            Region region = random.pick(m.bounds().regions());
            Pfn storageFrame = Pfn.of(region.tagStart() + random.nextInt(region.tagPages()));
            Op inStorage = first(m, new Fault(mm, va, write, storageFrame));
            if (inStorage != null) {
                return inStorage;
            }
        }
        int largest = preset.isOn("large") ? m.bounds().order() : 0;
        int firstOrderTried = random.oneIn(3) ? random.nextInt(largest + 1) : largest;
        for (int tried = firstOrderTried; tried > 0; tried--) {
            int order = tried;
            Va folioStart = Va.of(va.index() - va.index() % (1 << order));
            Op large = withFrames(m, order, page -> new Large.Fault(mm, folioStart, order, page));
            if (large instanceof Large.Fault fault) {
                return maybeWaitForTagStorage(m, fault);
            }
        }
        return super.anonymousFault(m, mm, va, write);
    }

    /** If the frames' tag storage holds data, the allocator may wait for it, or leave that to the first access. */
    private @Nullable Op maybeWaitForTagStorage(Machine m, Large.Fault fault) {
        Pfn page = fault.page();
        if (page == null || !m.managed() || !preset.isOn("tagged-alloc") || random.nextBoolean()) {
            return fault;
        }
        // Prefer the allocation that waits. If the state does not allow it, take the ordinary fault.
        return first(m, new TaggedAlloc.Large(fault.mm(), fault.va(), fault.order(), page), fault);
    }

    // ---- patterns of tags

    /**
     * Stores tags in a random pattern. Most pages get the pattern of a heap of objects. About a quarter get the same
     * heap, as the pages of one slab cache would. The others get a long range of one tag, a single tag, stripes, or
     * tags in only a few fixed granules.
     */
    private Goal storeTags(MmId mm, Va va) {
        int granules = preset.bounds().granules();
        int highestTag = preset.bounds().tags() - 1;
        // Half of the time, take an extreme: the lowest tag above 0, or the highest.
        int tag = random.nextBoolean()
                ? random.pick(List.of(Math.min(1, highestTag), highestTag))
                : random.nextInt(highestTag + 1);
        if (granules >= MOST_STRIPES && random.oneIn(16)) {
            return stripes(mm, va, tag);
        }
        if (granules >= MOST_STRIPES && random.oneIn(9)) {
            return similarPage(mm, va, highestTag);
        }
        Op single = new Stg(mm, va, edgeOrAny(granules), tag);
        Op preferred = switch (WEIGHTED_PATTERNS.get(random.nextInt(WEIGHTED_PATTERNS.size()))) {
            case ONE_GRANULE -> single;
            case WHOLE_PAGE -> new TagRange(mm, va, TagSpan.ALL, tag);
            case ANY_RANGE -> new TagRange(mm, va, random.pick(List.of(TagSpan.values())), tag);
            case FINEST_HEAP -> new TagHeap(mm, va, granules, tag);
            case ANY_HEAP -> new TagHeap(mm, va, 1 + random.nextInt(granules), highestTag);
            case COMMON_HEAP -> new TagHeap(mm, va, objectsOfCommonPage, highestTag);
            case HEAP_OF_ANY_SCALE -> new TagHeap(mm, va, random.ofAnyScale(granules), tag);
        };
        return preset.enables(Ops.kindOf(preferred)) ? step(preferred, single) : step(single);
    }

    /** Tags one granule in each of some equal parts of a page, as a header in each object would. */
    private Goal stripes(MmId mm, Va va, int tag) {
        int granules = preset.bounds().granules();
        // The page gets 16, 8 or 4 stripes.
        int stripeCount = MOST_STRIPES >> random.nextInt(3);
        int period = granules / stripeCount;
        Goal stripes = Goal.REACHED;
        for (int granule = edgeOrAny(period); granule < granules; granule += period) {
            stripes = stripes.then(step(new Stg(mm, va, granule, tag)));
        }
        return stripes;
    }

    /**
     * Tags a few adjacent granules, the same ones throughout the run. The resulting pages are nearly equal, which
     * defeats weak checksums and partial comparisons.
     */
    private Goal similarPage(MmId mm, Va va, int highestTag) {
        int groups = preset.bounds().granules() / DIFFERING_GRANULES;
        // Here objectsOfCommonPage serves only as a random number that is fixed for the run.
        int first = objectsOfCommonPage % groups * DIFFERING_GRANULES;
        Goal page = Goal.REACHED;
        for (int granule = first; granule < first + DIFFERING_GRANULES; granule++) {
            int tag = random.pick(List.of(0, Math.min(1, highestTag), highestTag, random.nextInt(highestTag + 1)));
            if (tag != 0) {
                page = page.then(step(new Stg(mm, va, granule, tag)));
            }
        }
        return page;
    }

    /** An index below {@code count}: the first, the last or a random one, with equal chance. */
    private int edgeOrAny(int count) {
        return random.pick(List.of(0, count - 1, random.nextInt(count)));
    }

    // ---- what the kernel does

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

    @Override
    protected int firstMappingProcess(int processes) {
        return random.nextInt(processes);
    }

    /**
     * Writes a folio to swap while allocations fail. A failed save leaves the folio in memory, and the goal tries
     * again.
     *
     * @param failing gives the failing allocations of each save
     */
    Goal swapOut(Pfn page, Supplier<Op.Alloc> failing) {
        Goal withoutFailures = swapOut(page);
        return m -> {
            Op op = withoutFailures.next(m);
            // Inject a failure only into a step that saves tags, and only if the specification allows it to fail here.
            if (op instanceof SavesTags save && first(m, save.withTagalloc(Op.Alloc.FAILS)) != null) {
                return withFailures(save, failing.get(), m);
            }
            return op;
        };
    }

    /**
     * Injects the failure into a save. There is one exception. If the design must match the reference exactly, and the
     * reference never reaches the failing allocation, the save runs without a failure.
     */
    private Op withFailures(SavesTags save, Op.Alloc failing, Machine m) {
        Op op = save.withTagalloc(failing);
        boolean mayInject = allowsAnyAllocations || op.step(m).result() instanceof Result.Failed;
        return mayInject ? op : save.withTagalloc(Op.Alloc.OK);
    }

    /**
     * Draws which allocation of a save fails, and whether later ones fail too. Most saves make a few allocations for
     * each page.
     */
    static Op.Alloc anyFailure(Bounds bounds, RandomNumbers random) {
        int folioPages = 1 << bounds.order();
        int most = Math.min(Op.Alloc.MAX_NTH, ALLOCATIONS_PER_PAGE * folioPages);
        return new Op.Alloc(random.ofAnyScale(most), random.nextBoolean());
    }

    /** Adapts the injected failures to how strictly the run compares the design with the specification. */
    RandomGoals forComparison(Compare compare) {
        allowsAnyAllocations = compare.refines();
        return this;
    }

    /** Splits a large folio, into single pages or sometimes into smaller folios of order 2 or more. */
    private Goal split(Pfn head, int order) {
        int newOrder = order > 2 && random.nextBoolean() ? 2 + random.nextInt(order - 2) : 0;
        return freeze(head)
                .then(step(new Split(head, /* busy= */ false, newOrder, /* uneven= */ order > 2 && random.oneIn(3))))
                .then(finish());
    }
}
