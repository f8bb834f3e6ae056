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
 * Supplies the steps of the {@link Activities} that the kernel performs on its own: swap-out, writeback, readahead,
 * swapoff, migration and splitting a folio. A folio is named by its first frame, {@code head}.
 *
 * <p>Each activity is returned as a {@link Goal}. A goal is a function that takes a state of the specification
 * ({@code m} or {@code now}), and returns the next step, or null at the end. Goals are built from these parts:
 *
 * <ul>
 *   <li>{@link Goal#REACHED} has no steps, and stands for "does not apply here".
 *   <li>{@code goalOfOneStep(x, y)} takes a single step: x if that is possible, and else y.
 *   <li>{@code a.then(b)} follows two goals in turn, and {@code a.once()} takes only one step of a goal.
 *   <li>{@code withFreeFrames} finds free frames, and builds a step that uses them.
 * </ul>
 *
 * <p>The goals reuse a freed frame or slot at once, so that a stale reference to it has a visible effect.
 */
final class KernelActivities extends KernelGoals {
    KernelActivities(Bounds bounds) {
        super(bounds, /* allowed= */ op -> true);
    }

    /** The goal of the kernel's activity on the folio or swap slot behind an address. */
    Goal begin(Kind kind, Machine m, MmId mm, Va va) {
        SlotId slot = slotAt(m, mm, va);
        Pfn page = pageAt(m, mm, va);
        if (kind == Kind.SWAPOFF) {
            return swapoff(m, mm, va);
        }
        if (page == null) {
            // The page is not in memory, so only readahead applies.
            return kind == Kind.READAHEAD ? readahead(slot) : Goal.REACHED;
        }
        Pfn head = m.head(page);
        // Leave the folio alone while other work on it is in progress.
        if (Finishing.isBusy(m.folio(head))) {
            return Goal.REACHED;
        }
        return switch (kind) {
            case SWAP_OUT -> swapOutOrPutBack(head);
            case WRITE_BACK -> writeBack(head);
            case FREE_SWAP -> goalOfOneStep(new FreeSwap(head));
            case MIGRATE -> withMigrationEntries(head, allocateAndCopy(m, head));
            case MIGRATE_ALLOCATING_FIRST -> migrateAllocatingFirst(m, head);
            case MIGRATE_AND_UNDO ->
                withMigrationEntries(head, allocateAndCopy(m, head).then(goalOfOneStep(new Migrate.Undo(head))));
            case SPLIT -> m.folio(head).large() ? splitIntoPages(head) : Goal.REACHED;
            default -> Goal.REACHED;
        };
    }

    /** Reads a slot into the swap cache. The goal has no step if the slot is null. */
    private Goal readahead(@Nullable SlotId slot) {
        Goal read =
                now -> slot == null ? null : withFreeFrames(now, /* order= */ 0, frame -> new Readahead(slot, frame));
        return read.once();
    }

    private Goal splitIntoPages(Pfn head) {
        // An even split into folios of order 0. No other task holds a reference (busy), so the split can succeed.
        Op split = new Split(head, /* busy= */ false, /* into= */ 0, /* uneven= */ false);
        return withMigrationEntries(head, goalOfOneStep(split));
    }

    /** The frame that holds the page of an address, in the swap cache, the page cache or a PTE; null if none does. */
    private static @Nullable Pfn pageAt(Machine m, MmId mm, Va va) {
        SlotId slot = slotAt(m, mm, va);
        if (slot != null) {
            return m.cachedAt(slot);
        }
        Offset offset = m.offset(mm, va);
        // Only a shmem page has a file offset.
        return offset == null ? m.mm(mm).page(va) : m.file().resident(offset);
    }

    /**
     * Swaps a folio out, and puts it back if it cannot be freed. {@code Reclaim} has the steps for private memory, and
     * {@code Pageout} has the steps for shmem.
     */
    private Goal swapOutOrPutBack(Pfn head) {
        return swapOut(head).then(goalOfOneStep(new Reclaim.Putback(head), new Pageout.Putback(head)));
    }

    /** Follows a swap-out only until the folio is clean in the swap cache, and then ends the reclaim. */
    private Goal writeBack(Pfn head) {
        Goal swapOut = swapOut(head);
        Goal untilClean = m -> {
            boolean isClean =
                    !m.free(head) && m.folio(head).cached() && !m.folio(head).dirty();
            return isClean ? null : swapOut.next(m);
        };
        // One of these steps ends the reclaim and leaves the folio in memory.
        return untilClean.then(
                goalOfOneStep(new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head)));
    }

    /** If the page has a swap slot: begins or continues a swapoff, brings the page back, and turns swap on again. */
    private Goal swapoff(Machine m, MmId mm, Va va) {
        SwapDeviceId device = SwapDeviceId.FIRST;
        if (slotAt(m, mm, va) == null) {
            return Goal.REACHED;
        }
        // This goal removes the first folio from the swap cache that can be removed.
        Goal freeSwap = now -> {
            Op[] removals = now.folios().keys().stream().map(FreeSwap::new).toArray(Op[]::new);
            return firstPossible(now, removals);
        };
        return goalOfOneStep(new Swapoff(device))
                .then(unuse(mm, va))
                .then(freeSwap.once())
                .then(goalOfOneStep(new Swapoff.Finish(device)))
                .then(goalOfOneStep(new Swapon(device)));
    }

    /** A migration that isolates the folio and allocates its destination, before it unmaps and copies the folio. */
    private Goal migrateAllocatingFirst(Machine m, Pfn head) {
        Goal allocate = now -> withFreeFrames(now, m.folio(head).order(), to -> new MigrateAlloc(head, to));
        Goal copy = now -> {
            boolean awaitsCopy = !now.free(head) && now.folio(head).awaitsCopy();
            return awaitsCopy
                    ? firstPossible(now, new Migrate.Copy(head, now.folio(head).destination()))
                    : null;
        };
        // withMigrationEntries() skips its own Isolate step here, because the folio is isolated already.
        return goalOfOneStep(new Migrate.Isolate(head)).then(allocate.once()).then(withMigrationEntries(head, copy));
    }

    /** The one step of a migration that allocates the destination and copies the folio to it. */
    private Goal allocateAndCopy(Machine m, Pfn head) {
        Goal copy = now -> withFreeFrames(now, m.folio(head).order(), to -> new Migrate.Copy(head, to));
        return copy.once();
    }

    /** Isolates a folio, replaces its PTEs by migration entries, follows {@code work}, and maps the folio again. */
    private Goal withMigrationEntries(Pfn head, Goal work) {
        // This goal takes one Unmap step for each PTE that maps the folio.
        Goal unmapEverywhere = m -> firstPossibleAtMappings(m, head, Migrate.Unmap::new);
        return goalOfOneStep(new Migrate.Isolate(head))
                .then(unmapEverywhere)
                .then(work)
                .then(this::stepToEndMigration);
    }

    /** The next step towards unlocking any folio that a migration has locked, or null if there is no such step. */
    private @Nullable Op stepToEndMigration(Machine m) {
        for (Pfn head : m.folios().keys()) {
            Op stepToUnlock = m.folio(head).lock() == FolioLock.MIGRATION ? folioStep(m, head) : null;
            if (stepToUnlock != null) {
                return stepToUnlock;
            }
        }
        return null;
    }
}
