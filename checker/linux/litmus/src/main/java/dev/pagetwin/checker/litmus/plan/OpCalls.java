package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Maps an operation of the specification to the call of a litmus test that performs it. A call is a system call or a
 * memory access. For example, the operation {@code Munmap} maps to the call {@code munmap}.
 *
 * <p>This is the reverse of {@link CallPlans}, which turns a call into operations. A unit test checks the round trip:
 * running the call on the model performs the original operation with the same arguments, unless that would change
 * nothing.
 */
public final class OpCalls {
    private OpCalls() {}

    /**
     * Returns the call that performs an operation, or that begins with it. Returns null for the kernel's internal
     * steps, and for some operations that do begin a call, such as {@code Mremap}.
     */
    public static @Nullable Call of(Op op) {
        if (op instanceof Load o) {
            return callOn(CallType.LOAD, o.mm(), o.va(), /* len= */ 1);
        } else if (op instanceof Ldg o) {
            return callOn(CallType.LDG, o.mm(), o.va(), /* len= */ 1).with(Arg.GRANULE, o.granule());
        } else if (op instanceof Store o) {
            return callOn(CallType.STORE, o.mm(), o.va(), /* len= */ 1).with(Arg.DATA, o.data());
        } else if (op instanceof Stg o) {
            return callOn(CallType.STG, o.mm(), o.va(), /* len= */ 1)
                    .with(Arg.GRANULE, o.granule())
                    .with(Arg.TAG, o.tag());
        } else if (op instanceof Ptrace.Peek o) {
            return callOn(CallType.PTRACE_PEEK, o.mm(), o.va(), /* len= */ 1).with(Arg.GRANULE, o.granule());
        } else if (op instanceof Ptrace.Poke o) {
            return callOn(CallType.PTRACE_POKE, o.mm(), o.va(), /* len= */ 1)
                    .with(Arg.GRANULE, o.granule())
                    .with(Arg.TAG, o.tag());
        } else if (op instanceof GupWrite o) {
            return callOn(CallType.VM_WRITE, o.mm(), o.va(), /* len= */ 1).with(Arg.DATA, o.data());
        } else if (op instanceof Dma o) {
            return callOn(CallType.DMA, o.mm(), o.va(), /* len= */ 1).with(Arg.DATA, o.data());
        }
        return systemCall(op);
    }

    private static @Nullable Call systemCall(Op op) {
        if (op instanceof Mmap o) {
            return withProtection(callOn(CallType.MMAP, o.mm(), o.va(), o.len()), o.prot(), o.mte());
        } else if (op instanceof Shmem.Mmap o) {
            return withProtection(callOn(CallType.MMAP, o.mm(), o.va(), o.len()), o.prot(), o.mte())
                    .with(Arg.MAP, "shared")
                    .with(Arg.OFF, o.off().index());
        } else if (op instanceof Munmap o) {
            return callOn(CallType.MUNMAP, o.mm(), o.va(), o.len());
        } else if (op instanceof Mprotect o) {
            return withProtection(callOn(CallType.MPROTECT, o.mm(), o.va(), o.len()), o.prot(), o.mte());
        } else if (op instanceof Madvise o && o.advice() == Advice.DONTNEED) {
            return callOn(CallType.DONTNEED, o.mm(), o.va(), o.len());
        } else if (op instanceof MadviseFork o) {
            return callOn(CallType.valueOf(o.advice().name()), o.mm(), o.va(), o.len());
        } else if (op instanceof Mlock o) {
            return callOn(CallType.MLOCK, o.mm(), o.va(), o.len());
        } else if (op instanceof Munlock o) {
            return callOn(CallType.MUNLOCK, o.mm(), o.va(), o.len());
        } else if (op instanceof LazyFree.Mark o) {
            return callOn(CallType.FREE, o.mm(), o.va(), /* len= */ 1);
        } else if (op instanceof Fork o) {
            return callOfProcess(CallType.FORK, o.mm())
                    .with(Arg.CHILD, o.child().index());
        } else if (op instanceof Exit o) {
            return callOfProcess(CallType.EXIT, o.mm());
        }
        return null;
    }

    /** A call that takes no range. The address and the length are only placeholders. */
    private static Call callOfProcess(CallType type, MmId mm) {
        return callOn(type, mm, Va.of(0), /* len= */ 1);
    }

    /** A call by the process {@code mm} on {@code len} pages from {@code va} on. */
    private static Call callOn(CallType type, MmId mm, Va va, int len) {
        return Call.of(type).with(Arg.MM, mm.index()).with(Arg.VA, va.index()).with(Arg.LEN, len);
    }

    private static Call withProtection(Call call, Prot prot, boolean mte) {
        return call.with(Arg.PROT, prot.name().toLowerCase(Locale.ROOT)).with(Arg.MTE, mte);
    }
}
