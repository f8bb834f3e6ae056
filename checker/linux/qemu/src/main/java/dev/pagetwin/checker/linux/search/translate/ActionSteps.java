package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.DirtyPte;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.access.Smmu;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.fork.Unshare;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.MigrateAlloc;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.tagstorage.TaggedAlloc;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.TagInit;
import dev.pagetwin.spec.op.vma.Zap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Which steps can continue an {@link Action}, and which no program can cause. Any other step is a whole action by
 * itself.
 */
final class ActionSteps {
    private static final Map<Class<?>, List<Class<?>>> LATER_STEPS = new HashMap<>();

    private static final Map<Class<?>, String> IMPOSSIBLE = new HashMap<>();

    static {
        startingWith(Collapse.class).mayContinueWith(Collapse.Copy.class, Collapse.Install.class);
        startingWith(Cow.Copy.class).mayContinueWith(Cow.Map.class);
        startingWith(Exit.class).mayContinueWith(Zap.class, Batch.Zap.class);
        startingWith(Fork.class)
                .mayContinueWith(Fork.CopyPte.class, Batch.Fork.class, ForkCopy.class, ZeroPage.Skip.class);
        startingWith(Madvise.class).mayContinueWith(Zap.class, Batch.Zap.class);
        startingWith(Migrate.Isolate.class)
                .mayContinueWith(
                        Migrate.Unmap.class,
                        Migrate.Copy.class,
                        Migrate.Move.class,
                        Migrate.Remap.class,
                        Migrate.Finish.class,
                        Pmd.Unmap.class,
                        Pmd.Remap.class,
                        SoftOffline.class,
                        Split.class,
                        Pmd.Split.class,
                        ZeroPage.Remap.class);
        startingWith(Mprotect.class)
                .mayContinueWith(Mprotect.ClearTags.class, Mprotect.ChangePte.class, Batch.Protect.class);
        startingWith(Mremap.class)
                .mayContinueWith(
                        Mremap.Clear.class, Mremap.MovePte.class, Batch.Move.class, Zap.class, Batch.Zap.class);
        startingWith(Munmap.class).mayContinueWith(Zap.class, Batch.Zap.class);
        startingWith(Pageout.Isolate.class)
                .mayContinueWith(
                        Pageout.Unmap.class,
                        Pageout.Writepage.class,
                        Pageout.Drop.class,
                        Reclaim.Writeback.class,
                        Reclaim.EndWriteback.class,
                        Reclaim.Isolate.class,
                        Reclaim.Drop.class);
        startingWith(Ptrace.Poke.class).mayContinueWith(Ptrace.Finish.class);
        startingWith(Reclaim.AddToSwap.class)
                .mayContinueWith(
                        Reclaim.Unmap.class,
                        Reclaim.Writeback.class,
                        Reclaim.EndWriteback.class,
                        Reclaim.Isolate.class,
                        Reclaim.Drop.class,
                        Pmd.Split.class,
                        Split.class);
        startingWith(Reclaim.Isolate.class)
                .mayContinueWith(
                        Reclaim.Unmap.class,
                        Reclaim.Writeback.class,
                        Reclaim.EndWriteback.class,
                        Reclaim.Isolate.class,
                        Reclaim.Drop.class,
                        Pmd.Split.class,
                        Split.class);
        startingWith(Shmem.Lookup.class).mayContinueWith(SwapIn.Read.class, Shmem.SwapIn.class);
        startingWith(SwapIn.Lookup.class)
                .mayContinueWith(
                        SwapIn.Read.class,
                        LargeSwapIn.Read.class,
                        SwapIn.Map.class,
                        LargeSwapIn.Map.class,
                        Shmem.SwapIn.class,
                        WritableSwapIn.class);
        startingWith(Swapoff.class)
                .mayContinueWith(Unuse.class, Shmem.Unuse.class, FreeSwap.class, Readahead.class, Swapoff.Finish.class);

        impossible(
                "it needs a race between two steps of a kernel path",
                SwapIn.Retry.class,
                Reclaim.Putback.class,
                Migrate.Undo.class,
                Pageout.Putback.class,
                Collapse.Abort.class,
                SwapInFree.Slot.class,
                SwapInFree.SetPte.class,
                MigrateAlloc.class,
                TagInit.class);
        impossible("no call stores this pattern of tags", TagHeap.class);
        impossible("it is two calls in one step", ReplaceFolio.class);
        impossible("the signal would have to come between two PTEs", Swapoff.Interrupt.class);
        impossible("replay does not turn use_zero_pages on", Ksm.MergeZero.class);
        impossible("it cannot be triggered separately from the fault", DirtyPte.class);
        impossible("it cannot be triggered separately from the pin", Unshare.Reuse.class, Unshare.Copy.class);
        impossible(
                "the guest has no device that walks the page tables of a process", Smmu.Store.class, Smmu.Touch.class);
        impossible("user space does not see accessed bits", Age.Reference.class, Age.Cold.class);
        impossible(
                "no released kernel manages tag storage",
                Storage.Map.class,
                Storage.Reserve.class,
                Storage.Claim.class,
                Storage.Fail.class,
                Storage.Evacuate.class,
                Storage.Pin.class,
                TaggedAlloc.Small.class,
                TaggedAlloc.Large.class);
    }

    private ActionSteps() {}

    private record Row(Class<? extends Op> firstStep) {
        void mayContinueWith(Class<?>... laterSteps) {
            LATER_STEPS.put(firstStep, List.of(laterSteps));
        }
    }

    private static Row startingWith(Class<? extends Op> firstStep) {
        return new Row(firstStep);
    }

    private static void impossible(String reason, Class<?>... steps) {
        for (Class<?> step : steps) {
            IMPOSSIBLE.put(step, reason);
        }
    }

    static boolean mayFollow(Op first, Op step) {
        return LATER_STEPS.getOrDefault(first.getClass(), List.of()).contains(step.getClass());
    }

    static @Nullable String whyImpossible(OpKind kind) {
        return IMPOSSIBLE.get(kind.type());
    }

    static boolean continuesAnAction(OpKind kind) {
        return LATER_STEPS.values().stream().anyMatch(steps -> steps.contains(kind.type()));
    }
}
