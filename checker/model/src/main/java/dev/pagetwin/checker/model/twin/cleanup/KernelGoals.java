package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plays the kernel's part in a run, with a {@link Goal} for each task such as "swap this page out". Most goals take the
 * first possible step that could help, so they work from any state, on a machine of any size.
 */
public class KernelGoals extends StepChooser {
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

    /** The frames of a block that {@link TagStorageReuse} fills with data. */
    protected List<Integer> frameIndexesToFillWithData(int blockPages) {
        return List.of(0);
    }

    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        return withFreeFrames(m, ORDER_0, page -> new Fault(mm, va, write, page));
    }

    // ---- goals

    /** Takes the page faults that an access needs. */
    public Goal access(MmId mm, Va va, boolean write) {
        Op access = write ? new Store(mm, va, /* data= */ 0) : new Load(mm, va);
        return m -> {
            boolean hasVma = m.alive(mm) && m.mm(mm).vmas().has(va);
            boolean needsFault = hasVma && !isAcceptedBySpecification(m, access);
            return needsFault ? stepTowardsAccess(m, mm, va, write) : null;
        };
    }

    private @Nullable Op stepTowardsAccess(Machine m, MmId mm, Va va, boolean write) {
        // If a call holds the mmap lock of the process, continue that call first.
        Op ownStep = m.mmapLocked(mm) ? callStep(m, mm) : faultStep(m, mm, va, write);
        // If the process has to wait, finish the work of others that blocks it.
        return ownStep == null ? FinishingSteps.nextStepOfAnyWork(this, m) : ownStep;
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

    public Goal swapOut(Pfn page) {
        return m -> m.free(page) ? null : SwapSteps.nextStepOfSwapOut(this, m, m.head(page));
    }

    /** Begins a swapoff on the page's device if none is running. Does not end it. */
    public Goal bringBackBySwapoff(MmId mm, Va va) {
        return m -> {
            SlotId slot = m.alive(mm) ? slotAt(m, mm, va) : null;
            if (slot == null) {
                return null;
            }
            return m.swapoffRunning()
                    ? unuse(mm, va).next(m)
                    : firstPossible(m, new Swapoff(m.bounds().swapDeviceOf(slot)));
        };
    }

    /** Brings the page at an address back from swap, as {@code try_to_unuse} does during swapoff. */
    public Goal unuse(MmId mm, Va va) {
        return m -> SwapSteps.nextStepOfUnuse(this, m, mm, va);
    }

    /** No call may be in progress. */
    public Goal finishSwapoff() {
        return m -> SwapSteps.nextStepOfSwapoff(this, m);
    }

    public static @Nullable SlotId slotAt(Machine m, MmId mm, Va va) {
        if (m.mm(mm).ptes().get(va) instanceof Pte.Swap entry) {
            return entry.slot();
        }
        Offset offset = m.offset(mm, va);
        return offset == null ? null : m.file().swapped(offset);
    }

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

    /** Finishes every call and unlocks every folio, but leaves a swapoff running. */
    public Goal finishAllWork() {
        return m -> FinishingSteps.nextStepOfAnyWork(this, m);
    }

    public Goal finishCall(MmId mm) {
        return m -> callStep(m, mm);
    }

    protected final @Nullable Op callStep(Machine m, MmId mm) {
        return FinishingSteps.nextStepOfCall(this, m, mm);
    }

    protected final @Nullable Op stepTowardsUnlocking(Machine m, Pfn head) {
        return FinishingSteps.nextStepOfFolio(this, m, head);
    }
}
