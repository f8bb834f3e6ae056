package dev.pagetwin.checker.linux.translate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Age;
import dev.pagetwin.spec.op.Cow;
import dev.pagetwin.spec.op.Dma;
import dev.pagetwin.spec.op.Exit;
import dev.pagetwin.spec.op.Fork;
import dev.pagetwin.spec.op.LazyFree;
import dev.pagetwin.spec.op.Ldg;
import dev.pagetwin.spec.op.Load;
import dev.pagetwin.spec.op.Madvise;
import dev.pagetwin.spec.op.Mlock;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Mprotect;
import dev.pagetwin.spec.op.Mremap;
import dev.pagetwin.spec.op.Munlock;
import dev.pagetwin.spec.op.Munmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Pin;
import dev.pagetwin.spec.op.Pmd;
import dev.pagetwin.spec.op.Ptrace;
import dev.pagetwin.spec.op.Punch;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.Stg;
import dev.pagetwin.spec.op.Store;
import dev.pagetwin.spec.op.SwapIn;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.op.TagRange;
import dev.pagetwin.spec.op.Unpin;
import dev.pagetwin.spec.op.Willneed;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The steps that are a single system call or memory access. */
record DirectCalls(Script script, Bounds bounds) {
    /** Adds the calls for a step; false if it is not of this kind. */
    boolean add(Op op) throws Untranslatable {
        if (op instanceof Mremap remap) {
            remap(remap);
            return true;
        }
        Call call = mapping(op);
        call = call == null ? access(op) : call;
        call = call == null ? fault(op) : call;
        call = call == null ? other(op) : call;
        if (call != null) {
            script.add(call);
        }
        return call != null;
    }

    private @Nullable Call mapping(Op op) {
        if (op instanceof Mmap c) {
            return protect(script.on(CallType.MMAP, c.mm(), c.va(), c.len()), c.prot(), c.mte());
        } else if (op instanceof Shmem.Mmap c) {
            return protect(script.on(CallType.MMAP, c.mm(), c.va(), c.len()), c.prot(), c.mte())
                    .with(Arg.MAP, "shared")
                    .with(Arg.OFF, c.off().index() * script.scale);
        } else if (op instanceof Mprotect c) {
            return protect(script.on(CallType.MPROTECT, c.mm(), c.va(), c.len()), c.prot(), c.mte());
        } else if (op instanceof Munmap c) {
            return script.on(CallType.MUNMAP, c.mm(), c.va(), c.len());
        } else if (op instanceof Mlock c) {
            return script.on(CallType.MLOCK, c.mm(), c.va(), c.len());
        } else if (op instanceof Munlock c) {
            return script.on(CallType.MUNLOCK, c.mm(), c.va(), c.len());
        } else if (op instanceof Madvise c) {
            // In the model MADV_PAGEOUT is only a hint; reclaim has its own steps.
            return script.on(
                    c.advice() == Advice.DONTNEED ? CallType.DONTNEED : CallType.COLD, c.mm(), c.va(), c.len());
        } else if (op instanceof LazyFree.Mark c) {
            return page(CallType.FREE, c.mm(), c.va());
        } else if (op instanceof Willneed c) {
            return page(CallType.WILLNEED, c.mm(), c.va());
        }
        return null;
    }

