package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.litmus.plan.OpCalls;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.LargeReuse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Translates the steps that correspond directly to a call. Each page of the model stands for {@link Script#scale} real
 * pages, and each of its granules for an equal share of a real page's.
 */
record DirectCalls(Script script, Bounds bounds) {
    /** Returns false, and adds nothing, if the step has no direct call. */
    boolean add(Op op) throws Untranslatable {
        if (op instanceof Mremap remap) {
            addMremap(remap);
            return true;
        }
        Call call = forSimpleStep(op);
        if (call == null) {
            call = forAccess(op);
        }
        if (call == null) {
            call = forPageFault(op);
        }
        if (call == null) {
            call = forOtherStep(op);
        }
        if (call != null) {
            script.add(call);
        }
        return call != null;
    }

    private @Nullable Call forSimpleStep(Op op) {
        Call call = OpCalls.of(op);
        if (call == null) {
            return null;
        }
        for (Arg argInPages : List.of(Arg.VA, Arg.LEN, Arg.OFF)) {
            call = call.with(argInPages, call.get(argInPages) * script.scale);
        }
        // A store of the model writes its whole page. Other accesses use a single granule.
        return op instanceof Store ? onGranules(call, 0, bounds.granules()) : onGranule(call, call.get(Arg.GRANULE));
    }

    private @Nullable Call forAccess(Op op) {
        int granuleCount = bounds.granules();
        if (op instanceof TagRange step) {
            return onGranules(
                            onPage(CallType.STG, step.mm(), step.va()),
                            step.granules().first(granuleCount),
                            step.granules().end(granuleCount))
                    .with(Arg.TAG, step.tag());
        } else if (op instanceof Age.Touch step) {
            return onPage(CallType.LOAD, step.mm(), step.va());
        }
        return null;
    }

    private @Nullable Call forPageFault(Op op) {
        return switch (op) {
            case ZeroPage.Fault fault -> onPage(CallType.READ, fault.mm(), fault.va());
            case SwapIn.Lookup fault -> onPage(CallType.READ, fault.mm(), fault.va());
            case Shmem.Lookup fault -> onPage(CallType.READ, fault.mm(), fault.va());
            case Shmem.Fault fault ->
                onPage(fault.write() ? CallType.POPULATE_WRITE : CallType.READ, fault.mm(), fault.va());
            case Cow.Reuse fault -> onPage(CallType.POPULATE_WRITE, fault.mm(), fault.va());
            case Cow.Copy fault -> onPage(CallType.POPULATE_WRITE, fault.mm(), fault.va());
            case ZeroPage.Cow fault -> onPage(CallType.POPULATE_WRITE, fault.mm(), fault.va());
            case LargeReuse fault -> onPage(CallType.POPULATE_WRITE, fault.mm(), fault.va());
            case Pmd.Reuse fault -> onPage(CallType.POPULATE_WRITE, fault.mm(), fault.va());
            default -> null;
        };
    }

    private @Nullable Call forOtherStep(Op op) {
        return switch (op) {
            case Madvise step ->
                // In the model, MADV_PAGEOUT is only a hint, and separate steps do the reclaim. So it becomes
                // MADV_COLD.
                script.callOn(CallType.COLD, step.mm(), step.va(), step.len());
            case Willneed step -> onPage(CallType.WILLNEED, step.mm(), step.va());
            case Pin step -> onPage(CallType.PIN, step.mm(), step.va());
            case Unpin step -> onPage(CallType.UNPIN, step.mm(), step.va());
            case Punch step -> onFilePage(CallType.PUNCH, step.off());
            case Shmem.Add step -> onFilePage(CallType.FILE_WRITE, step.off());
            case Swapoff _ -> script.callByAnyProcess(CallType.SWAPOFF);
            default -> null;
        };
    }

    private void addMremap(Mremap step) throws Untranslatable {
        int oldPages = step.len();
        int newPages = step.size();
        int keptPages = Math.min(oldPages, newPages);
        if (newPages < oldPages) {
            Va tail = Va.of(step.va().index() + keptPages);
            script.add(script.callOn(CallType.MUNMAP, step.mm(), tail, oldPages - keptPages));
        }
        // Null if the mapping is resized in place.
        Va to = step.to();
        if (to != null || newPages > oldPages) {
            script.add(script.callOn(CallType.MREMAP, step.mm(), step.va(), keptPages)
                    .with(Arg.TO, (to == null ? step.va() : to).index() * script.scale)
                    .with(Arg.GROW, (newPages - keptPages) * script.scale));
        }
    }

    private Call onPage(CallType type, MmId mm, Va va) {
        return script.callOn(type, mm, va, /* len= */ 1);
    }

    private Call onFilePage(CallType type, Offset offset) {
        return script.callByAnyProcess(type)
                .with(Arg.OFF, offset.index() * script.scale)
                .with(Arg.LEN, script.scale);
    }

    private Call onGranule(Call call, int granule) {
        return onGranules(call, granule, granule + 1);
    }

    private Call onGranules(Call call, int first, int end) {
        int realFirst = first * Content.GRANULES / bounds.granules();
        int realEnd = end * Content.GRANULES / bounds.granules();
        return call.with(Arg.GRANULE, realFirst).with(Arg.GRANULES, realEnd - realFirst);
    }
}
