package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.spec.op.Op.Alloc.OK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.Age;
import dev.pagetwin.spec.op.Batch;
import dev.pagetwin.spec.op.Collapse;
import dev.pagetwin.spec.op.Cow;
import dev.pagetwin.spec.op.Exit;
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.Finishing;
import dev.pagetwin.spec.op.Fork;
import dev.pagetwin.spec.op.ForkCopy;
import dev.pagetwin.spec.op.Large;
import dev.pagetwin.spec.op.LargeSwapIn;
import dev.pagetwin.spec.op.Load;
import dev.pagetwin.spec.op.Migrate;
import dev.pagetwin.spec.op.Mprotect;
import dev.pagetwin.spec.op.Mremap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.op.Pageout;
import dev.pagetwin.spec.op.Pmd;
import dev.pagetwin.spec.op.Ptrace;
import dev.pagetwin.spec.op.Readahead;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.Split;
import dev.pagetwin.spec.op.Stg;
import dev.pagetwin.spec.op.Storage;
import dev.pagetwin.spec.op.Store;
import dev.pagetwin.spec.op.SwapIn;
import dev.pagetwin.spec.op.SwapInFree;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.op.TagHeap;
import dev.pagetwin.spec.op.TagRange;
import dev.pagetwin.spec.op.TaggedAlloc;
import dev.pagetwin.spec.op.Unuse;
import dev.pagetwin.spec.op.Zap;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The goals of one run. Each lists the steps that may help, and the specification's guards say which of them does. So
 * a goal works from any state, at any size, and whatever the design has chosen.
 */
final class Goals {
    private static final int MOST_STRIPES = 16;

    /** Similar pages differ only in so many adjacent granules. */
    private static final int WINDOW = 4;

    private final Preset preset;
    private final Predicate<Op> allowed;
    private final RandomNumbers random;
    private final Placement frames;
    private final Placement slots;
    private final int objectsOfCommonPage;

    /** Goals that take frames and slots from a random point on. */
    Goals(Preset preset, Predicate<Op> allowed, RandomNumbers random) {
        this(
                preset,
                allowed,
                random,
                new Placement(
                        preset.bounds().pages(), random.nextInt(preset.bounds().pages()), random.nextInt(2)),
                new Placement(
                        preset.bounds().slots(), random.nextInt(preset.bounds().slots()), random.nextInt(2)));
    }

    Goals(Preset preset, Predicate<Op> allowed, RandomNumbers random, Placement frames, Placement slots) {
        this.preset = preset;
        this.allowed = allowed;
        this.random = random;
        this.frames = frames;
        this.slots = slots;
        this.objectsOfCommonPage = 1 + random.nextInt(preset.bounds().granules());
    }

    /** A goal for a random address, which suits what is mapped there. */
    Goal any(Machine m) {
        MmId mm = random.pick(m.mms().keys());
        List<Va> mapped = m.mm(mm).vmas().keys();
        if (mapped.isEmpty() || m.mmapLocked(mm)) {
            // Calls on large folios take many steps. Any other call stays open for a race.
            return m.bounds().order() > 0 ? finishCall(mm) : Goal.REACHED;
        }
        Va va = random.pick(mapped);
        Pfn page = m.mm(mm).page(va);
        SlotId slot = slotAt(m, mm, va);
        if (slot != null && random.oneIn(4)) {
            return step(new Swapoff(m.bounds().swapDeviceOf(slot))).then(unuse(mm, va));
        }
        if (m.mm(mm).pmdMapped(va) && m.bounds().mms() > 1 && random.oneIn(4)) {
            return writeAfterChildExits(
                    mm,
                    MmId.of((mm.index() + 1) % m.bounds().mms()),
                    m.mm(mm).pagesAt(va).get(0));
        }
        if (page != null && !m.mm(mm).vmas().at(va).mte() && random.oneIn(3)) {
            List<Va> range = m.mm(mm).pagesAt(va);
            return step(new Mprotect(mm, range.get(0), range.size(), Prot.RW, /* mte= */ true))
                    .then(finish())
                    .then(write(mm, va));
        }
        if (page != null && m.folio(page).large() && preset.isOn("split") && random.oneIn(3)) {
            return split(m.head(page), m.folio(page).order());
        }
        if (page != null && m.bounds().cont() > 1 && random.oneIn(3)) {
            return perhapsClean(
                    mm,
                    Va.of(Math.max(0, va.index() - (page.index() - m.head(page).index()))));
        }
        if (page == null || random.oneIn(3)) {
            return random.oneIn(3) ? access(mm, va, /* write= */ false) : write(mm, va);
        }
        return preset.swapsOut() && (!preset.isOn("migrate") || !random.oneIn(3))
                ? swapOut(page)
                : migrate(m.head(page));
    }