    private @Nullable Call access(Op op) {
        int all = bounds.granules();
        if (op instanceof Store c) {
            return granules(page(CallType.STORE, c.mm(), c.va()), 0, all).with(Arg.DATA, c.data());
        } else if (op instanceof Stg c) {
            return granule(page(CallType.STG, c.mm(), c.va()), c.granule()).with(Arg.TAG, c.tag());
        } else if (op instanceof TagRange c) {
            return granules(
                            page(CallType.STG, c.mm(), c.va()),
                            c.granules().first(all),
                            c.granules().end(all))
                    .with(Arg.TAG, c.tag());
        } else if (op instanceof Ptrace.Poke c) {
            return granule(page(CallType.PTRACE_POKE, c.mm(), c.va()), c.granule())
                    .with(Arg.TAG, c.tag());
        } else if (op instanceof Ptrace.Peek c) {
            return granule(page(CallType.PTRACE_PEEK, c.mm(), c.va()), c.granule());
        } else if (op instanceof Ldg c) {
            return granule(page(CallType.LDG, c.mm(), c.va()), c.granule());
        } else if (op instanceof Load c) {
            return page(CallType.LOAD, c.mm(), c.va());
        } else if (op instanceof Age.Touch c) {
            return page(CallType.LOAD, c.mm(), c.va());
        } else if (op instanceof Dma c) {
            return page(CallType.DMA, c.mm(), c.va()).with(Arg.DATA, c.data());
        }
        return null;
    }

    private @Nullable Call fault(Op op) {
        if (op instanceof ZeroPage.Fault f) {
            return page(CallType.READ, f.mm(), f.va());
        } else if (op instanceof SwapIn.Lookup f) {
            return page(CallType.READ, f.mm(), f.va());
        } else if (op instanceof Shmem.Lookup f) {
            return page(CallType.READ, f.mm(), f.va());
        } else if (op instanceof Shmem.Fault f) {
            return page(f.write() ? CallType.POPULATE_WRITE : CallType.READ, f.mm(), f.va());
        } else if (op instanceof Cow.Reuse f) {
            return page(CallType.POPULATE_WRITE, f.mm(), f.va());
        } else if (op instanceof Cow.Copy f) {
            return page(CallType.POPULATE_WRITE, f.mm(), f.va());
        } else if (op instanceof ZeroPage.Cow f) {
            return page(CallType.POPULATE_WRITE, f.mm(), f.va());
        } else if (op instanceof Pmd.Reuse f) {
            return page(CallType.POPULATE_WRITE, f.mm(), f.va());
        }
        return null;
    }

    private @Nullable Call other(Op op) {
        if (op instanceof Fork c) {
            return Call.of(CallType.FORK)
                    .with(Arg.MM, c.mm().index())
                    .with(Arg.CHILD, c.child().index());
        } else if (op instanceof Exit c) {
            return Call.of(CallType.EXIT).with(Arg.MM, c.mm().index());
        } else if (op instanceof Pin c) {
            return page(CallType.PIN, c.mm(), c.va());
        } else if (op instanceof Unpin c) {
            return page(CallType.UNPIN, c.mm(), c.va());
        } else if (op instanceof Punch c) {
            return file(CallType.PUNCH, c.off());
        } else if (op instanceof Shmem.Add c) {
            return file(CallType.FILE_WRITE, c.off());
        } else if (op instanceof Swapoff) {
            return script.global(CallType.SWAPOFF);
        }
        return null;
    }

    private void remap(Mremap c) throws Untranslatable {
        int kept = Math.min(c.len(), c.size());
        if (kept < c.len()) {
            script.add(script.on(CallType.MUNMAP, c.mm(), Va.of(c.va().index() + kept), c.len() - kept));
        }
        Va to = c.to();
        if (to != null || c.size() > kept) {
            script.add(script.on(CallType.MREMAP, c.mm(), c.va(), kept)
                    .with(Arg.TO, (to == null ? c.va() : to).index() * script.scale)
                    .with(Arg.GROW, (c.size() - kept) * script.scale));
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

    /** A granule of the model is an equal share of the page. */
    private Call granules(Call call, int first, int end) {
        int from = first * Content.GRANULES / bounds.granules();
        return call.with(Arg.GRANULE, from).with(Arg.GRANULES, end * Content.GRANULES / bounds.granules() - from);
    }

    private static Call protect(Call call, Prot prot, boolean mte) {
        return call.with(Arg.PROT, prot == Prot.NONE ? "none" : prot.writable() ? "rw" : "ro")
                .with(Arg.MTE, mte);
    }
}
