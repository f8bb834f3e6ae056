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

/** Translates the steps that are a single system call or memory access. */
record DirectCalls(Script script, Bounds bounds) {
    /** Adds the calls for a step; false if it is not of this kind. */
    boolean add(Op op) throws Untranslatable {
        if (op instanceof Mremap remap) {
            remap(remap);
            return true;
        }
        Call call = fromTable(op);
        if (call == null) {
            call = access(op);
        }
        if (call == null) {
            call = fault(op);
        }
        if (call == null) {
            call = other(op);
        }
        if (call != null) {
            script.add(call);
        }
        return call != null;
    }

    /** The call of the table, with the model's pages and granules scaled to real ones. */
    private @Nullable Call fromTable(Op op) {
        Call call = OpCalls.of(op);
        if (call == null) {
            return null;
        }
        for (Arg pages : List.of(Arg.VA, Arg.LEN, Arg.OFF)) {
            call = call.with(pages, call.get(pages) * script.scale);
        }
        return op instanceof Store ? granules(call, 0, bounds.granules()) : granule(call, call.get(Arg.GRANULE));
    }

    private @Nullable Call access(Op op) {
        int granuleCount = bounds.granules();
        if (op instanceof TagRange step) {
            return granules(
                            page(CallType.STG, step.mm(), step.va()),
                            step.granules().first(granuleCount),
                            step.granules().end(granuleCount))
                    .with(Arg.TAG, step.tag());
        } else if (op instanceof Age.Touch step) {
            return page(CallType.LOAD, step.mm(), step.va());
        }
        return null;
    }

    private @Nullable Call fault(Op op) {
        if (op instanceof ZeroPage.Fault fault) {
            return page(CallType.READ, fault.mm(), fault.va());
        } else if (op instanceof SwapIn.Lookup fault) {
            return page(CallType.READ, fault.mm(), fault.va());
        } else if (op instanceof Shmem.Lookup fault) {
            return page(CallType.READ, fault.mm(), fault.va());
        } else if (op instanceof Shmem.Fault fault) {
            return page(fault.write() ? CallType.POPULATE_WRITE : CallType.READ, fault.mm(), fault.va());
        } else if (op instanceof Cow.Reuse fault) {
            return page(CallType.POPULATE_WRITE, fault.mm(), fault.va());
        } else if (op instanceof Cow.Copy fault) {
            return page(CallType.POPULATE_WRITE, fault.mm(), fault.va());
        } else if (op instanceof ZeroPage.Cow fault) {
            return page(CallType.POPULATE_WRITE, fault.mm(), fault.va());
        } else if (op instanceof LargeReuse fault) {
            return page(CallType.POPULATE_WRITE, fault.mm(), fault.va());
        } else if (op instanceof Pmd.Reuse fault) {
            return page(CallType.POPULATE_WRITE, fault.mm(), fault.va());
        }
        return null;
    }

    private @Nullable Call other(Op op) {
        if (op instanceof Madvise step) {
            // In the model MADV_PAGEOUT is only a hint; reclaim has its own steps.
            return script.on(CallType.COLD, step.mm(), step.va(), step.len());
        } else if (op instanceof Willneed step) {
            return page(CallType.WILLNEED, step.mm(), step.va());
        } else if (op instanceof Pin step) {
            return page(CallType.PIN, step.mm(), step.va());
        } else if (op instanceof Unpin step) {
            return page(CallType.UNPIN, step.mm(), step.va());
        } else if (op instanceof Punch step) {
            return file(CallType.PUNCH, step.off());
        } else if (op instanceof Shmem.Add step) {
            return file(CallType.FILE_WRITE, step.off());
        } else if (op instanceof Swapoff) {
            return script.global(CallType.SWAPOFF);
        }
        return null;
    }

    private void remap(Mremap step) throws Untranslatable {
        int kept = Math.min(step.len(), step.size());
        if (kept < step.len()) {
            script.add(script.on(CallType.MUNMAP, step.mm(), Va.of(step.va().index() + kept), step.len() - kept));
        }
        Va to = step.to();
        if (to != null || step.size() > kept) {
            script.add(script.on(CallType.MREMAP, step.mm(), step.va(), kept)
                    .with(Arg.TO, (to == null ? step.va() : to).index() * script.scale)
                    .with(Arg.GROW, (step.size() - kept) * script.scale));
        }
    }

    private Call page(CallType type, MmId mm, Va va) {
        return script.on(type, mm, va, 1);
    }

    private Call file(CallType type, Offset offset) {
        return script.global(type).with(Arg.OFF, offset.index() * script.scale).with(Arg.LEN, script.scale);
    }

    private Call granule(Call call, int granule) {
        return granules(call, granule, granule + 1);
    }

    /** Restricts a call to some granules of the model, each of which is an equal share of the real page. */
    private Call granules(Call call, int first, int end) {
        int from = first * Content.GRANULES / bounds.granules();
        return call.with(Arg.GRANULE, from).with(Arg.GRANULES, end * Content.GRANULES / bounds.granules() - from);
    }
}
