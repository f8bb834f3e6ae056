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
 * Plays the kernel's part in a run: finds the steps that carry out a task such as "swap this page out" or "finish all
 * calls". The {@link Cleanup} and the random tests use it.
 *
 * <p>Each task is a {@link Goal}, a function from the specification's state {@code m} to the next step, or to null once
 * it is done or stuck. Most goals follow no fixed script. They list the steps that could help, and take the first that
 * is possible in {@code m}. So they work from any state, on a machine of any size.
 *
 * <p>An expression such as {@code new SwapIn.Lookup(mm, va)} only describes a step, and runs nothing. The inherited
 * {@code firstPossible} picks among such steps, and {@code withFreeFrames} finds free frames for a step. Both return
 * null if the specification or the user rules out every step. A <em>call</em> is a system call or page fault, and may
 * take several steps.
 */
public class KernelGoals extends StepChooser {
    /**
     * Goals that always take the lowest free frame and swap slot.
     *
     * @param allowed accepts the operations that the user has not forbidden
     */
    public KernelGoals(Bounds bounds, Predicate<Op> allowed) {
        this(allowed, lowestFreeOf(bounds.pages()), lowestFreeOf(bounds.slots()));
    }

    /** A placement that begins every search for a free frame or slot at number 0. */
    private static Placement lowestFreeOf(int count) {
        return new Placement(count, /* first= */ 0, /* stride= */ 0);
    }

    protected KernelGoals(Predicate<Op> allowed, Placement frames, Placement slots) {
        super(allowed, frames, slots);
    }

    // ---- choices that random tests override

    /**
     * Which frames of a block of tag storage (RAM that holds either tags or data) {@link TagStorageReuse} fills with
     * data. The default, index 0, is only the block's first frame.
     */
    protected List<Integer> frameIndexesToFillWithData(int blockPages) {
        return List.of(0);
    }

    /** The step that populates an anonymous address, or null if that is not possible, as when no frame is free. */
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

    /** Whether a PTE is kept inaccessible until its page has storage for its tags. */
    static boolean waitsForTagStorage(@Nullable Pte pte) {
        return pte instanceof Pte.Present entry && entry.waits();
    }

    /** Maps the shmem file's page or looks it up in swap. If the file has a hole at this offset, adds a new page. */
    private @Nullable Op shmemFault(Machine m, MmId mm, Va va, boolean write, Offset offset) {
        return m.file().entries().has(offset)
                ? firstPossible(m, new Shmem.Fault(mm, va, write), new Shmem.Lookup(mm, va))
                : withFreeFrames(m, ORDER_0, page -> new Shmem.Add(offset, page));
    }

    /** For a write to a present, read-only page: reuses the page, whether a PTE or a PMD maps it, or else copies it. */
    private @Nullable Op writeProtectionFault(Machine m, MmId mm, Va va) {
        Op reuse = firstPossible(m, new Cow.Reuse(mm, va), new Pmd.Reuse(mm, va));
        return reuse != null
                ? reuse
                : withFreeFrames(m, ORDER_0, page -> new Cow.Copy(mm, va, page, /* busy= */ false));
    }

    /** Writes a folio to swap, and frees it. */
    public Goal swapOut(Pfn page) {
        return m -> m.free(page) ? null : SwapSteps.nextStepOfSwapOut(this, m, m.head(page));
    }

    /**
     * Uses swapoff to bring back the swapped-out page at an address. If no swapoff is running, begins one on the page's
     * device. Does not end the swapoff.
     */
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

    /** Brings back all pages of the device that is in swapoff, and ends the swapoff. No call may be in progress. */
    public Goal finishSwapoff() {
        return m -> SwapSteps.nextStepOfSwapoff(this, m);
    }

    /** The swap slot of the private or shmem page at an address, or null if the page is not in swap. */
    public static @Nullable SlotId slotAt(Machine m, MmId mm, Va va) {
        if (m.mm(mm).ptes().get(va) instanceof Pte.Swap entry) {
            return entry.slot();
        }
        Offset offset = m.offset(mm, va);
        return offset == null ? null : m.file().swapped(offset);
    }

    /** Moves a folio to other frames. */
    public Goal migrate(Pfn page) {
        Goal copy = m -> copyStep(m, page);
        Goal copyAtMostOnce = copy.once();
        return unmapForMigration(page).then(copyAtMostOnce).then(finishAllWork());
    }

    /** The step that copies a migrating folio into free frames of the same order, or null. */
    private @Nullable Op copyStep(Machine m, Pfn page) {
        if (m.free(page)) {
            return null;
        }
        return withFreeFrames(m, m.folio(page).order(), to -> new Migrate.Copy(m.head(page), to));
    }

    /** Replaces the PTEs of a folio by migration entries. */
    public Goal unmapForMigration(Pfn page) {
        Goal isolate = goalOfOneStep(new Migrate.Isolate(page));
        Goal unmapEachPte = m -> firstPossibleAtMappings(m, m.head(page), Migrate.Unmap::new);
        return isolate.then(unmapEachPte);
    }

    /** Finishes every call, and unlocks every folio. A running swapoff is left running. */
    public Goal finishAllWork() {
        return m -> FinishingSteps.nextStepOfAnyWork(this, m);
    }

    /** Ends the call of one process. */
    public Goal finishCall(MmId mm) {
        return m -> callStep(m, mm);
    }

    /** The next step of a process's call, or null. */
    protected final @Nullable Op callStep(Machine m, MmId mm) {
        return FinishingSteps.nextStepOfCall(this, m, mm);
    }

    /** The next step towards unlocking a folio, or null. */
    protected final @Nullable Op stepTowardsUnlocking(Machine m, Pfn head) {
        return FinishingSteps.nextStepOfFolio(this, m, head);
    }
}
