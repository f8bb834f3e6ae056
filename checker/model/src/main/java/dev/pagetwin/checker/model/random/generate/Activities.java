package dev.pagetwin.checker.model.random.generate;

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
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.MigrateAlloc;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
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
 * Turns an activity into steps. An <em>activity</em> is one whole thing that a process or the kernel does to a folio,
 * such as a read with its page faults, a swap-out or a migration. {@link ActivityRun}, {@link InterruptedRun} and
 * {@link FailingSaves} build their runs from activities.
 *
 * <p>{@link #begin} returns a {@link Goal}, which yields the next step for each state, so the caller can suspend an
 * activity between any two steps. A goal yields only its own steps: if it needs a lock that a suspended activity holds,
 * it stops, and does not finish the other activity. {@link Goal#REACHED} is the goal without steps, and stands for
 * "does not apply here".
 *
 * <p>A process maps half of its address space, called its <em>range</em>. The other half is the target of mremap.
 *
 * <p>The code relies on these helpers, which are inherited or belong to {@link Goal}:
 *
 * <ul>
 *   <li>{@code firstPossible(m, a, b)} returns the first of the steps {@code a} and {@code b} that the state allows, or
 *       null.
 *   <li>{@code step(a, b)} is the goal that takes that first allowed step, and then ends.
 *   <li>{@code withFreeFrames(m, order, make)} finds free frames, and returns the step that {@code make} builds for
 *       them.
 *   <li>{@code swapOut(page)}, {@code unuse(mm, va)} and {@code finishCall(mm)} are the goals that swap a folio out,
 *       bring a page back for swapoff, and finish a process's system call.
 *   <li>{@code a.then(b)} is the goal that follows goal {@code a} and then goal {@code b}.
 *   <li>{@code a.once()} takes only one step of goal {@code a}.
 * </ul>
 *
 * <p>A parameter named {@code m} is a state of the specification. A goal is often written as a lambda from a state to
 * the next step, or to null when the goal has ended. If {@code m} is the state in which the activity begins, the lambda
 * calls its own, later state {@code now}.
 */
final class Activities extends KernelGoals {
    /** The kinds of activity. The kinds up to {@link #PROTECT} are done by a process, and the rest by the kernel. */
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
        /** The process calls mremap. */
        MOVE,
        DISCARD,
        /** The process calls mprotect. */
        PROTECT,
        SWAP_OUT,
        /** Reclaim writes the folio, but leaves it in the swap cache. */
        WRITE_BACK,
        READAHEAD,
        /** The kernel removes a folio from the swap cache. */
        FREE_SWAP,
        SWAPOFF,
        MIGRATE,
        /** The migration allocates its destination while the folio is still mapped. */
        MIGRATE_ALLOCATING_FIRST,
        /** The migration gives up after the copy. */
        MIGRATE_AND_UNDO,
        SPLIT;

        boolean isOfProcess() {
            return compareTo(PROTECT) <= 0;
        }
    }

    /**
     * One activity on one page.
     *
     * @param mm the process that acts, or whose page the kernel works on
     * @param page the page, counted backwards: 0 is the last page of the range. A folio's last page exposes more bugs
     *     than its first, since faulty code tends to handle only the first
     */
    record Activity(Kind kind, MmId mm, int page) {
        Activity(Kind kind, MmId mm) {
            this(kind, mm, /* page= */ 0);
        }
    }

    /**
     * A synchronous swap device without slot cache: faults may bypass the swap cache, and freed slots are reused at
     * once.
     */
    static final Profile SYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC);

    /** An ordinary swap device: faults go through the swap cache, and freed slots wait in the slot cache. */
    static final Profile ASYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ true, Profile.Device.ASYNC);

    /** The step limit of an activity. It suffices for a folio of four pages, and stops a goal that retries for ever. */
    static final int MOST_STEPS = 24;

    /** The number of pages in the largest folio. */
    private final int folioPages;

    /** The pages that a process has mapped: half of its addresses, so that mremap can move them. */
    private final int rangePages;

    private final boolean isShmem;

    /**
     * The goals may use every operation. They reuse a freed frame or slot at once, so that a stale reference to it has
     * a visible effect.
     */
    Activities(Bounds bounds) {
        super(bounds, /* allowed= */ op -> true);
        this.folioPages = 1 << bounds.order();
        this.rangePages = bounds.vas() / 2;
        this.isShmem = bounds.offsets() > 0;
    }

    /**
     * Lists every kind of activity, for each process and each folio of its range. Some may turn out to have no step.
     */
    List<Activity> in(Machine m) {
        List<Activity> activities = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Kind kind : Kind.values()) {
                for (int page = 0; page < rangePages; page += folioPages) {
                    activities.add(new Activity(kind, mm, page));
                }
            }
        }
        return activities;
    }

    /** Returns the goal of an activity that begins in this state. */
    Goal begin(Activity activity, Machine m) {
        // An activity counts its page from the end of the range.
        int indexInRange = rangePages - 1 - activity.page();
        MmId mm = activity.mm();
        // The range begins at the lowest mapped address.
        Va start = m.alive(mm) ? m.mm(mm).vmas().first(vma -> true) : null;
        if (start == null) {
            return Goal.REACHED;
        }
        boolean isPageMapped =
                m.bounds().inRange(start, indexInRange + 1) && m.mm(mm).vmas().has(start.plus(indexInRange));
        // If the page is not mapped (a move may have taken it away), use the first page of the range.
        Va va = isPageMapped ? start.plus(indexInRange) : start;
        if (activity.kind().isOfProcess()) {
            // A process that holds its mmap lock is in another call, and cannot begin this one.
            return m.mmapLocked(mm) ? Goal.REACHED : processGoal(activity.kind(), m, mm, start, va);
        }
        return kernelGoal(activity.kind(), m, mm, va);
    }

    /** The goal of a process's activity on the page at {@code va}. Its range begins at {@code start}. */
    private Goal processGoal(Kind kind, Machine m, MmId mm, Va start, Va va) {
        Offset offset = m.offset(mm, va);
        return switch (kind) {
            case READ -> faultIn(mm, va, /* write= */ false, /* preferred= */ Goal.REACHED);
            case READ_BYPASSING_SWAP_CACHE -> faultIn(mm, va, /* write= */ false, now -> bypassingSwapInStep(now, mm));
            case READ_FREEING_SLOT -> faultIn(mm, va, /* write= */ false, now -> firstPossible(now, new SwapInFree.Slot(mm)));
            case READ_WHOLE_FOLIO -> faultIn(mm, va, /* write= */ false, now -> largeSwapInStep(now, mm));
            case WRITE -> write(mm, va);
            case GUP_WRITE -> goalOfOneStep(new GupWrite(mm, va, /* data= */ 1));
            case FORK -> fork(m, mm);
            case MOVE -> move(mm, start, va);
            case PROTECT -> protect(m.mm(mm).vmas().at(va), mm, start, va);
            case DISCARD -> discard(mm, va, offset);
            default -> Goal.REACHED;
        };
    }

    /** Forks into the first process id that is free. */
    private Goal fork(Machine m, MmId mm) {
        Op[] forks =
                m.bounds().mmIds().stream().map(child -> new Fork(mm, child)).toArray(Op[]::new);
        return call(mm, forks);
    }

    /**
     * Drops a page. A private page has no offset, and is dropped with {@code MADV_DONTNEED}. A shmem page is dropped by
     * punching a hole at its offset.
     */
    private Goal discard(MmId mm, Va va, @Nullable Offset offset) {
        return call(mm, offset == null ? new Madvise(mm, va, /* len= */ 1, Advice.DONTNEED) : new Punch(offset));
    }

    /**
     * Moves the range to the other half of the addresses. If the range has several VMAs, moves only the page at
     * {@code va}.
     */
    private Goal move(MmId mm, Va start, Va va) {
        Va otherHalf = Va.of(start.index() < rangePages ? rangePages : 0);
        Va samePageInOtherHalf = Va.of((va.index() + rangePages) % (2 * rangePages));
        Op moveRange = new Mremap(mm, start, rangePages, rangePages, otherHalf);
        Op movePage = new Mremap(mm, va, /* len= */ 1, /* size= */ 1, samePageInOtherHalf);
        return call(mm, moveRange, movePage);
    }

    /** The step of a swap fault that reads one page and bypasses the swap cache, or null if that is not possible. */
    private @Nullable Op bypassingSwapInStep(Machine m, MmId mm) {
        return withFreeFrames(m, /* order= */ 0, page -> new SwapIn.Read(mm, page, /* bypass= */ true));
    }

    /**
     * The next step of a swap fault that handles a whole large folio: first the read, and then the mapping. Null if
     * neither step is possible.
     */
    private @Nullable Op largeSwapInStep(Machine m, MmId mm) {
        int order = m.bounds().order();
        Op read = order == 0
                ? null
                : withFreeFrames(m, order, page -> new LargeSwapIn.Read(mm, page, order, /* bypass= */ false));
        return read != null ? read : firstPossible(m, new LargeSwapIn.Map(mm));
    }

    /**
     * An mprotect of the range. A writable VMA with tags becomes read-only. Any other VMA becomes writable and gets
     * tags. If tags were off before, the process then stores a tag, so that there is a tag to lose.
     */
    private Goal protect(Vma vma, MmId mm, Va start, Va va) {
        Prot prot = vma.mte() && vma.prot().writable() ? Prot.RO : Prot.RW;
        Goal protect = call(mm, new Mprotect(mm, start, rangePages, prot, /* mte= */ true));
        return vma.mte() ? protect : protect.then(write(mm, va));
    }

    /** The goal of the kernel's activity on the folio or swap slot behind an address. */
    private Goal kernelGoal(Kind kind, Machine m, MmId mm, Va va) {
        SlotId slot = slotAt(m, mm, va);
        Pfn page = pageAt(m, mm, va);
        if (kind == Kind.SWAPOFF) {
            return swapoff(m, mm, va);
        }
        if (page == null) {
            // The page is not in memory, so only readahead applies.
            return kind == Kind.READAHEAD ? readahead(slot) : Goal.REACHED;
        }
        Pfn head = m.head(page);
        // Leave the folio alone while other work on it is in progress.
        if (Finishing.isBusy(m.folio(head))) {
            return Goal.REACHED;
        }
        return switch (kind) {
            case SWAP_OUT -> reclaim(head);
            case WRITE_BACK -> writeBack(head);
            case FREE_SWAP -> goalOfOneStep(new FreeSwap(head));
            case MIGRATE -> withMigrationEntries(head, allocateAndCopy(m, head));
            case MIGRATE_ALLOCATING_FIRST -> migrateAllocatingFirst(m, head);
            case MIGRATE_AND_UNDO ->
                withMigrationEntries(head, allocateAndCopy(m, head).then(goalOfOneStep(new Migrate.Undo(head))));
            case SPLIT -> m.folio(head).large() ? splitIntoPages(head) : Goal.REACHED;
            default -> Goal.REACHED;
        };
    }

    /** Reads a slot into the swap cache. The goal has no step if the slot is null. */
    private Goal readahead(@Nullable SlotId slot) {
        Goal read = now -> slot == null ? null : withFreeFrames(now, /* order= */ 0, frame -> new Readahead(slot, frame));
        return read.once();
    }

    private Goal splitIntoPages(Pfn head) {
        Op split = new Split(head, /* busy= */ false, /* into= */ 0, /* uneven= */ false);
        return withMigrationEntries(head, goalOfOneStep(split));
    }

    /** The frame that holds the page of an address, in the swap cache, the page cache or a PTE; null if none does. */
    private static @Nullable Pfn pageAt(Machine m, MmId mm, Va va) {
        SlotId slot = slotAt(m, mm, va);
        if (slot != null) {
            return m.cachedAt(slot);
        }
        Offset offset = m.offset(mm, va);
        // Only a shmem page has a file offset.
        return offset == null ? m.mm(mm).page(va) : m.file().resident(offset);
    }

    /**
     * Takes a goal's steps on the specification alone, and returns the last state. Stops when the goal has no more
     * steps, after {@code limit} steps, or after a step that fails.
     *
     * @param steps the list to which the steps are added
     */
    static Machine follow(Goal goal, Machine from, int limit, List<Op> steps) {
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
        return m;
    }

    // ---- processes

    /** Maps the range of a process that has none. */
    Op mmap(MmId mm, boolean mte) {
        return isShmem
                ? new Shmem.Mmap(mm, Va.of(0), rangePages, Offset.of(0), Prot.RW, mte)
                : new Mmap(mm, Va.of(0), rangePages, Prot.RW, mte);
    }

    /** Enables tags on one page with mprotect. */
    Goal enableTags(MmId mm, Va va) {
        return call(mm, new Mprotect(mm, va, /* len= */ 1, Prot.RW, /* mte= */ true));
    }

    /** Gives a page {@code PROT_NONE}. */
    Goal forbidAccess(Machine m, MmId mm, Va va) {
        boolean hasMte = m.mm(mm).vmas().at(va).mte();
        return call(mm, new Mprotect(mm, va, /* len= */ 1, Prot.NONE, hasMte));
    }

    /** Pins a page for writing if that is allowed, and otherwise for reading. */
    Goal pin(MmId mm, Va va) {
        return goalOfOneStep(new Pin(mm, va, /* write= */ true), new Pin(mm, va, /* write= */ false));
    }

    /**
     * Writes to a page. If possible, stores a tag that no page and no slot has yet, so that stale tags can be detected.
     * Otherwise stores data.
     */
    Goal write(MmId mm, Va va) {
        // Stg is the instruction that stores the tag of one granule.
        Goal store = m -> firstPossible(m, new Stg(mm, va, /* granule= */ 0, unusedTag(m)), new Store(mm, va, /* data= */ 1));
        return faultIn(mm, va, /* write= */ true, /* preferred= */ Goal.REACHED).then(store.once());
    }

    /** One more than the highest tag in the first granule of any page or slot. Wraps around to 1. */
    private static int unusedTag(Machine m) {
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
     * Takes the page faults that an access needs, but not the access itself.
     *
     * @param preferred gives the step to prefer while a fault is in progress; {@link Goal#REACHED} for no preference
     */
    private Goal faultIn(MmId mm, Va va, boolean write, Goal preferred) {
        Op access = write ? new Store(mm, va, /* data= */ 0) : new Load(mm, va);
        return m -> {
            if (!m.alive(mm)) {
                return null;
            }
            if (m.mmapLocked(mm)) {
                // A fault or another call is in progress. Continue it with the preferred step, or else its usual step.
                Op chosen = preferred.next(m);
                return chosen != null ? chosen : callStep(m, mm);
            }
            // The access needs a fault for as long as the specification rejects it. guard() returns the reason for the
            // rejection, or null if the access is allowed.
            boolean needsFault = m.mm(mm).vmas().has(va) && access.guard(m) != null;
            return needsFault ? fault(m, mm, va, write) : null;
        };
    }

    /** Faults in a whole large folio where that is possible, and a single page otherwise. */
    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        int order = m.bounds().order();
        Va folioStart = Va.of(va.index() - va.index() % folioPages);
        Op large = order == 0 ? null : withFreeFrames(m, order, page -> new Large.Fault(mm, folioStart, order, page));
        return large != null ? large : super.anonymousFault(m, mm, va, write);
    }

    /** Begins a system call with the first of the choices that is enabled, and finishes it. */
    private Goal call(MmId mm, Op... choices) {
        return goalOfOneStep(choices).then(finishCall(mm));
    }

    // ---- the kernel

    /**
     * Swaps a folio out, and puts it back if it cannot be freed. {@code Reclaim} has the steps for private memory, and
     * {@code Pageout} has the steps for shmem.
     */
    private Goal reclaim(Pfn head) {
        return swapOut(head).then(goalOfOneStep(new Reclaim.Putback(head), new Pageout.Putback(head)));
    }

    /** Follows a swap-out only until the folio is clean in the swap cache, and then ends the reclaim. */
    private Goal writeBack(Pfn head) {
        Goal swapOut = swapOut(head);
        Goal untilClean = m -> {
            boolean isClean =
                    !m.free(head) && m.folio(head).cached() && !m.folio(head).dirty();
            return isClean ? null : swapOut.next(m);
        };
        // One of these steps ends the reclaim and leaves the folio in memory.
        return untilClean.then(
                goalOfOneStep(new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head)));
    }

    /** If the page has a swap slot: begins or continues a swapoff, brings the page back, and turns swap on again. */
    private Goal swapoff(Machine m, MmId mm, Va va) {
        SwapDeviceId device = SwapDeviceId.FIRST;
        if (slotAt(m, mm, va) == null) {
            return Goal.REACHED;
        }
        // This goal removes the first folio from the swap cache that can be removed.
        Goal freeSwap = now -> {
            Op[] removals = now.folios().keys().stream().map(FreeSwap::new).toArray(Op[]::new);
            return firstPossible(now, removals);
        };
        return goalOfOneStep(new Swapoff(device))
                .then(unuse(mm, va))
                .then(freeSwap.once())
                .then(goalOfOneStep(new Swapoff.Finish(device)))
                .then(goalOfOneStep(new Swapon(device)));
    }

    /** Isolates a folio, allocates its destination, and only then unmaps and copies it. */
    private Goal migrateAllocatingFirst(Machine m, Pfn head) {
        Goal allocate = now -> withFreeFrames(now, m.folio(head).order(), to -> new MigrateAlloc(head, to));
        Goal copy = now -> {
            boolean awaitsCopy = !now.free(head) && now.folio(head).awaitsCopy();
            return awaitsCopy
                    ? firstPossible(now, new Migrate.Copy(head, now.folio(head).destination()))
                    : null;
        };
        // withMigrationEntries() skips its own Isolate step here, because the folio is isolated already.
        return goalOfOneStep(new Migrate.Isolate(head)).then(allocate.once()).then(withMigrationEntries(head, copy));
    }

    /** The one step of a migration that allocates the destination and copies the folio to it. */
    private Goal allocateAndCopy(Machine m, Pfn head) {
        Goal copy = now -> withFreeFrames(now, m.folio(head).order(), to -> new Migrate.Copy(head, to));
        return copy.once();
    }

    /** Replaces a folio's PTEs by migration entries, does some work, and maps it again. */
    private Goal withMigrationEntries(Pfn head, Goal work) {
        // This goal takes one Unmap step for each PTE that maps the folio.
        Goal unmapEverywhere = m -> firstPossibleAtMappings(m, head, Migrate.Unmap::new);
        return goalOfOneStep(new Migrate.Isolate(head)).then(unmapEverywhere).then(work).then(this::stepToEndMigration);
    }

    /** The next step towards unlocking any folio that a migration has locked, or null if there is no such step. */
    private @Nullable Op stepToEndMigration(Machine m) {
        for (Pfn head : m.folios().keys()) {
            Op op = m.folio(head).lock() == FolioLock.MIGRATION ? folioStep(m, head) : null;
            if (op != null) {
                return op;
            }
        }
        return null;
    }
}
