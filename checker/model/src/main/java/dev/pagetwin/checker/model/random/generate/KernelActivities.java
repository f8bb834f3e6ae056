package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.MigrateAlloc;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The {@link Activities} that the kernel performs on its own. The goals reuse a freed frame or slot at once, so that a
 * stale reference to it has a visible effect.
 */
final class KernelActivities extends KernelGoals {
    KernelActivities(Bounds bounds) {
        super(bounds, /* allowed= */ _ -> true);
    }

    Goal goalOf(Kind kind, Machine m, MmId mm, Va va) {
        if (kind == Kind.SWAPOFF) {
            return swapoffAndOn(m, mm, va);
        }
        Pfn page = pageAt(m, mm, va);
        if (page == null) {
            // The page is not in memory, so only readahead applies.
            SlotId slot = slotAt(m, mm, va);
            return kind == Kind.READAHEAD && slot != null ? readahead(slot) : Goal.REACHED;
        }
        Pfn head = m.head(page);
        // Leave the folio alone while other work on it is in progress.
        if (Finishing.isBusy(m.folio(head))) {
            return Goal.REACHED;
        }
        int order = m.folio(head).order();
        return switch (kind) {
            case SWAP_OUT -> swapOutOrPutBack(head);
            case WRITE_BACK -> writeBack(head);
            case FREE_SWAP -> goalOfOneStep(new FreeSwap(head));
            case MIGRATE -> whileUnmapped(head, allocateAndCopy(head, order));
            case MIGRATE_ALLOCATING_FIRST -> migrateAllocatingFirst(head, order);
            case MIGRATE_AND_UNDO -> migrateAndUndo(head, order);
            case SPLIT -> m.folio(head).large() ? splitIntoPages(head) : Goal.REACHED;
            default -> Goal.REACHED;
        };
    }

    private static @Nullable Pfn pageAt(Machine m, MmId mm, Va va) {
        SlotId slot = slotAt(m, mm, va);
        if (slot != null) {
            return m.cachedAt(slot);
        }
        Offset offset = m.offset(mm, va);
        // Only a shmem page has a file offset.
        return offset == null ? m.mm(mm).page(va) : m.file().resident(offset);
    }

    // ---- swap

    private Goal readahead(SlotId slot) {
        Goal read = m -> withFreeFrames(m, /* order= */ 0, frame -> new Readahead(slot, frame));
        return read.once();
    }

    private Goal swapOutOrPutBack(Pfn head) {
        return swapOut(head).then(goalOfOneStep(new Reclaim.Putback(head), new Pageout.Putback(head)));
    }

    /** Follows a swap-out only until the folio is clean in the swap cache, and then ends the reclaim. */
    private Goal writeBack(Pfn head) {
        Goal swapOut = swapOut(head);
        Goal untilClean = m -> isCleanInSwapCache(m, head) ? null : swapOut.next(m);
        // One of these steps ends the reclaim and leaves the folio in memory.
        Goal endReclaim =
                goalOfOneStep(new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        return untilClean.then(endReclaim);
    }

    private static boolean isCleanInSwapCache(Machine m, Pfn head) {
        return !m.free(head) && m.folio(head).cached() && !m.folio(head).dirty();
    }

    private Goal swapoffAndOn(Machine m, MmId mm, Va va) {
        if (slotAt(m, mm, va) == null) {
            return Goal.REACHED;
        }
        SwapDeviceId device = SwapDeviceId.FIRST;
        // Swapoff also empties the swap cache. Remove one folio, which need not be the folio at this address.
        Goal removeFromSwapCache = this::stepToRemoveAnyFolioFromSwapCache;
        return goalOfOneStep(new Swapoff(device))
                .then(unuse(mm, va))
                .then(removeFromSwapCache.once())
                .then(goalOfOneStep(new Swapoff.Finish(device)))
                .then(goalOfOneStep(new Swapon(device)));
    }

    private @Nullable Op stepToRemoveAnyFolioFromSwapCache(Machine m) {
        Op[] removals = m.folios().keys().stream().map(FreeSwap::new).toArray(Op[]::new);
        return firstPossible(m, removals);
    }

    // ---- migration and splitting

    private Goal whileUnmapped(Pfn head, Goal work) {
        Goal unmapEverywhere = m -> firstPossibleAtMappings(m, head, Migrate.Unmap::new);
        return goalOfOneStep(new Migrate.Isolate(head))
                .then(unmapEverywhere)
                .then(work)
                .then(this::stepToEndMigration);
    }

    private Goal allocateAndCopy(Pfn head, int order) {
        Goal copy = m -> withFreeFrames(m, order, destination -> new Migrate.Copy(head, destination));
        return copy.once();
    }

    private Goal migrateAndUndo(Pfn head, int order) {
        Goal undo = goalOfOneStep(new Migrate.Undo(head));
        return whileUnmapped(head, allocateAndCopy(head, order).then(undo));
    }

    private Goal migrateAllocatingFirst(Pfn head, int order) {
        Goal allocate = m -> withFreeFrames(m, order, destination -> new MigrateAlloc(head, destination));
        Goal copy = m -> stepToCopyToAllocatedFolio(m, head);
        // whileUnmapped() skips its own Isolate step here, because the folio is isolated already.
        return goalOfOneStep(new Migrate.Isolate(head)).then(allocate.once()).then(whileUnmapped(head, copy));
    }

    private @Nullable Op stepToCopyToAllocatedFolio(Machine m, Pfn head) {
        if (m.free(head) || !m.folio(head).awaitsCopy()) {
            return null;
        }
        return firstPossible(m, new Migrate.Copy(head, m.folio(head).destination()));
    }

    private Goal splitIntoPages(Pfn head) {
        // No other task holds a reference, so the split can succeed.
        Op split = new Split(head, /* busy= */ false, /* into= */ 0, /* uneven= */ false);
        return whileUnmapped(head, goalOfOneStep(split));
    }

    private @Nullable Op stepToEndMigration(Machine m) {
        for (Pfn head : m.folios().keys()) {
            Op step = m.folio(head).lock() == FolioLock.MIGRATION ? stepTowardsUnlocking(m, head) : null;
            if (step != null) {
                return step;
            }
        }
        return null;
    }
}
