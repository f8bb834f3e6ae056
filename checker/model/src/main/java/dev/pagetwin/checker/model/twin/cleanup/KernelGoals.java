package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.spec.op.Op.Alloc.OK;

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
import dev.pagetwin.spec.state.Mm;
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
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plays the kernel's part in a run: finds the steps that carry out a task such as "swap this page out" or "finish all
 * calls". The {@link Cleanup} and the random tests use it.
 *
 * <p>The model splits a <i>call</i> (a system call or a page fault) into several atomic <i>steps</i>, each an
 * {@link Op}. The <i>design</i> is the scheme for managing memory tags that is under test.
 *
 * <p>Each task is a {@link Goal}, a function from the current state to the next step, or to null once it is done. A
 * goal does not follow a fixed script. It lists the steps that could help, and takes the first one that is
 * <em>enabled</em>, which means that the specification's guard accepts it in this state. So a goal works from any
 * state, on a machine of any size, and whatever the design has chosen before.
 *
 * <p>Where the kernel has a choice, this class always chooses the same way. Random tests override the protected methods
 * to vary the choices.
 *
 * <p>To read the code:
 *
 * <ul>
 *   <li>{@code m} is the specification's state, {@code mm} a process, and {@code va} a virtual page.
 *   <li>{@code new SwapIn.Lookup(mm, va)} and its like only describe a step. They run nothing.
 *   <li>A step's arguments also decide its outcome: {@code OK} lets an allocation within the step succeed, and
 *       {@code busy = false} means that no other task holds a transient reference to the page.
 *   <li>{@link #first} returns the first of some steps that is enabled, or null. {@link #withFrames} finds free frames
 *       for a step.
 * </ul>
 */
public class KernelGoals {
    /** Caches {@link #choicelessCallSteps} for each process. */
    private static final Map<MmId, Op[]> CHOICELESS_CALL_STEPS = new ConcurrentHashMap<>();

    /** The order of a single page. */
    private static final int ORDER_0 = 0;

    /** Accepts the <em>allowed</em> operations. The user can restrict a test to some kinds of operation. */
    private final Predicate<Op> allowed;

    /** Chooses a free page frame whenever a step needs one. */
    private final Placement frames;

    /** Chooses a free swap slot whenever a step needs one. */
    private final Placement slots;

    /** Goals that take the lowest free frame and slot. */
    public KernelGoals(Bounds bounds, Predicate<Op> allowed) {
        this(
                allowed,
                // With a stride of 0, every search for a free frame or slot starts again at "first".
                new Placement(bounds.pages(), /* first= */ 0, /* stride= */ 0),
                new Placement(bounds.slots(), /* first= */ 0, /* stride= */ 0));
    }

    protected KernelGoals(Predicate<Op> allowed, Placement frames, Placement slots) {
        this.allowed = allowed;
        this.frames = frames;
        this.slots = slots;
    }

    // ---- the kernel's choices

    /** Whether the next step of a call handles the PTEs of a large folio together. */
    protected boolean batchesPtes() {
        return true;
    }

    /** Whether the next swap-in bypasses the swap cache, if it can. */
    protected boolean bypassesSwapCache() {
        return false;
    }

    /** The index of the process with which a reverse map walk begins. */
    protected int firstMappingProcess(int processes) {
        return 0;
    }

    /**
     * Where the memory for tags is shared with data (<em>dynamic tag storage</em>), the cleanup stores data in each
     * block of that memory, to test that the design gives the block back. Returns the frames to use, as indices into
     * the block.
     */
    protected List<Integer> framesForData(int blockPages) {
        return List.of(0);
    }

    /** The step that populates an anonymous address, or null if no frame is free. */
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        return withFrames(m, ORDER_0, page -> new Fault(mm, va, write, page));
    }

    // ---- goals

    /** Takes the page faults that an access needs. */
    public Goal access(MmId mm, Va va, boolean write) {
        Op access = write ? new Store(mm, va, /* data= */ 0) : new Load(mm, va);
        return m -> {
            boolean hasVma = m.alive(mm) && m.mm(mm).vmas().has(va);
            // Without a VMA no fault can help, and once the access is enabled no fault is needed.
            if (!hasVma || isEnabled(m, access)) {
                return null;
            }
            // If a call holds the mmap lock of the process, continue that call first.
            Op ownStep = m.mmapLocked(mm) ? callStep(m, mm) : fault(m, mm, va, write);
            // If the process has to wait, finish the work of others that blocks it.
            return ownStep == null ? finishingStep(m) : ownStep;
        };
    }

    /** The step that begins the page fault of an access, or null if it has to wait. */
    protected final @Nullable Op fault(Machine m, MmId mm, Va va, boolean write) {
        Pte pte = m.mm(mm).ptes().get(va);
        Offset offset = m.mm(mm).vmas().at(va).offset();
        if (pte instanceof Pte.Present entry && entry.waits()) {
            // The PTE is inaccessible until the page has storage for its tags. Make it accessible if the storage is
            // there by now, and otherwise begin to reserve the storage.
            return first(m, new Storage.Map(mm, va), new Storage.Reserve(mm, va));
        }
        if (offset != null) {
            // The VMA maps the shmem file. If the file has a page at this offset, map the page, or look it up in swap.
            // If the file has a hole there, add a new page.
            return m.file().entries().has(offset)
                    ? first(m, new Shmem.Fault(mm, va, write), new Shmem.Lookup(mm, va))
                    : withFrames(m, ORDER_0, page -> new Shmem.Add(offset, page));
        }
        if (pte == null) {
            return anonymousFault(m, mm, va, write);
        }
        if (pte instanceof Pte.Swap) {
            return first(m, new SwapIn.Lookup(mm, va));
        }
        if (pte instanceof Pte.Zero) {
            return withFrames(m, ORDER_0, page -> new ZeroPage.Cow(mm, va, page));
        }
        // The page is present, so this is a write to a read-only PTE: reuse the page, whether a PTE or a PMD maps it,
        // or else copy it.
        Op reuse = first(m, new Cow.Reuse(mm, va), new Pmd.Reuse(mm, va));
        return reuse != null ? reuse : withFrames(m, ORDER_0, page -> new Cow.Copy(mm, va, page, /* busy= */ false));
    }

    /** Writes a folio to swap, and frees it. */
    public Goal swapOut(Pfn page) {
        return m -> m.free(page) ? null : reclaimStep(m, m.head(page));
    }

    /**
     * The next step of swapping a folio out, or null. The folio's lock shows how far the swap-out has got. An unlocked
     * folio must first be isolated. After that, a shmem folio has the lock {@code PAGEOUT}, and an anonymous folio has
     * the lock {@code RECLAIM}.
     */
    private @Nullable Op reclaimStep(Machine m, Pfn head) {
        Folio folio = m.folio(head);
        if (folio.lock() == FolioLock.PAGEOUT) {
            Op unmap = atMapping(m, head, Pageout.Unmap::new);
            return unmap != null ? unmap : withSlots(m, ORDER_0, slot -> new Pageout.Writepage(head, slot, OK));
        }
        if (folio.lock() == FolioLock.RECLAIM) {
            // Both steps are enabled only once the last PTE is unmapped.
            Op writeOrDrop =
                    folio.dirty() ? new Reclaim.Writeback(head, OK) : new Reclaim.Drop(head, /* busy= */ false);
            Op afterUnmap = first(m, writeOrDrop);
            return afterUnmap != null ? afterUnmap : atMapping(m, head, (mm, va) -> new Reclaim.Unmap(mm, va, OK, OK));
        }
        // The folio is not isolated yet. A write to swap that is in progress must end first. If no step applies, the
        // folio is anonymous and not in the swap cache, and needs swap slots.
        Op isolate = first(m, new Reclaim.EndWriteback(head), new Reclaim.Isolate(head), new Pageout.Isolate(head));
        return isolate != null ? isolate : withSlots(m, folio.order(), slot -> new Reclaim.AddToSwap(head, slot));
    }

    /**
     * Brings the swapped-out page at an address back by a swapoff. Begins a swapoff of its device unless a swapoff is
     * running. Does not end the swapoff.
     */
    public Goal swapoff(MmId mm, Va va) {
        return m -> {
            SlotId slot = m.alive(mm) ? slotAt(m, mm, va) : null;
            if (slot == null) {
                return null;
            }
            return m.swapoffRunning()
                    ? unuse(mm, va).next(m)
                    : first(m, new Swapoff(m.bounds().swapDeviceOf(slot)));
        };
    }

    /** Brings the page at an address back from swap, as {@code try_to_unuse} does during swapoff. */
    public Goal unuse(MmId mm, Va va) {
        return m -> {
            if (!m.alive(mm)) {
                return null;
            }
            Offset offset = m.offset(mm, va);
            SlotId slot = slotAt(m, mm, va);
            if (slot == null) {
                return null;
            }
            boolean isInSwapCache = m.cachedAt(slot) != null;
            if (!isInSwapCache) {
                return withFrames(m, ORDER_0, page -> new Readahead(slot, page));
            }
            // Only a shmem page has a file offset.
            return first(m, offset == null ? new Unuse(mm, va) : new Shmem.Unuse(offset));
        };
    }

    /** Brings back all pages of the device that is in swapoff, and ends the swapoff. No call may be in progress. */
    public Goal finishSwapoff() {
        return m -> {
            for (SlotId slot : m.bounds().slotIds()) {
                boolean needsEmptying = m.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF
                        && m.slot(slot).state() != SlotState.FREE;
                Op op = needsEmptying ? emptyingStep(m, slot) : null;
                if (op != null) {
                    return op;
                }
            }
            // No slot has a step left, so end the swapoff of whichever device is in it.
            Op[] finishSteps =
                    m.bounds().deviceIds().stream().map(Swapoff.Finish::new).toArray(Op[]::new);
            return first(m, finishSteps);
        };
    }

    /**
     * The next step of {@code try_to_unuse} for a slot in use, or null. It reads the slot into the swap cache, gives
     * the page to each shmem offset and PTE that refers to the slot, and then frees the slot.
     */
    private @Nullable Op emptyingStep(Machine m, SlotId slot) {
        Pfn cached = m.cachedAt(slot);
        if (cached == null) {
            return withFrames(m, ORDER_0, page -> new Readahead(slot, page));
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
        return first(m, steps.toArray(Op[]::new));
    }

    /** The slot of the private or shmem page at an address, or null if that is not in swap. */
    public static @Nullable SlotId slotAt(Machine m, MmId mm, Va va) {
        if (m.mm(mm).ptes().get(va) instanceof Pte.Swap entry) {
            return entry.slot();
        }
        Offset offset = m.offset(mm, va);
        return offset == null ? null : m.file().swapped(offset);
    }

    /** Moves a folio to other frames. */
    public Goal migrate(Pfn page) {
        // The step that copies the folio into free frames of the same order.
        Goal copy = m ->
                m.free(page) ? null : withFrames(m, m.folio(page).order(), to -> new Migrate.Copy(m.head(page), to));
        // Unmap the folio, take the copy step a single time, and then finish the migration.
        return freeze(page).then(copy.once()).then(finish());
    }

    /** Replaces the PTEs of a folio by migration entries. */
    public Goal freeze(Pfn page) {
        // Isolate the folio, and then unmap one PTE after the other.
        return step(new Migrate.Isolate(page)).then(m -> atMapping(m, m.head(page), Migrate.Unmap::new));
    }

    /** Finishes every call, and unlocks every folio. A running swapoff is left running. */
    public Goal finish() {
        return this::finishingStep;
    }

    /** Ends the call of one process. */
    public Goal finishCall(MmId mm) {
        return m -> callStep(m, mm);
    }

    /** The next step of any call, or else of any locked folio; null if there is none. */
    private @Nullable Op finishingStep(Machine m) {
        for (MmId mm : m.bounds().mmIds()) {
            Op op = callStep(m, mm);
            if (op != null) {
                return op;
            }
        }
        for (Pfn head : m.folios().keys()) {
            boolean isLockedOrUnderWriteback = Finishing.isBusy(m.folio(head));
            Op op = isLockedOrUnderWriteback ? folioStep(m, head) : null;
            if (op != null) {
                return op;
            }
        }
        return null;
    }

    /**
     * The next step of a process's call, or null. Tries in turn: a step for a batch of PTEs, a step that needs no
     * choice of a frame or slot, a step that needs a new page, and at last a step that gives the call up.
     */
    protected final @Nullable Op callStep(Machine m, MmId mm) {
        if (!m.alive(mm) || m.mm(mm).call() == null) {
            return null;
        }
        Op op = null;
        if (batchesPtes()) {
            op = first(m, new Batch.Zap(mm), new Batch.Fork(mm), new Batch.Move(mm), new Batch.Protect(mm));
        }
        if (op == null) {
            op = first(m, CHOICELESS_CALL_STEPS.computeIfAbsent(mm, KernelGoals::choicelessCallSteps));
        }
        if (op == null && bypassesSwapCache()) {
            op = withFrames(m, ORDER_0, page -> new SwapIn.Read(mm, page, /* bypass= */ true));
        }
        if (op == null) {
            op = withFrames(m, ORDER_0, page -> new SwapIn.Read(mm, page, /* bypass= */ false));
        }
        if (op == null) {
            // Fork must copy a pinned page, instead of sharing it.
            op = withFrames(m, ORDER_0, page -> new ForkCopy(mm, page));
        }
        return op == null ? first(m, waysToGiveUp(mm)) : op;
    }

    /**
     * The steps that continue a call of the process, and need no choice of a frame or slot. They are derived from the
     * list of all operations, so that a new operation needs no entry here.
     */
    private static Op[] choicelessCallSteps(MmId mm) {
        List<Op> givingUp = List.of(waysToGiveUp(mm));
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (continuesCall(kind) && needsNoChoice(kind)) {
                // Each argument is either the process, or the outcome of an allocation.
                List<Object> arguments = kind.args().stream()
                        .<Object>map(arg -> arg.type() == MmId.class ? mm : OK)
                        .toList();
                Op step = kind.make(arguments);
                if (!givingUp.contains(step)) {
                    steps.add(step);
                }
            }
        }
        return steps.toArray(Op[]::new);
    }

    /**
     * Whether an operation is a later step of a call, and not its first step. Each kind of operation declares two
     * things that show this: it can be rejected because no call is running, and it can bring work in progress to an
     * end.
     */
    private static boolean continuesCall(OpKind kind) {
        return kind.ends() != Ends.NOTHING && kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

    /** Whether an operation takes no arguments but a process and the outcomes of its allocations. */
    private static boolean needsNoChoice(OpKind kind) {
        return kind.args().stream().allMatch(arg -> arg.type() == MmId.class || arg.type() == Op.Alloc.class);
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

    /** The next step towards unlocking a folio, or null. */
    protected final @Nullable Op folioStep(Machine m, Pfn head) {
        if (m.folio(head).lock() != FolioLock.MIGRATION) {
            return first(m, new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        }
        if (m.folio(head).copyUncommitted()) {
            // A destination exists, but has not replaced the folio yet. Commit the migration if that would succeed, and
            // else undo it. apply() only computes the outcome, and does not change m.
            Op move = new Migrate.Move(head, /* busy= */ false);
            boolean canMove = move.apply(m).result().equals(Result.OK);
            return first(m, canMove ? move : new Migrate.Undo(head));
        }
        // Turn each migration entry back into a PTE, and then unlock.
        Op remap = atMapping(
                m, head, (mm, va) -> m.mm(mm).pmdMapped(va) ? new Pmd.Remap(mm, va) : new Migrate.Remap(mm, va));
        return remap == null ? first(m, new Migrate.Finish(head)) : remap;
    }

    // ---- choosing among steps

    /** Whether the specification accepts the step. Its guard returns the reason for a rejection, or null. */
    private static boolean isEnabled(Machine m, Op op) {
        return op.guard(m) == null;
    }

    /** The first of the steps that is enabled and allowed, or null. */
    protected final @Nullable Op first(Machine m, Op... steps) {
        for (Op op : steps) {
            if (isEnabled(m, op) && allowed.test(op)) {
                return op;
            }
        }
        return null;
    }

    /** A goal of a single step: the first of the choices that is enabled and allowed. */
    protected final Goal step(Op... choices) {
        Goal goal = m -> first(m, choices);
        return goal.once();
    }

    /**
     * Walks the PTEs and migration entries of a folio, as a reverse map walk does, and builds a step for each. Returns
     * the first of these steps that is enabled and allowed, or null.
     */
    protected final @Nullable Op atMapping(Machine m, Pfn head, BiFunction<MmId, Va, Op> step) {
        List<MmId> mms = m.mms().keys();
        int firstMm = firstMappingProcess(mms.size());
        for (int turn = 0; turn < mms.size(); turn++) {
            MmId mm = mms.get((firstMm + turn) % mms.size());
            Mm space = m.mm(mm);
            for (int index = 0; index < m.bounds().vas(); index++) {
                Va va = Va.of(index);
                Pfn page = space.page(va);
                boolean refersToFolio = page != null && m.head(page).equals(head);
                Op op = refersToFolio ? first(m, step.apply(mm, va)) : null;
                if (op != null) {
                    return op;
                }
            }
        }
        return null;
    }

    /** Builds a step with 2^order free frames. Returns null if no frames make it enabled and allowed. */
    protected final @Nullable Op withFrames(Machine m, int order, Function<Pfn, Op> step) {
        // The placement works with frame numbers. The lambdas say whether a frame is free, and build the step for it.
        return frames.choose(m, order, pfn -> m.free(Pfn.of(pfn)), pfn -> step.apply(Pfn.of(pfn)), allowed);
    }

    /** Builds a step with 2^order free swap slots. Returns null if no slots make it enabled and allowed. */
    private @Nullable Op withSlots(Machine m, int order, Function<SlotId, Op> step) {
        return slots.choose(
                m,
                order,
                slot -> m.slot(SlotId.of(slot)).state() == SlotState.FREE,
                slot -> step.apply(SlotId.of(slot)),
                allowed);
    }
}
