package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.spec.op.swap.Willneed.slotAt;

import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.MigrateAlloc;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns an activity, such as a read with its faults or a swap-out, into a {@link Goal}. The caller asks for one step at
 * a time, and so can suspend it. A goal that is impossible, or needs a suspended activity's lock, yields no steps. A
 * process maps half of its address space, its range, so that mremap can move it to the other half.
 */
final class Activities extends KernelGoals {

    enum Kind {
        READ,
        READ_BYPASSING_SWAP_CACHE,
        /** The fault frees the slot before it sets the PTE. */
        READ_FREEING_SLOT,
        /** The fault reads and maps a whole large folio. */
        READ_WHOLE_FOLIO,
        WRITE,
        /** The kernel writes to a page that is writable already. That marks the folio dirty, and not the PTE. */
        GUP_WRITE,
        FORK,
        MOVE,
        DISCARD,
        PROTECT,
        SWAP_OUT,
        /** Reclaim writes the folio, but leaves it in the swap cache. */
        WRITE_BACK,
        READAHEAD,
        FREE_SWAP,
        SWAPOFF,
        MIGRATE,
        /** The migration allocates its destination while the folio is still mapped. */
        MIGRATE_ALLOCATING_FIRST,
        /** The migration gives up after the copy. */
        MIGRATE_AND_UNDO,
        SPLIT;

        boolean isOfProcess() {
            return switch (this) {
                case READ, READ_BYPASSING_SWAP_CACHE, READ_FREEING_SLOT, READ_WHOLE_FOLIO -> true;
                case WRITE, GUP_WRITE, FORK, MOVE, DISCARD, PROTECT -> true;
                case SWAP_OUT, WRITE_BACK, READAHEAD, FREE_SWAP, SWAPOFF -> false;
                case MIGRATE, MIGRATE_ALLOCATING_FIRST, MIGRATE_AND_UNDO, SPLIT -> false;
            };
        }
    }

    /**
     * One activity on one page. Tests prefer a folio's last page, because faulty code tends to handle only the first.
     */
    record Activity(Kind kind, MmId mm, int pageFromEnd) {
        Activity(Kind kind, MmId mm) {
            this(kind, mm, /* pageFromEnd= */ 0);
        }
    }

    record Simulation(List<Op> steps, Machine endState) {}

