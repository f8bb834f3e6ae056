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

/** Maps an operation to the call that performs it: the reverse of {@link CallPlans}. */
public final class OpCalls {
    private OpCalls() {}

    /** Null for the kernel's internal steps, and for some operations that do begin a call, such as {@code Mremap}. */
    public static @Nullable Call of(Op op) {
        return switch (op) {
            case Load o -> callOn(CallType.LOAD, o.mm(), o.va(), /* len= */ 1);
            case Ldg o -> callOn(CallType.LDG, o.mm(), o.va(), /* len= */ 1).with(Arg.GRANULE, o.granule());
            case Store o -> callOn(CallType.STORE, o.mm(), o.va(), /* len= */ 1).with(Arg.DATA, o.data());
            case Stg o ->
                callOn(CallType.STG, o.mm(), o.va(), /* len= */ 1)
                        .with(Arg.GRANULE, o.granule())
                        .with(Arg.TAG, o.tag());
            case Ptrace.Peek o ->
                callOn(CallType.PTRACE_PEEK, o.mm(), o.va(), /* len= */ 1).with(Arg.GRANULE, o.granule());
            case Ptrace.Poke o ->
                callOn(CallType.PTRACE_POKE, o.mm(), o.va(), /* len= */ 1)
                        .with(Arg.GRANULE, o.granule())
                        .with(Arg.TAG, o.tag());
            case GupWrite o ->
                callOn(CallType.VM_WRITE, o.mm(), o.va(), /* len= */ 1).with(Arg.DATA, o.data());
            case Dma o -> callOn(CallType.DMA, o.mm(), o.va(), /* len= */ 1).with(Arg.DATA, o.data());
            default -> systemCall(op);
        };
    }

    private static @Nullable Call systemCall(Op op) {
        return switch (op) {
            case Mmap o -> withProtection(callOn(CallType.MMAP, o.mm(), o.va(), o.len()), o.prot(), o.mte());
            case Shmem.Mmap o ->
                withProtection(callOn(CallType.MMAP, o.mm(), o.va(), o.len()), o.prot(), o.mte())
                        .with(Arg.MAP, "shared")
                        .with(Arg.OFF, o.off().index());
            case Munmap o -> callOn(CallType.MUNMAP, o.mm(), o.va(), o.len());
            case Mprotect o -> withProtection(callOn(CallType.MPROTECT, o.mm(), o.va(), o.len()), o.prot(), o.mte());
            case Madvise o when o.advice() == Advice.DONTNEED -> callOn(CallType.DONTNEED, o.mm(), o.va(), o.len());
            case MadviseFork o -> callOn(CallType.valueOf(o.advice().name()), o.mm(), o.va(), o.len());
            case Mlock o -> callOn(CallType.MLOCK, o.mm(), o.va(), o.len());
            case Munlock o -> callOn(CallType.MUNLOCK, o.mm(), o.va(), o.len());
            case LazyFree.Mark o -> callOn(CallType.FREE, o.mm(), o.va(), /* len= */ 1);
            case Fork o ->
                callOfProcess(CallType.FORK, o.mm()).with(Arg.CHILD, o.child().index());
            case Exit o -> callOfProcess(CallType.EXIT, o.mm());
            default -> null;
        };
    }

    /** For a call without a range: the address and the length are only placeholders. */
    private static Call callOfProcess(CallType type, MmId mm) {
        return callOn(type, mm, Va.of(0), /* len= */ 1);
    }

    private static Call callOn(CallType type, MmId mm, Va va, int len) {
        return Call.of(type).with(Arg.MM, mm.index()).with(Arg.VA, va.index()).with(Arg.LEN, len);
    }

    private static Call withProtection(Call call, Prot prot, boolean mte) {
        return call.with(Arg.PROT, prot.name().toLowerCase(Locale.ROOT)).with(Arg.MTE, mte);
    }
}