    // ---- what a program does

    /** Takes the page faults that an access needs. */
    Goal access(MmId mm, Va va, boolean write) {
        Op access = write ? new Store(mm, va, 0) : new Load(mm, va);
        return m -> {
            if (!m.alive(mm) || !m.mm(mm).vmas().has(va) || access.guard(m) == null) {
                return null;
            }
            Op own = m.mmapLocked(mm) ? callStep(m, mm) : fault(m, mm, va, write);
            return own == null ? finishingStep(m) : own;
        };
    }

    /** Faults a page in, and stores to it. */
    Goal write(MmId mm, Va va) {
        return access(mm, va, /* write= */ true).then(store(mm, va));
    }

    /** The way to the reuse of a PMD mapping. Single steps nearly always split the mapping on the way. */
    private Goal writeAfterChildExits(MmId mm, MmId child, Va va) {
        return step(new Fork(mm, child))
                .then(finish())
                .then(step(new Exit(child)))
                .then(finish())
                .then(write(mm, va));
    }

    /** Hardware can race only with PTEs that are clean or old, and a fault maps a contpte block dirty and young. */
    Goal perhapsClean(MmId mm, Va va) {
        if (preset.bounds().cont() <= 1 || !preset.isOn("batch") || random.nextBoolean()) {
            return Goal.REACHED;
        }
        Goal clean = step(new Batch.Free(mm, va));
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

    /**
     * Most pages get a heap of any density, and a quarter get the same one, as the pages of one slab cache would. The others
     * get long runs, a single tag, stripes, or tags that differ from other pages' in one small window.
     */
    private Goal storeTags(MmId mm, Va va) {
        int granules = preset.bounds().granules();
        int highestTag = preset.bounds().tags() - 1;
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
        Op preferred = switch (random.nextInt(12)) {
            case 0 -> single;
            case 1 -> new TagRange(mm, va, TagSpan.ALL, tag);
            case 2 -> new TagRange(mm, va, random.pick(List.of(TagSpan.values())), tag);
            case 3 -> new TagHeap(mm, va, granules, tag);
            case 4 -> new TagHeap(mm, va, 1 + random.nextInt(granules), highestTag);
            case 5, 6, 7, 8 -> new TagHeap(mm, va, objectsOfCommonPage, highestTag);
            default -> new TagHeap(mm, va, random.ofAnyScale(granules), tag);
        };
        return preset.enables(Ops.kindOf(preferred)) ? step(preferred, single) : step(single);
    }

    /** Tags one granule in each of some equal parts of a page, as a header in each object would. */
    private Goal stripes(MmId mm, Va va, int tag) {
        int granules = preset.bounds().granules();
        int period = granules / (MOST_STRIPES >> random.nextInt(3));
        Goal stripes = Goal.REACHED;
        for (int granule = edgeOrAny(period); granule < granules; granule += period) {
            stripes = stripes.then(step(new Stg(mm, va, granule, tag)));
        }
        return stripes;
    }

    /** Pages that are nearly equal defeat weak checksums, and comparisons of only a part. */
    private Goal similarPage(MmId mm, Va va, int highestTag) {
        int first = objectsOfCommonPage % (preset.bounds().granules() / WINDOW) * WINDOW;
        Goal page = Goal.REACHED;
        for (int granule = first; granule < first + WINDOW; granule++) {
            int tag = random.pick(List.of(0, Math.min(1, highestTag), highestTag, random.nextInt(highestTag + 1)));
            if (tag != 0) {
                page = page.then(step(new Stg(mm, va, granule, tag)));
            }
        }
        return page;
    }

    private int edgeOrAny(int count) {
        return random.pick(List.of(0, count - 1, random.nextInt(count)));
    }

    private @Nullable Op fault(Machine m, MmId mm, Va va, boolean write) {
        Pte pte = m.mm(mm).ptes().get(va);
        Offset offset = m.mm(mm).vmas().at(va).offset();
        if (pte instanceof Pte.Present entry && entry.waits()) {
            return first(m, new Storage.Map(mm, va), new Storage.Reserve(mm, va));
        }
        if (offset != null) {
            return m.file().entries().has(offset)
                    ? first(m, new Shmem.Fault(mm, va, write), new Shmem.Lookup(mm, va))
                    : withFrames(m, 0, page -> new Shmem.Add(offset, page));
        }
        if (pte == null) {
            return anonymousFault(m, mm, va, write);
        }
        if (pte instanceof Pte.Swap) {
            return first(m, new SwapIn.Lookup(mm, va));
        }
        if (pte instanceof Pte.Zero) {
            return withFrames(m, 0, page -> new ZeroPage.Cow(mm, va, page));
        }
        Op reuse = first(m, new Cow.Reuse(mm, va), new Pmd.Reuse(mm, va));
        return reuse != null ? reuse : withFrames(m, 0, page -> new Cow.Copy(mm, va, page, /* busy= */ false));
    }

    private @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        if (m.managed() && !m.mm(mm).vmas().at(va).mte() && random.nextBoolean()) {
            // Data in tag storage is what makes a later reservation hard.
            Region region = random.pick(m.bounds().regions());
            Op inStorage =
                    first(m, new Fault(mm, va, write, Pfn.of(region.tagStart() + random.nextInt(region.tagPages()))));
            if (inStorage != null) {
                return inStorage;
            }
        }
        int largest = preset.isOn("large") ? m.bounds().order() : 0;
        for (int tried = random.oneIn(3) ? random.nextInt(largest + 1) : largest; tried > 0; tried--) {
            int order = tried;
            Op large =
                    withFrames(m, order, page -> new Large.Fault(mm, Va.of(va.index() >> order << order), order, page));
            if (large instanceof Large.Fault fault) {
                return waitingForStorage(m, fault);
            }
        }
        return withFrames(m, 0, page -> new Fault(mm, va, write, page));
    }

