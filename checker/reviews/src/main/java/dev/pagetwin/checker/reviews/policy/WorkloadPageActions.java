package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.reviews.policy.FaultHandler.FaultOutcome;
import dev.pagetwin.checker.reviews.policy.Policy.Choice;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Performs what a {@link SimulatedProgram} does to a single page: write to it, discard it or pin
 * it. Each of these takes one or more steps of the model, which a {@link PolicyTwin} checks against the specification.
 * This class also counts the allocations and faults that the writes cause.
 *
 * <p><em>Tag storage</em> is the memory in which hardware keeps the MTE tags of other pages. The kernel may lend it out
 * for data, and must then migrate that data away when a tagged page needs the storage. Until then, the PTE of the
 * tagged page <em>waits</em>: it is inaccessible. A {@link Policy} decides which frame each new page gets.
 */
final class WorkloadPageActions {
    /** The number of faults after which an access is abandoned. */
    private static final int MAX_FAULTS_PER_ACCESS = 3;

    private final Policy policy;
    private final PolicyTwin twin;

    /** Plays the kernel in a fault on a waiting PTE: reserves tag storage, and migrates data out of it. */
    private final FaultHandler faults;

    private final List<ShortPin> shortPins = new ArrayList<>();

    private final AllocationCounts allocations = new AllocationCounts();

    /** The faults on a PTE whose page had no tag storage yet. */
    private long storageFaults;

    /** The processes that were killed because a fault could not get tag storage for its page. */
    private long killedProcesses;

    /** A short-term pin. Time passes in ticks, and the pin lasts until {@code releaseTick}. */
    private record ShortPin(MmId mm, Va va, int releaseTick) {}

    /** How a write ends. */
    enum WriteResult {
        WRITTEN,
        /** The policy found no frame, or the PTE still waits for tag storage. The process lives on. */
        ABANDONED,
        /** A fault could not get tag storage, and raised a signal. The caller must end the process. */
        KILLED
    }

    WorkloadPageActions(Policy policy, PolicyTwin twin, FaultHandler faults) {
        this.policy = policy;
        this.twin = twin;
        this.faults = faults;
    }

    /** Writes to a page: a tag if its VMA is PROT_MTE, else data. First takes the page faults that this needs. */
    WriteResult write(MmId mm, Va va) {
        boolean tagged = machine().mm(mm).vmas().at(va).mte();
        boolean needsPage = !machine().mm(mm).ptes().has(va);
        if (needsPage) {
            boolean gotFrame = tryAllocate(mm, va, tagged);
            if (!gotFrame) {
                return WriteResult.ABANDONED;
            }
            // For an untagged page, the write fault completes the write. A tagged page may still need tag storage.
            if (!tagged) {
                return WriteResult.WRITTEN;
            }
        }
        for (int i = 0; i < MAX_FAULTS_PER_ACCESS && waitsForStorage(mm, va); i++) {
            storageFaults++;
            FaultOutcome outcome = faults.handle(mm, va);
            if (outcome == FaultOutcome.SIGNAL) {
                killedProcesses++;
                return WriteResult.KILLED;
            }
        }
        if (waitsForStorage(mm, va)) {
            return WriteResult.ABANDONED;
        }
        if (machine().mm(mm).presentAt(va).prot() != Prot.RW) {
            // The PTE is read-only, but no other process shares the page. So a write fault makes the PTE writable.
            twin.stepMustSucceed(new Cow.Reuse(mm, va));
        }
        // STG is the instruction that stores a tag.
        twin.stepMustSucceed(
                tagged ? new Stg(mm, va, /* granule= */ 0, /* tag= */ 1) : new Store(mm, va, /* data= */ 1));
        return WriteResult.WRITTEN;
    }

    /** Takes a write fault with the frame that the policy chooses. Returns whether the fault has mapped a page. */
    private boolean tryAllocate(MmId mm, Va va, boolean tagged) {
        Choice choice = policy.chooseFrame(tagged);
        allocations.countAttempt(tagged, choice.framesScanned());
        // The frame is null if the policy has found none, and the fault then fails.
        Result result = twin.step(new Fault(mm, va, /* write= */ true, PolicyDesign.frame(choice)));
        if (result instanceof Result.Ok) {
            return true;
        }
        allocations.countFailure(tagged);
        return false;
    }

    /** Whether the PTE is inaccessible until its page has tag storage. */
    private boolean waitsForStorage(MmId mm, Va va) {
        return machine().mm(mm).presentAt(va).waits();
    }

    /** Frees a page with {@code MADV_DONTNEED}, unless it is pinned. */
    void discard(MmId mm, Va va) {
        if (machine().mm(mm).pins().has(va)) {
            return;
        }
        twin.stepMustSucceed(new Madvise(mm, va, /* len= */ 1, Advice.DONTNEED));
        // Madvise only begins the system call. Zap steps clear the PTEs, until no call is in progress.
        while (machine().mm(mm).call() != null) {
            twin.stepMustSucceed(new Zap(mm));
        }
    }

    /** Pins a page until {@code releaseTick}, if it can be pinned. A short-term pin is allowed on any frame. */
    void pinShortTerm(MmId mm, Va va, int releaseTick) {
        if (canBePinned(mm, va)) {
            twin.stepMustSucceed(new Storage.Pin(mm, va, /* write= */ true));
            shortPins.add(new ShortPin(mm, va, releaseTick));
        }
    }

    /**
     * Pins a page until the process exits, if it can be pinned. A long-term pin ({@code FOLL_LONGTERM}) is not allowed
     * in tag storage, so such a page is migrated out first.
     */
    void pinLongTerm(MmId mm, Va va) {
        if (!canBePinned(mm, va)) {
            return;
        }
        Pfn page = machine().mm(mm).presentAt(va).page();
        Result firstAttempt = twin.step(new Pin(mm, va, /* write= */ true));
        if (isRefusedAsTagStorage(firstAttempt)) {
            boolean moved = faults.migrateOutOfFrame(page);
            if (moved && isMappedWritable(mm, va)) {
                twin.step(new Pin(mm, va, /* write= */ true));
            }
        }
    }

    private boolean canBePinned(MmId mm, Va va) {
        boolean isPinned = machine().mm(mm).pins().has(va);
        return isMappedWritable(mm, va) && !waitsForStorage(mm, va) && !isPinned;
    }

    private boolean isMappedWritable(MmId mm, Va va) {
        Pte.@Nullable Present entry = machine().mm(mm).present(va);
        return entry != null && entry.prot() == Prot.RW;
    }

    private static boolean isRefusedAsTagStorage(Result result) {
        return result.equals(new Result.Rejected(Rejection.TAG_STORAGE));
    }

    /** Releases the short-term pins that have expired by this tick. */
    void releaseDuePins(int tick) {
        for (ShortPin pin : List.copyOf(shortPins)) {
            if (pin.releaseTick() <= tick) {
                twin.stepMustSucceed(new Unpin(pin.mm(), pin.va()));
                shortPins.remove(pin);
            }
        }
    }

    /** Forgets the short-term pins of a process that is about to exit. */
    void forgetPinsOf(MmId mm) {
        shortPins.removeIf(pin -> pin.mm().equals(mm));
    }

    private Machine machine() {
        return twin.machine();
    }

    AllocationCounts allocations() {
        return allocations;
    }

    long storageFaults() {
        return storageFaults;
    }

    long killedProcesses() {
        return killedProcesses;
    }
}
