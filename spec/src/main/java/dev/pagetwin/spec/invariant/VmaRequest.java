package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a system call asks of the VMAs: apply {@code change} to each of the {@code len} pages from {@code first}. This
 * record shares no code with the operations, so it cannot repeat their mistakes.
 */
record VmaRequest(MmId mm, Va first, int len, Change change) {
    /** Maps the old VMA of the range's page number {@code i} to the requested VMA. Null stands for no VMA. */
    interface Change {
        @Nullable
        Vma apply(@Nullable Vma old, int i);
    }

    @Nullable
    Vma vmaAt(Va va, @Nullable Vma old) {
        return change.apply(old, va.index() - first.index());
    }

    /** The request that the operation makes in state {@code m}. Null if it makes none, or is an mremap that moves. */
    static @Nullable VmaRequest of(Op op, Machine m) {
        return switch (op) {
            case Mmap call ->
                fillHoles(call.mm(), call.va(), call.len(), newVma(call.prot(), call.mte(), /* offset= */ null));
            case Shmem.Mmap call ->
                fillHoles(call.mm(), call.va(), call.len(), newVma(call.prot(), call.mte(), call.off()));
            case Munmap call -> remove(call.mm(), call.va(), call.len());
            case Exit call -> remove(call.mm(), Va.of(0), m.bounds().vas());
            case Fork call
            when m.alive(call.mm()) -> {
                Mm parent = m.mm(call.mm());
                yield new VmaRequest(call.child(), Va.of(0), m.bounds().vas(), (_, i) -> inherited(parent, Va.of(i)));
            }
            case Mremap call when call.to() == null && m.alive(call.mm()) -> resizeInPlace(call, m);
            case Mprotect call -> changeExisting(call.mm(), call.va(), call.len(), old -> withProtection(old, call));
            case Mlock call ->
                changeExisting(call.mm(), call.va(), call.len(), old -> withLock(old, /* locked= */ true));
            case Munlock call ->
                changeExisting(call.mm(), call.va(), call.len(), old -> withLock(old, /* locked= */ false));
            case MadviseFork call ->
                changeExisting(call.mm(), call.va(), call.len(), old -> withAdvice(old, call.advice()));
            default -> null;
        };
    }

    // ---- The kinds of request

    /** Maps a range whose first page has {@code firstVma}. A page that has a VMA already keeps it. */
    private static VmaRequest fillHoles(MmId mm, Va first, int len, Vma firstVma) {
        return new VmaRequest(mm, first, len, (old, i) -> old == null ? advancedBy(firstVma, i) : old);
    }

    private static VmaRequest remove(MmId mm, Va first, int len) {
        return new VmaRequest(mm, first, len, (_, _) -> null);
    }

    private static VmaRequest resizeInPlace(Mremap call, Machine m) {
        int oldLen = call.len();
        int newLen = call.size();
        Vma firstVma = m.mm(call.mm()).vmas().get(call.va());
        if (firstVma != null && newLen > oldLen) {
            return fillHoles(call.mm(), call.va(), newLen, firstVma);
        }
        return new VmaRequest(call.mm(), call.va(), oldLen, (old, i) -> i < newLen ? old : null);
    }

    private static VmaRequest changeExisting(MmId mm, Va first, int len, UnaryOperator<Vma> change) {
        return new VmaRequest(mm, first, len, (old, _) -> old == null ? null : change.apply(old));
    }

    // ---- The VMA of one page

    private static Vma newVma(Prot prot, boolean mte, @Nullable Offset offset) {
        return new Vma(prot, mte, offset, /* locked= */ false, /* dontCopy= */ false, /* wipeOnFork= */ false);
    }

    /** The attributes that the same VMA has {@code pages} pages further on: only the file offset differs. */
    static Vma advancedBy(Vma vma, int pages) {
        Offset first = vma.offset();
        Offset offset = first == null ? null : first.plus(pages);
        return new Vma(vma.prot(), vma.mte(), offset, vma.locked(), vma.dontCopy(), vma.wipeOnFork());
    }

    /** The child's VMA after a fork. A child inherits neither memory locks nor {@code MADV_DONTFORK} ranges. */
    private static @Nullable Vma inherited(Mm parent, Va va) {
        Vma vma = parent.vmas().get(va);
        return vma == null || vma.dontCopy() ? null : withLock(vma, /* locked= */ false);
    }

    private static Vma withProtection(Vma vma, Mprotect call) {
        boolean mte = call.mte() || vma.mte(); // mprotect cannot clear VM_MTE
        return new Vma(call.prot(), mte, vma.offset(), vma.locked(), vma.dontCopy(), vma.wipeOnFork());
    }

    private static Vma withLock(Vma vma, boolean locked) {
        return new Vma(vma.prot(), vma.mte(), vma.offset(), locked, vma.dontCopy(), vma.wipeOnFork());
    }

    private static Vma withAdvice(Vma vma, ForkAdvice advice) {
        boolean dontCopy = advice == ForkAdvice.DONTFORK || (vma.dontCopy() && advice != ForkAdvice.DOFORK);
        boolean wipe = advice == ForkAdvice.WIPEONFORK || (vma.wipeOnFork() && advice != ForkAdvice.KEEPONFORK);
        return new Vma(vma.prot(), vma.mte(), vma.offset(), vma.locked(), dontCopy, wipe);
    }
}
