package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.spec.op.Op.Alloc.OK;
import static dev.pagetwin.spec.op.swap.Willneed.slotAt;

import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plays the kernel's part in a run, with a {@link Goal} for each task such as "swap this page out". Most goals take the
 * first possible step that could help, so they work from any state, on a machine of any size.
 */
public class KernelGoals extends StepChooser {
    private static final Map<MmId, Op[]> SIMPLE_CALL_STEPS = new ConcurrentHashMap<>();

    /** Goals that always take the lowest free frame and swap slot. */
    public KernelGoals(Bounds bounds, Predicate<Op> allowed) {
        this(allowed, lowestFreeOf(bounds.pages()), lowestFreeOf(bounds.slots()));
    }

    private static Placement lowestFreeOf(int count) {
        return new Placement(count, /* first= */ 0, /* stride= */ 0);
    }

    protected KernelGoals(Predicate<Op> allowed, Placement frames, Placement slots) {
        super(allowed, frames, slots);
    }

    // ---- choices that random tests override

    /** The frames of a block that the {@link Cleanup} fills with data. */
    protected List<Integer> frameIndexesToFillWithData(int blockPages) {
        return List.of(0);
    }

    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        return withFreeFrames(m, ORDER_0, page -> new Fault(mm, va, write, page));
    }

    // ---- page faults

    /** Takes the page faults that an access needs. */
    public Goal access(MmId mm, Va va, boolean write) {
        return m -> needsFault(m, mm, va, write) ? stepTowardsAccess(m, mm, va, write) : null;
    }

    protected static boolean needsFault(Machine m, MmId mm, Va va, boolean write) {
        Op access = write ? new Store(mm, va, /* data= */ 0) : new Load(mm, va);
        boolean hasVma = m.alive(mm) && m.mm(mm).vmas().has(va);
        return hasVma && !isAcceptedBySpecification(m, access);
    }

    private @Nullable Op stepTowardsAccess(Machine m, MmId mm, Va va, boolean write) {
        // If a call holds the mmap lock of the process, continue that call first.
        Op ownStep = m.mmapLocked(mm) ? nextStepOfCall(m, mm) : faultStep(m, mm, va, write);
        // If the process has to wait, finish the work of others that blocks it.
        return ownStep == null ? nextStepOfAnyWork(m) : ownStep;
    }

    /** The step that begins the page fault of an access, or null if it has to wait. */
    protected final @Nullable Op faultStep(Machine m, MmId mm, Va va, boolean write) {
        Pte pte = m.mm(mm).ptes().get(va);
        Offset shmemOffset = m.mm(mm).vmas().at(va).offset();
        if (waitsForTagStorage(pte)) {
            // Make the PTE accessible if the storage is there by now, and otherwise begin to reserve the storage.
            return firstPossible(m, new Storage.Map(mm, va), new Storage.Reserve(mm, va));
        }
        if (shmemOffset != null) {
            return shmemFault(m, mm, va, write, shmemOffset);
        }
        if (pte == null) {
            return anonymousFault(m, mm, va, write);
        }
        if (pte instanceof Pte.Swap) {
            return firstPossible(m, new SwapIn.Lookup(mm, va));
        }
        if (pte instanceof Pte.Zero) {
            return withFreeFrames(m, ORDER_0, page -> new ZeroPage.Cow(mm, va, page));
        }
        return writeProtectionFault(m, mm, va);
    }

    static boolean waitsForTagStorage(@Nullable Pte pte) {
        return pte instanceof Pte.Present entry && entry.waits();
    }

    private @Nullable Op shmemFault(Machine m, MmId mm, Va va, boolean write, Offset offset) {
        return m.file().entries().has(offset)
                ? firstPossible(m, new Shmem.Fault(mm, va, write), new Shmem.Lookup(mm, va))
                : withFreeFrames(m, ORDER_0, page -> new Shmem.Add(offset, page));
    }

    private @Nullable Op writeProtectionFault(Machine m, MmId mm, Va va) {
        Op reuse = firstPossible(m, new Cow.Reuse(mm, va), new Pmd.Reuse(mm, va));
        return reuse != null
                ? reuse
                : withFreeFrames(m, ORDER_0, page -> new Cow.Copy(mm, va, page, /* busy= */ false));
    }

    /** The fault that maps the aligned folio around an address. */
    protected final @Nullable Op largeFault(Machine m, MmId mm, Va va, int order) {
        Va folioStart = Va.of(va.index() - va.index() % (1 << order));
        return withFreeFrames(m, order, page -> new Large.Fault(mm, folioStart, order, page));
    }

    protected final @Nullable Op readForSwapFault(Machine m, MmId mm, boolean bypass) {
        return withFreeFrames(m, ORDER_0, page -> new SwapIn.Read(mm, page, bypass));
    }

    // ---- swap-out and swapoff

    public Goal swapOut(Pfn page) {
        return m -> m.free(page) ? null : nextStepOfSwapOut(m, m.head(page));
    }

    /** Begins a swapoff on the page's device if none is running. Does not end it. */
    public Goal bringBackBySwapoff(MmId mm, Va va) {
        return m -> {
            SlotId slot = m.alive(mm) ? slotAt(m, mm, va) : null;
            if (slot == null) {
                return null;
            }
            return m.swapoffRunning()
                    ? nextStepOfUnuse(m, mm, va)
                    : firstPossible(m, new Swapoff(m.bounds().swapDeviceOf(slot)));
        };
    }

    /** Brings the page at an address back from swap, as {@code try_to_unuse} does during swapoff. */
    public Goal unuse(MmId mm, Va va) {
        return m -> nextStepOfUnuse(m, mm, va);
    }

    /** No call may be in progress. */
    public Goal finishSwapoff() {
        return this::nextStepOfSwapoff;
    }

    /**
     * A shmem folio is locked as {@code PAGEOUT} until it has moved to the swap cache, and then as {@code RECLAIM}. An
     * anonymous folio is {@code RECLAIM} from the start.
     */
    private @Nullable Op nextStepOfSwapOut(Machine m, Pfn head) {
        Folio folio = m.folio(head);
        if (folio.lock() == FolioLock.PAGEOUT) {
            Op unmap = firstPossibleAtMappings(m, head, Pageout.Unmap::new);
            if (unmap != null) {
                return unmap;
            }
            return withFreeSlots(m, ORDER_0, slot -> new Pageout.Writepage(head, slot, /* tagalloc= */ OK));
        }
        if (folio.lock() == FolioLock.RECLAIM) {
            // The folio can be written or dropped only after its last PTE is unmapped. Until then, unmap a PTE.
            Op writeOrDrop = folio.dirty()
                    ? new Reclaim.Writeback(head, /* tagalloc= */ OK)
                    : new Reclaim.Drop(head, /* busy= */ false);
            if (firstPossible(m, writeOrDrop) != null) {
                return writeOrDrop;
            }
            // Both swap_duplicate() and the allocation for the saved tags are to succeed.
            return firstPossibleAtMappings(
                    m, head, (mm, va) -> new Reclaim.Unmap(mm, va, /* dup= */ OK, /* tagalloc= */ OK));
        }
        // The folio is not isolated yet. Isolate it, but first end a write to swap that is in progress.
        Op endWriteOrIsolate =
                firstPossible(m, new Reclaim.EndWriteback(head), new Reclaim.Isolate(head), new Pageout.Isolate(head));
        if (endWriteOrIsolate != null) {
            return endWriteOrIsolate;
        }
        // An anonymous folio that is not in the swap cache begins by getting swap slots.
        return withFreeSlots(m, folio.order(), slot -> new Reclaim.AddToSwap(head, slot));
    }

    private @Nullable Op nextStepOfUnuse(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return null;
        }
        // Null if the address does not map the shmem file.
        Offset shmemOffset = m.offset(mm, va);
        SlotId slot = slotAt(m, mm, va);
        if (slot == null) {
            return null;
        }
        boolean isInSwapCache = m.cachedAt(slot) != null;
        if (!isInSwapCache) {
            return readIntoSwapCache(m, slot);
        }
        return firstPossible(m, shmemOffset == null ? new Unuse(mm, va) : new Shmem.Unuse(shmemOffset));
    }

    private @Nullable Op nextStepOfSwapoff(Machine m) {
        for (SlotId slot : m.bounds().slotIds()) {
            boolean needsEmptying = m.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF
                    && m.slot(slot).state() != SlotState.FREE;
            Op op = needsEmptying ? nextStepOfEmptyingSlot(m, slot) : null;
            if (op != null) {
                return op;
            }
        }
        Op[] finishSteps =
                m.bounds().deviceIds().stream().map(Swapoff.Finish::new).toArray(Op[]::new);
        return firstPossible(m, finishSteps);
    }

    /** The next step of {@code try_to_unuse} for a slot in use, or null. */
    private @Nullable Op nextStepOfEmptyingSlot(Machine m, SlotId slot) {
        Pfn cached = m.cachedAt(slot);
        if (cached == null) {
            return readIntoSwapCache(m, slot);
        }
        List<Op> steps = new ArrayList<>();
        for (Offset offset : m.file().entries().keys()) {
            if (slot.equals(m.file().swapped(offset))) {
                steps.add(new Shmem.Unuse(offset));
            }
        }
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                if (slot.equals(slotAt(m, mm, va))) {
                    steps.add(new Unuse(mm, va));
                }
            }
        }
        steps.add(new FreeSwap(m.head(cached)));
        return firstPossible(m, steps.toArray(Op[]::new));
    }

    protected final @Nullable Op readIntoSwapCache(Machine m, SlotId slot) {
        return withFreeFrames(m, ORDER_0, page -> new Readahead(slot, page));
    }

    // ---- migration

    public Goal migrate(Pfn page) {
        Goal copy = m -> copyStep(m, page);
        Goal copyAtMostOnce = copy.once();
        return unmapForMigration(page).then(copyAtMostOnce).then(finishAllWork());
    }

    private @Nullable Op copyStep(Machine m, Pfn page) {
        if (m.free(page)) {
            return null;
        }
        return withFreeFrames(m, m.folio(page).order(), to -> new Migrate.Copy(m.head(page), to));
    }

    public Goal unmapForMigration(Pfn page) {
        Goal isolate = goalOfOneStep(new Migrate.Isolate(page));
        Goal unmapEachPte = m -> firstPossibleAtMappings(m, m.head(page), Migrate.Unmap::new);
        return isolate.then(unmapEachPte);
    }

    // ---- work in progress: a call, or the reclaim or migration of a locked folio

    /** Finishes every call and unlocks every folio, but leaves a swapoff running. */
    public Goal finishAllWork() {
        return this::nextStepOfAnyWork;
    }

    public Goal finishCall(MmId mm) {
        return m -> nextStepOfCall(m, mm);
    }

    private @Nullable Op nextStepOfAnyWork(Machine m) {
        for (MmId mm : m.bounds().mmIds()) {
            Op op = nextStepOfCall(m, mm);
            if (op != null) {
                return op;
            }
        }
        for (Pfn head : m.folios().keys()) {
            boolean isLockedOrUnderWriteback = Finishing.isBusy(m.folio(head));
            Op op = isLockedOrUnderWriteback ? nextStepOfFolio(m, head) : null;
            if (op != null) {
                return op;
            }
        }
        return null;
    }

    /** The call is given up only if nothing else is possible. */
    protected final @Nullable Op nextStepOfCall(Machine m, MmId mm) {
        if (!m.alive(mm) || m.mm(mm).call() == null) {
            return null;
        }
        Op batchStep = batchesPtes() ? findBatchStep(m, mm) : null;
        if (batchStep != null) {
            return batchStep;
        }
        Op simpleStep = firstPossible(m, SIMPLE_CALL_STEPS.computeIfAbsent(mm, KernelGoals::listSimpleCallSteps));
        if (simpleStep != null) {
            return simpleStep;
        }
        Op allocatingStep = findStepWithNewPage(m, mm);
        return allocatingStep != null ? allocatingStep : firstPossible(m, waysToGiveUp(mm));
    }

    private @Nullable Op findBatchStep(Machine m, MmId mm) {
        return firstPossible(m, new Batch.Zap(mm), new Batch.Fork(mm), new Batch.Move(mm), new Batch.Protect(mm));
    }

    private @Nullable Op findStepWithNewPage(Machine m, MmId mm) {
        if (bypassesSwapCache()) {
            Op bypassingRead = readForSwapFault(m, mm, /* bypass= */ true);
            if (bypassingRead != null) {
                return bypassingRead;
            }
        }
        Op cachedRead = readForSwapFault(m, mm, /* bypass= */ false);
        if (cachedRead != null) {
            return cachedRead;
        }
        // Fork must copy a pinned page, instead of sharing it.
        return withFreeFrames(m, ORDER_0, page -> new ForkCopy(mm, page));
    }

    /** Derived from the list of all operations, so that a new operation needs no entry here. */
    private static Op[] listSimpleCallSteps(MmId mm) {
        List<Op> givingUp = List.of(waysToGiveUp(mm));
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (continuesCall(kind) && takesOnlyProcessAndAllocations(kind)) {
                Op step = buildWithSuccessfulAllocations(kind, mm);
                if (!givingUp.contains(step)) {
                    steps.add(step);
                }
            }
        }
        return steps.toArray(Op[]::new);
    }

    private static boolean continuesCall(OpKind kind) {
        boolean canCompleteWork = kind.ends() != Ends.NOTHING;
        return canCompleteWork && requiresRunningCall(kind);
    }

    private static boolean requiresRunningCall(OpKind kind) {
        return kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

    private static boolean takesOnlyProcessAndAllocations(OpKind kind) {
        return kind.args().stream().allMatch(arg -> arg.type() == MmId.class || arg.type() == Op.Alloc.class);
    }

    private static Op buildWithSuccessfulAllocations(OpKind kind, MmId mm) {
        List<Object> arguments = new ArrayList<>();
        for (OpKind.Arg arg : kind.args()) {
            boolean isProcess = arg.type() == MmId.class;
            arguments.add(isProcess ? mm : OK);
        }
        return kind.make(arguments);
    }

    /** The steps that end a call without success: by a retry, a failed allocation or a signal. */
    private static Op[] waysToGiveUp(MmId mm) {
        // A null page means that no page could be allocated.
        return new Op[] {
            new SwapIn.Retry(mm),
            new SwapIn.Read(mm, /* page= */ null, /* bypass= */ false),
            new ForkCopy(mm, /* page= */ null),
            new Collapse.Abort(mm),
            new Storage.Fail(mm, Storage.Why.SIGNAL)
        };
    }

    protected final @Nullable Op nextStepOfFolio(Machine m, Pfn head) {
        if (m.folio(head).lock() != FolioLock.MIGRATION) {
            // End the writeback, or undo the isolation by reclaim. Other locks end with their migration or collapse.
            return firstPossible(
                    m, new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        }
        if (m.folio(head).copyUncommitted()) {
            // The destination has not replaced the folio yet. Replace it, or else undo the migration.
            Op replace = new Migrate.Move(head, /* busy= */ false);
            boolean wouldSucceed = replace.apply(m).result().equals(Result.OK); // apply() does not change m
            return firstPossible(m, wouldSucceed ? replace : new Migrate.Undo(head));
        }
        // Turn each migration entry back into a PTE, and then unlock.
        Op remap = firstPossibleAtMappings(
                m, head, (mm, va) -> m.mm(mm).pmdMapped(va) ? new Pmd.Remap(mm, va) : new Migrate.Remap(mm, va));
        return remap == null ? firstPossible(m, new Migrate.Finish(head)) : remap;
    }
}