    /** If the frames' tag storage holds data, the allocator may wait for it, or leave that to the first access. */
    private @Nullable Op waitingForStorage(Machine m, Large.Fault fault) {
        Pfn page = fault.page();
        if (page == null || !m.managed() || !preset.isOn("tagged-alloc") || random.nextBoolean()) {
            return fault;
        }
        return first(m, new TaggedAlloc.Large(fault.mm(), fault.va(), fault.order(), page), fault);
    }

    // ---- what the kernel does

    /** Writes a folio to swap, and frees it. */
    Goal swapOut(Pfn page) {
        return m -> m.free(page) ? null : reclaimStep(m, m.head(page));
    }

    private @Nullable Op reclaimStep(Machine m, Pfn head) {
        Folio folio = m.folio(head);
        if (folio.lock() == FolioLock.PAGEOUT) {
            Op unmap = atMapping(m, head, Pageout.Unmap::new);
            return unmap != null ? unmap : withSlots(m, 0, slot -> new Pageout.Writepage(head, slot, OK));
        }
        if (folio.lock() == FolioLock.RECLAIM) {
            Op unmapped = first(
                    m, folio.dirty() ? new Reclaim.Writeback(head, OK) : new Reclaim.Drop(head, /* busy= */ false));
            return unmapped != null ? unmapped : atMapping(m, head, (mm, va) -> new Reclaim.Unmap(mm, va, OK, OK));
        }
        Op isolate = first(m, new Reclaim.EndWriteback(head), new Reclaim.Isolate(head), new Pageout.Isolate(head));
        return isolate != null ? isolate : withSlots(m, folio.order(), slot -> new Reclaim.AddToSwap(head, slot));
    }

    /** Moves a folio to other frames. */
    Goal migrate(Pfn page) {

        Goal copy = m ->
                m.free(page) ? null : withFrames(m, m.folio(page).order(), to -> new Migrate.Copy(m.head(page), to));
        return freeze(page).then(copy.once()).then(finish());
    }

    private Goal split(Pfn head, int order) {
        int into = order > 2 && random.nextBoolean() ? 2 + random.nextInt(order - 2) : 0;
        return freeze(head)
                .then(step(new Split(head, /* busy= */ false, into, /* uneven= */ order > 2 && random.oneIn(3))))
                .then(finish());
    }

    /** Replaces the PTEs of a folio by migration entries. */
    private Goal freeze(Pfn page) {
        return step(new Migrate.Isolate(page)).then(m -> atMapping(m, m.head(page), Migrate.Unmap::new));
    }

    /** Brings a page back during swapoff. */
    Goal unuse(MmId mm, Va va) {
        return m -> {
            if (!m.alive(mm)) {
                return null;
            }
            Offset offset = m.offset(mm, va);
            SlotId slot = slotAt(m, mm, va);
            if (slot == null) {
                return null;
            }
            if (m.cachedAt(slot) == null) {
                return withFrames(m, 0, page -> new Readahead(slot, page));
            }
            return first(m, offset == null ? new Unuse(mm, va) : new Shmem.Unuse(offset));
        };
    }

    /** The slot of the private or shmem page at an address, or null if that is not in swap. */
    static @Nullable SlotId slotAt(Machine m, MmId mm, Va va) {
        if (m.mm(mm).ptes().get(va) instanceof Pte.Swap entry) {
            return entry.slot();
        }
        Offset offset = m.offset(mm, va);
        return offset == null ? null : m.file().swapped(offset);
    }

    /** Ends every call, and all work on folios. A swapoff goes on. */
    Goal finish() {
        return this::finishingStep;
    }

