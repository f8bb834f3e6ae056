package dev.pagetwin.spec.op;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.access.*;
import dev.pagetwin.spec.op.compound.*;
import dev.pagetwin.spec.op.fork.*;
import dev.pagetwin.spec.op.large.*;
import dev.pagetwin.spec.op.migrate.*;
import dev.pagetwin.spec.op.shmem.*;
import dev.pagetwin.spec.op.swap.*;
import dev.pagetwin.spec.op.tagstorage.*;
import dev.pagetwin.spec.op.vma.*;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One atomic step of the kernel or of a program. Each operation is a record with two methods: {@link #guard} says
 * whether the step can be taken in a state ({@link Machine}), and {@link #step} gives its result and the next state.
 * Every choice that the kernel makes, such as which frame it allocates, is a component of the record. So a step is
 * deterministic, in both specification and implementation.
 *
 * <p>The order of the {@code permits} clause matters: an exhaustive search tries the operations in that order.
 */
@API(status = API.Status.EXPERIMENTAL, since = "1.0")
public sealed interface Op
        permits Mmap,
                Munmap,
                Mprotect,
                Mremap,
                Madvise,
                Store,
                Stg,
                Fork,
                Exit,
                Swapon,
                Swapoff,
                Load,
                Ldg,
                Zap,
                Mprotect.ClearTags,
                Mprotect.ChangePte,
                Mremap.Clear,
                Mremap.MovePte,
                Fork.CopyPte,
                Fault,
                Large.Fault,
                Cow.Reuse,
                Cow.Copy,
                Cow.Map,
                SwapIn.Lookup,
                SwapIn.Read,
                SwapIn.Map,
                SwapIn.Retry,
                Reclaim.AddToSwap,
                Reclaim.Isolate,
                Reclaim.Unmap,
                Reclaim.Writeback,
                Reclaim.EndWriteback,
                Reclaim.Drop,
                Reclaim.Putback,
                Readahead,
                FreeSwap,
                FlushSlot,
                Unuse,
                Swapoff.Finish,
                Swapoff.Interrupt,
                Migrate.Isolate,
                Migrate.Unmap,
                Migrate.Copy,
                Migrate.Move,
                Migrate.Undo,
                Migrate.Remap,
                Migrate.Finish,
                Shmem.Mmap,
                Punch,
                Shmem.Add,
                Shmem.Fault,
                Shmem.Lookup,
                Shmem.SwapIn,
                Shmem.Unuse,
                Pageout.Isolate,
                Pageout.Unmap,
                Pageout.Writepage,
                Pageout.Putback,
                ZeroPage.Fault,
                ZeroPage.Cow,
                ZeroPage.Remap,
                LazyFree.Mark,
                LazyFree.Discard,
                Ksm.Protect,
                Ksm.Merge,
                Ksm.MergeZero,
                Split,
                Collapse,
                Collapse.Copy,
                Collapse.Install,
                Collapse.Abort,
                Ptrace.Peek,
                Ptrace.Poke,
                Ptrace.Finish,
                SoftOffline,
                Pin,
                Unpin,
                Dma,
                Unshare.Reuse,
                Unshare.Copy,
                ForkCopy,
                Mlock,
                Munlock,
                Willneed,
                Pmd.Fault,
                Pmd.Split,
                Pmd.Unmap,
                Pmd.Remap,
                Pmd.Reuse,
                Batch.Fork,
                Batch.Zap,
                Batch.Move,
                Batch.Protect,
                Batch.Free,
                Batch.Discard,
                Smmu.Store,
                Smmu.Touch,
                Age.Touch,
                Age.Reference,
                Age.Cold,
                Storage.Map,
                Storage.Reserve,
                Storage.Claim,
                Storage.Fail,
                Storage.Evacuate,
                Storage.Pin,
                MadviseFork,
                LargeSwapIn.Read,
                LargeSwapIn.Map,
                TagRange,
                SwapInFree.Slot,
                SwapInFree.SetPte,
                MigrateAlloc,
                TaggedAlloc.Small,
                TaggedAlloc.Large,
                TagInit,
                WritableSwapIn,
                LargeReuse,
                TagHeap,
                ReplaceFolio,
                GupWrite,
                DirtyPte,
                Pageout.Drop,
                ZeroPage.Skip,
                Raced,
                Bulk {

    /**
     * Returns the first precondition that fails, or null if the step can be taken. The operation's addresses, frames
     * and other arguments must exist in a machine of this size.
     */
    @Nullable
    Rejection guard(Machine m);

    /**
     * The result and next state. Call only if {@link #guard} returns null.
     *
     * @throws IllegalStateException if called although the guard rejects the step, and a PTE, page or call that the
     *     step needs is missing
     */
    Outcome step(Machine m);

    /** Takes the step if its guard allows it. Otherwise returns the rejection and the unchanged state. */
    default Outcome apply(Machine m) {
        Rejection rejection = guard(m);
        return rejection == null ? step(m) : new Outcome(new Result.Rejected(rejection), m);
    }

    /**
     * An argument of an operation that injects allocation failures into the step, like {@code /proc/PID/fail-nth}. If
     * the step makes fewer than {@code nth} allocations, none fails.
     *
     * @param nth the number of the first allocation that fails, counted from 1; or 0 if none fails
     * @param lasting whether all later allocations of the step fail too
     */
    record Alloc(int nth, boolean lasting) {
        public static final Alloc OK = new Alloc(0, /* lasting= */ false);

        /** Every allocation fails. */
        public static final Alloc FAILS = failsFrom(1);

        /** The highest {@code nth} that a counterexample file may contain. */
        public static final int MAX_NTH = 999;

        /** Only the nth allocation fails. */
        public static Alloc failsAt(int nth) {
            return new Alloc(nth, /* lasting= */ false);
        }

        /** The nth allocation fails, and all after it. */
        public static Alloc failsFrom(int nth) {
            return new Alloc(nth, /* lasting= */ true);
        }

        /** Whether any allocation is to fail. */
        public boolean injects() {
            return nth > 0;
        }

        /** Whether an allocation fails in a step that makes this number of allocations. */
        public boolean failsAmong(int allocations) {
            return injects() && nth <= allocations;
        }

        /** The text in counterexample files: {@code ok}, {@code fails}, {@code fails-at-2} or {@code fails-from-2}. */
        @Override
        public String toString() {
            if (!injects()) {
                return "ok";
            }
            return equals(FAILS) ? "fails" : (lasting ? "fails-from-" : "fails-at-") + nth;
        }
    }
}
