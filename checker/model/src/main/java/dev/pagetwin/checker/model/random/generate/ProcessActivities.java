package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The {@link Activities} that a process performs. The goals reuse a freed frame or slot at once, so that a stale
 * reference to it has a visible effect.
 */
final class ProcessActivities extends KernelGoals {
    /** For {@link #faultIn}: a goal that never supplies a step, so the fault takes its default steps. */
    private static final Goal NO_PREFERENCE = _ -> null;

    private final int folioPages;

    private final int rangePages;

    private final boolean isShmem;

    ProcessActivities(Bounds bounds) {
        super(bounds, /* allowed= */ _ -> true);
        this.folioPages = 1 << bounds.order();
        this.rangePages = bounds.vas() / 2;
        int shmemFilePages = bounds.offsets();
        this.isShmem = shmemFilePages > 0;
    }

    Goal goalOf(Kind kind, Machine m, MmId mm, Va start, Va va) {
        Offset offset = m.offset(mm, va);
        return switch (kind) {
            case READ -> faultIn(mm, va, /* write= */ false, NO_PREFERENCE);
            case READ_BYPASSING_SWAP_CACHE -> faultIn(mm, va, /* write= */ false, now -> bypassingSwapInStep(now, mm));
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

    private @Nullable Op bypassingSwapInStep(Machine m, MmId mm) {
        return withFreeFrames(m, /* order= */ 0, page -> new SwapIn.Read(mm, page, /* bypass= */ true));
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

    /** Takes the faults that an access needs, but not the access. {@code preferred} supplies the step where it can. */
    private Goal faultIn(MmId mm, Va va, boolean write, Goal preferred) {
        Op access = write ? new Store(mm, va, /* data= */ 0) : new Load(mm, va);
        return m -> {
            if (!m.alive(mm)) {
                return null;
            }
            boolean isInFaultOrSystemCall = m.mmapLocked(mm);
            if (isInFaultOrSystemCall) {
                Op chosen = preferred.next(m);
                return chosen != null ? chosen : callStep(m, mm);
            }
            boolean needsFault = m.mm(mm).vmas().has(va) && access.guard(m) != null;
            return needsFault ? faultStep(m, mm, va, write) : null;
        };
    }

    @Override
    protected @Nullable Op anonymousFault(Machine m, MmId mm, Va va, boolean write) {
        int order = m.bounds().order();
        Va folioStart = Va.of(va.index() - va.index() % folioPages);
        Op large = order == 0 ? null : withFreeFrames(m, order, page -> new Large.Fault(mm, folioStart, order, page));
        return large != null ? large : super.anonymousFault(m, mm, va, write);
    }

    private Goal wholeSystemCall(MmId mm, Op... choices) {
        return goalOfOneStep(choices).then(finishCall(mm));
    }
}