    /** Ends the call of one process. */
    Goal finishCall(MmId mm) {
        return m -> callStep(m, mm);
    }

    private @Nullable Op finishingStep(Machine m) {
        for (MmId mm : m.bounds().mmIds()) {
            Op op = callStep(m, mm);
            if (op != null) {
                return op;
            }
        }
        for (Pfn head : m.folios().keys()) {
            Op op = Finishing.isBusy(m.folio(head)) ? folioStep(m, head) : null;
            if (op != null) {
                return op;
            }
        }
        return null;
    }

    private @Nullable Op callStep(Machine m, MmId mm) {
        if (!m.alive(mm) || m.mm(mm).call() == null) {
            return null;
        }
        Op op = null;
        if (preset.isOn("batch") && !random.oneIn(8)) {
            op = first(m, new Batch.Zap(mm), new Batch.Fork(mm), new Batch.Move(mm), new Batch.Protect(mm));
        }
        if (op == null) {
            op = first(
                    m,
                    new Zap(mm),
                    new SwapIn.Map(mm),
                    new Fork.CopyPte(mm, OK),
                    new Mprotect.ChangePte(mm),
                    new Mprotect.ClearTags(mm),
                    new Mremap.MovePte(mm, OK),
                    new Mremap.Clear(mm),
                    new Cow.Map(mm),
                    new LargeSwapIn.Map(mm),
                    new Shmem.SwapIn(mm),
                    new SwapInFree.SetPte(mm),
                    new Collapse.Copy(mm),
                    new Collapse.Install(mm),
                    new Ptrace.Finish(mm),
                    new Storage.Claim(mm));
        }
        if (op == null && random.oneIn(4)) {
            op = withFrames(m, 0, page -> new SwapIn.Read(mm, page, /* bypass= */ true));
        }
        if (op == null) {
            op = withFrames(m, 0, page -> new SwapIn.Read(mm, page, /* bypass= */ false));
        }
        if (op == null) {
            op = withFrames(m, 0, page -> new ForkCopy(mm, page));
        }
        return op == null ? giveUp(m, mm) : op;
    }

    private @Nullable Op giveUp(Machine m, MmId mm) {
        return first(
                m,
                new SwapIn.Retry(mm),
                new SwapIn.Read(mm, null, /* bypass= */ false),
                new ForkCopy(mm, null),
                new Collapse.Abort(mm),
                new Storage.Fail(mm, Storage.Why.SIGNAL));
    }

    private @Nullable Op folioStep(Machine m, Pfn head) {
        if (m.folio(head).lock() != FolioLock.MIGRATION) {
            return first(m, new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        }
        if (m.folio(head).copyUncommitted()) {
            Op move = new Migrate.Move(head, /* busy= */ false);
            return first(m, move.apply(m).result().equals(Result.OK) ? move : new Migrate.Undo(head));
        }
        Op remap = atMapping(
                m, head, (mm, va) -> m.mm(mm).pmdMapped(va) ? new Pmd.Remap(mm, va) : new Migrate.Remap(mm, va));
        return remap == null ? first(m, new Migrate.Finish(head)) : remap;
    }

    // ---- choosing among steps

    /** One step: the first of these that is possible. */
    private Goal step(Op... choices) {
        Goal goal = m -> first(m, choices);
        return goal.once();
    }

    /** The first of the steps that is enabled and allowed, or null. */
    private @Nullable Op first(Machine m, Op... steps) {
        for (Op op : steps) {
            if (op.guard(m) == null && allowed.test(op)) {
                return op;
            }
        }
        return null;
    }

    /** The step for the first PTE or migration entry of a folio at which it is possible, or null. */
    private @Nullable Op atMapping(Machine m, Pfn head, BiFunction<MmId, Va, Op> step) {
        for (MmId mm : m.mms().keys()) {
            Mm space = m.mm(mm);
            for (int index = 0; index < m.bounds().vas(); index++) {
                Va va = Va.of(index);
                Pfn page = space.page(va);
                Op op = page != null && m.head(page).equals(head) ? first(m, step.apply(mm, va)) : null;
                if (op != null) {
                    return op;
                }
            }
        }
        return null;
    }

    private @Nullable Op withFrames(Machine m, int order, Function<Pfn, Op> step) {
        return frames.choose(m, order, pfn -> m.free(Pfn.of(pfn)), pfn -> step.apply(Pfn.of(pfn)), allowed);
    }

    private @Nullable Op withSlots(Machine m, int order, Function<SlotId, Op> step) {
        return slots.choose(
                m,
                order,
                slot -> m.slot(SlotId.of(slot)).state() == SlotState.FREE,
                slot -> step.apply(SlotId.of(slot)),
                allowed);
    }
}