    /**
     * A synchronous swap device without slot cache: faults may bypass the swap cache, and freed slots are reused at
     * once.
     */
    static final Profile SYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC);

    /** An ordinary swap device: faults go through the swap cache, and freed slots wait in the slot cache. */
    static final Profile ASYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ true, Profile.Device.ASYNC);

    /** Enough for a folio of four pages. It stops a goal that retries for ever. */
    static final int MAX_ACTIVITY_STEPS = 24;

    /** For {@link #faultIn}: a goal that never supplies a step, so the fault takes its default steps. */
    private static final Goal NO_PREFERENCE = _ -> null;

    private final int folioPages;
    private final int rangePages;
    private final boolean isShmem;

    /** The goals reuse a freed frame or slot at once, so that a stale reference to it has a visible effect. */
    Activities(Bounds bounds) {
        super(bounds, /* allowed= */ _ -> true);
        this.folioPages = 1 << bounds.order();
        this.rangePages = bounds.vas() / 2;
        int shmemFilePages = bounds.offsets();
        this.isShmem = shmemFilePages > 0;
    }

    int rangePages() {
        return rangePages;
    }

    /** Some may be impossible in this state. */
    List<Activity> candidatesIn(Machine m) {
        List<Activity> activities = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Kind kind : Kind.values()) {
                for (int pageFromEnd = 0; pageFromEnd < rangePages; pageFromEnd += folioPages) {
                    activities.add(new Activity(kind, mm, pageFromEnd));
                }
            }
        }
        return activities;
    }

    Goal goalOf(Activity activity, Machine m) {
        MmId mm = activity.mm();
        Va rangeStart = m.alive(mm) ? lowestMappedPage(m, mm) : null;
        if (rangeStart == null) {
            return Goal.REACHED;
        }
        Va va = pageOf(activity, m, rangeStart);
        if (!activity.kind().isOfProcess()) {
            return goalOfKernel(activity.kind(), m, mm, va);
        }
        if (m.mmapLocked(mm)) {
            // The process is in another call, and cannot begin this one.
            return Goal.REACHED;
        }
        return goalOfProcess(activity.kind(), m, mm, rangeStart, va);
    }

    private static @Nullable Va lowestMappedPage(Machine m, MmId mm) {
        return m.mm(mm).vmas().first(_ -> true);
    }

    /** If mremap has moved the page away, the range's first page stands in. */
    private Va pageOf(Activity activity, Machine m, Va rangeStart) {
        int indexInRange = rangePages - 1 - activity.pageFromEnd();
        boolean isInAddressSpace = m.bounds().inRange(rangeStart, /* len= */ indexInRange + 1);
        if (!isInAddressSpace) {
            return rangeStart;
        }
        Va page = rangeStart.plus(indexInRange);
        boolean isMapped = m.mm(activity.mm()).vmas().has(page);
        return isMapped ? page : rangeStart;
    }

    Simulation simulateActivity(Activity activity, Machine from) {
        return simulate(goalOf(activity, from), from, MAX_ACTIVITY_STEPS);
    }

    /** Runs on the specification alone, up to the goal's end, {@code limit} steps, or a step that fails. */
    static Simulation simulate(Goal goal, Machine from, int limit) {
        List<Op> steps = new ArrayList<>();
        Machine m = from;
        for (int taken = 0; taken < limit; taken++) {
            Op op = goal.next(m);
            if (op == null) {
                break;
            }
            Outcome outcome = op.step(m);
            steps.add(op);
            m = outcome.machine();
            if (outcome.result() instanceof Result.Failed) {
                break;
            }
        }
        return new Simulation(steps, m);
    }

    // ---- what a process does

    private Goal goalOfProcess(Kind kind, Machine m, MmId mm, Va start, Va va) {
        Offset offset = m.offset(mm, va);
        return switch (kind) {
            case READ -> faultIn(mm, va, /* write= */ false, NO_PREFERENCE);
            case READ_BYPASSING_SWAP_CACHE ->
                faultIn(mm, va, /* write= */ false, now -> readForSwapFault(now, mm, /* bypass= */ true));
            case READ_FREEING_SLOT ->
                faultIn(mm, va, /* write= */ false, now -> firstPossible(now, new SwapInFree.Slot(mm)));
            case READ_WHOLE_FOLIO -> faultIn(mm, va, /* write= */ false, now -> largeSwapInStep(now, mm));
            case WRITE -> write(mm, va);
            case GUP_WRITE -> goalOfOneStep(new GupWrite(mm, va, /* data= */ 1));
            case FORK -> fork(m, mm);
            case MOVE -> move(mm, start, va);
            case PROTECT -> changeProtection(m.mm(mm).vmas().at(va), mm, start, va);
            case DISCARD -> discard(mm, va, offset);
            default -> Goal.REACHED;
        };
    }

    private Goal fork(Machine m, MmId mm) {
        Op[] forks =
                m.bounds().mmIds().stream().map(child -> new Fork(mm, child)).toArray(Op[]::new);
        return wholeSystemCall(mm, forks);
    }

    private Goal discard(MmId mm, Va va, @Nullable Offset offset) {
        return wholeSystemCall(
                mm, offset == null ? new Madvise(mm, va, /* len= */ 1, Advice.DONTNEED) : new Punch(offset));
    }

    /** If the range has several VMAs, moves only the page at {@code va}. */
    private Goal move(MmId mm, Va start, Va va) {
        Va otherHalf = Va.of(start.index() < rangePages ? rangePages : 0);
        Va samePageInOtherHalf = Va.of((va.index() + rangePages) % (2 * rangePages));
        Op moveRange = new Mremap(mm, start, /* len= */ rangePages, /* size= */ rangePages, otherHalf);
        Op movePage = new Mremap(mm, va, /* len= */ 1, /* size= */ 1, samePageInOtherHalf);
        return wholeSystemCall(mm, moveRange, movePage);
    }

    private @Nullable Op largeSwapInStep(Machine m, MmId mm) {
        int order = m.bounds().order();
        if (order > 0) {
            Op read = withFreeFrames(m, order, page -> new LargeSwapIn.Read(mm, page, order, /* bypass= */ false));
            if (read != null) {
                return read;
            }
        }
        return firstPossible(m, new LargeSwapIn.Map(mm));
    }

    private Goal changeProtection(Vma vma, MmId mm, Va start, Va va) {
        if (!vma.mte()) {
            // The write stores a tag, so that there is a tag to lose.
            return mprotectRangeWithTags(mm, start, Prot.RW).then(write(mm, va));
        }
        return mprotectRangeWithTags(mm, start, vma.prot().writable() ? Prot.RO : Prot.RW);
    }

    private Goal mprotectRangeWithTags(MmId mm, Va start, Prot prot) {
        return wholeSystemCall(mm, new Mprotect(mm, start, rangePages, prot, /* mte= */ true));
    }

    Op mmap(MmId mm, boolean mte) {
        return isShmem
                ? new Shmem.Mmap(mm, Va.of(0), rangePages, Offset.of(0), Prot.RW, mte)
                : new Mmap(mm, Va.of(0), rangePages, Prot.RW, mte);
    }

    Goal enableTags(MmId mm, Va va) {
        return wholeSystemCall(mm, new Mprotect(mm, va, /* len= */ 1, Prot.RW, /* mte= */ true));
    }

    Goal forbidAccess(Machine m, MmId mm, Va va) {
        boolean hasMte = m.mm(mm).vmas().at(va).mte();
        return wholeSystemCall(mm, new Mprotect(mm, va, /* len= */ 1, Prot.NONE, hasMte));
    }

    Goal pin(MmId mm, Va va) {
        return goalOfOneStep(new Pin(mm, va, /* write= */ true), new Pin(mm, va, /* write= */ false));
    }

    /** If possible, stores a tag that no page or slot has yet, so that stale tags can be detected. */
    Goal write(MmId mm, Va va) {
        Goal store =
                m -> firstPossible(m, new Stg(mm, va, /* granule= */ 0, nextTag(m)), new Store(mm, va, /* data= */ 1));
        return faultIn(mm, va, /* write= */ true, NO_PREFERENCE).then(store.once());
    }

    /** One more than the highest tag in use. After 15 comes 1, which may be in use. */
    private static int nextTag(Machine m) {
        int highest = 0;
        for (Pfn pfn : m.bounds().pfns()) {
            highest = Math.max(highest, m.page(pfn).tags().get(0));
        }
        for (SlotId slot : m.bounds().slotIds()) {
            highest = Math.max(highest, ReportedMachine.content(m, slot).tags().get(0));
        }
        int largestTag = m.bounds().tags() - 1;
        return 1 + highest % largestTag;
    }

    /**
     * Takes the faults that an access needs, but not the access. {@code preferred} supplies the step where it can.
     * Unlike {@link #access}, it does not finish a suspended activity that is in its way.
     */
    private Goal faultIn(MmId mm, Va va, boolean write, Goal preferred) {
        return m -> {
            boolean isInFaultOrSystemCall = m.alive(mm) && m.mmapLocked(mm);
            if (isInFaultOrSystemCall) {
                Op chosen = preferred.next(m);
                return chosen != null ? chosen : nextStepOfCall(m, mm);
            }
            return needsFault(m, mm, va, write) ? faultStep(m, mm, va, write) : null;
        };
    }

    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        int order = m.bounds().order();
        Op large = order == 0 ? null : largeFault(m, mm, va, order);
        return large != null ? large : super.anonymousFault(m, mm, va, write);
    }

    private Goal wholeSystemCall(MmId mm, Op... choices) {
        return goalOfOneStep(choices).then(finishCall(mm));
    }

    // ---- what the kernel does on its own

    private Goal goalOfKernel(Kind kind, Machine m, MmId mm, Va va) {
        if (kind == Kind.SWAPOFF) {
            return swapoffAndOn(m, mm, va);
        }
        Pfn page = pageAt(m, mm, va);
        if (page == null) {
            // The page is not in memory, so only readahead applies.
            SlotId slot = slotAt(m, mm, va);
            return kind == Kind.READAHEAD && slot != null ? readahead(slot) : Goal.REACHED;
        }
        Pfn head = m.head(page);
        // Leave the folio alone while other work on it is in progress.
        if (Finishing.isBusy(m.folio(head))) {
            return Goal.REACHED;
        }
        int order = m.folio(head).order();
        return switch (kind) {
            case SWAP_OUT -> swapOutOrPutBack(head);
            case WRITE_BACK -> writeBack(head);
            case FREE_SWAP -> goalOfOneStep(new FreeSwap(head));
            case MIGRATE -> whileUnmapped(head, allocateAndCopy(head, order));
            case MIGRATE_ALLOCATING_FIRST -> migrateAllocatingFirst(head, order);
            case MIGRATE_AND_UNDO -> migrateAndUndo(head, order);
            case SPLIT -> m.folio(head).large() ? splitIntoPages(head) : Goal.REACHED;
            default -> Goal.REACHED;
        };
    }

    private static @Nullable Pfn pageAt(Machine m, MmId mm, Va va) {
        SlotId slot = slotAt(m, mm, va);
        if (slot != null) {
            return m.cachedAt(slot);
        }
        Offset offset = m.offset(mm, va);
        // Only a shmem page has a file offset.
        return offset == null ? m.mm(mm).page(va) : m.file().resident(offset);
    }

    // ---- swap

    private Goal readahead(SlotId slot) {
        Goal read = m -> readIntoSwapCache(m, slot);
        return read.once();
    }

    private Goal swapOutOrPutBack(Pfn head) {
        return swapOut(head).then(goalOfOneStep(new Reclaim.Putback(head), new Pageout.Putback(head)));
    }

    /** Follows a swap-out only until the folio is clean in the swap cache, and then ends the reclaim. */
    private Goal writeBack(Pfn head) {
        Goal swapOut = swapOut(head);
        Goal untilClean = m -> isCleanInSwapCache(m, head) ? null : swapOut.next(m);
        // One of these steps ends the reclaim and leaves the folio in memory.
        Goal endReclaim =
                goalOfOneStep(new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        return untilClean.then(endReclaim);
    }

    private static boolean isCleanInSwapCache(Machine m, Pfn head) {
        return !m.free(head) && m.folio(head).cached() && !m.folio(head).dirty();
    }

    private Goal swapoffAndOn(Machine m, MmId mm, Va va) {
        if (slotAt(m, mm, va) == null) {
            return Goal.REACHED;
        }
        SwapDeviceId device = SwapDeviceId.FIRST;
        // Swapoff also empties the swap cache. Remove one folio, which need not be the folio at this address.
        Goal removeFromSwapCache = this::stepToRemoveAnyFolioFromSwapCache;
        return goalOfOneStep(new Swapoff(device))
                .then(unuse(mm, va))
                .then(removeFromSwapCache.once())
                .then(goalOfOneStep(new Swapoff.Finish(device)))
                .then(goalOfOneStep(new Swapon(device)));
    }

    private @Nullable Op stepToRemoveAnyFolioFromSwapCache(Machine m) {
        Op[] removals = m.folios().keys().stream().map(FreeSwap::new).toArray(Op[]::new);
        return firstPossible(m, removals);
    }

    // ---- migration and splitting

    private Goal whileUnmapped(Pfn head, Goal work) {
        Goal unmapEverywhere = m -> firstPossibleAtMappings(m, head, Migrate.Unmap::new);
        return goalOfOneStep(new Migrate.Isolate(head))
                .then(unmapEverywhere)
                .then(work)
                .then(this::stepToEndMigration);
    }

    private Goal allocateAndCopy(Pfn head, int order) {
        Goal copy = m -> withFreeFrames(m, order, destination -> new Migrate.Copy(head, destination));
        return copy.once();
    }

    private Goal migrateAndUndo(Pfn head, int order) {
        Goal undo = goalOfOneStep(new Migrate.Undo(head));
        return whileUnmapped(head, allocateAndCopy(head, order).then(undo));
    }

    private Goal migrateAllocatingFirst(Pfn head, int order) {
        Goal allocate = m -> withFreeFrames(m, order, destination -> new MigrateAlloc(head, destination));
        Goal copy = m -> stepToCopyToAllocatedFolio(m, head);
        // whileUnmapped() skips its own Isolate step here, because the folio is isolated already.
        return goalOfOneStep(new Migrate.Isolate(head)).then(allocate.once()).then(whileUnmapped(head, copy));
    }

    private @Nullable Op stepToCopyToAllocatedFolio(Machine m, Pfn head) {
        if (m.free(head) || !m.folio(head).awaitsCopy()) {
            return null;
        }
        return firstPossible(m, new Migrate.Copy(head, m.folio(head).destination()));
    }

    private Goal splitIntoPages(Pfn head) {
        // No other task holds a reference, so the split can succeed.
        Op split = new Split(head, /* busy= */ false, /* into= */ 0, /* uneven= */ false);
        return whileUnmapped(head, goalOfOneStep(split));
    }

    private @Nullable Op stepToEndMigration(Machine m) {
        for (Pfn head : m.folios().keys()) {
            Op step = m.folio(head).lock() == FolioLock.MIGRATION ? nextStepOfFolio(m, head) : null;
            if (step != null) {
                return step;
            }
        }
        return null;
    }
}
