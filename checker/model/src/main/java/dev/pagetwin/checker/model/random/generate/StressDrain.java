package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The drain phase of a {@link StressRun}: removes or replaces all or about half of the pages. That leaves holes in the
 * design's tables, which the next round fills again.
 */
final class StressDrain {
    /** Roughly the most folios of one process that a drain migrates. */
    private static final int MIGRATIONS_PER_DRAIN = 32;

    /** What a drain does to pages in swap. */
    private enum Mode {
        /** The pages are zapped where they are. */
        DISCARD,
        /** The pages are read back, and then zapped. */
        READ,
        /** The pages get other tags, and go to swap again. */
        REWRITE,
        SWAPOFF
    }

    private final StressSize size;
    private final Bounds bounds;
    private final StressFill filler;
    private final LiveRun run;
    private final RandomNumbers random;

    private final RandomGoals goals;

    private final Cleanup cleanup;

    StressDrain(
            StressSize size, StressFill filler, LiveRun run, RandomNumbers random, RandomGoals goals, Cleanup cleanup) {
        this.size = size;
        this.bounds = size.preset().bounds();
        this.filler = filler;
        this.run = run;
        this.random = random;
        this.goals = goals;
        this.cleanup = cleanup;
    }

    void drain(boolean isLastRound) {
        Mode mode = random.pick(List.of(Mode.values()));
        SwapDeviceId swapoffDevice = random.pick(bounds.deviceIds());
        if (size.fillsSwap()) {
            drainSwap(mode, swapoffDevice);
        } else {
            // To "rewrite" a page in memory means to migrate it.
            boolean migratesSome = mode == Mode.REWRITE;
            drainMemory(migratesSome, isLastRound);
        }
    }

    // ---- pages in swap

    private void drainSwap(Mode mode, SwapDeviceId swapoffDevice) {
        boolean hasBegunSwapoff = mode == Mode.SWAPOFF && cleanup.tryWholeCall(new Swapoff(swapoffDevice));
        // Discarding all of swap would leave no saved tags to read back and check.
        boolean mayDrainEverything = mode != Mode.DISCARD;
        boolean drainsEverything = hasBegunSwapoff || (mayDrainEverything && random.oneIn(3));
        for (Va va : addressesToDrain(/* pagesPerUnit= */ 1, drainsEverything)) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                if (filler.isPopulated(mm, va)) {
                    drainSwappedPage(mode, mm, va);
                }
            }
        }
        cleanup.discardResidentPages();
        flushSlotCache();
        cleanup.endSwapoff();
    }

    private void drainSwappedPage(Mode mode, MmId mm, Va va) {
        boolean areAllFramesInUse = run.machine().folios().size() == bounds.pages();
        if (areAllFramesInUse) {
            cleanup.discardResidentPages();
        }
        switch (mode) {
            case DISCARD -> cleanup.discard(mm, va, /* pages= */ 1);
            case READ -> cleanup.readBack(mm, va);
            case REWRITE -> filler.write(mm, va);
            case SWAPOFF -> {
                SlotId slot = KernelGoals.slotAt(run.machine(), mm, va);
                if (slot != null && run.machine().deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF) {
                    // Bring the page back from swap, as try_to_unuse() does.
                    run.takeStepsOf(goals.unuse(mm, va));
                }
            }
        }
    }

    // ---- pages in memory

    /** Drains by contpte blocks, or without contpte by the size of the largest folio. */
    private void drainMemory(boolean migratesSome, boolean isLastRound) {
        int blockPages = bounds.contPtes();
        // The last round drains everything piece by piece, or the end of the run would free it all in a single call.
        boolean drainsEverything = isLastRound || random.oneIn(3);
        int pagesPerMigration = 1 + size.pages() / MIGRATIONS_PER_DRAIN;
        for (Va va : addressesToDrain(blockPages, drainsEverything)) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                Pfn page = run.machine().mm(mm).page(va);
                if (migratesSome && page != null && random.oneIn(pagesPerMigration)) {
                    run.takeStepsOf(goals.migrate(page));
                    cleanup.finishCalls();
                } else if (hasAnyPte(mm, va, blockPages)) {
                    discardBlock(mm, va, blockPages);
                }
            }
        }
        flushSlotCache();
        cleanup.endSwapoff();
    }

    private boolean hasAnyPte(MmId mm, Va first, int pages) {
        return run.machine().mm(mm).firstPopulated(first, first.plus(pages - 1)) != null;
    }

    /** Usually discards one page first, which breaks up the contpte block or the folio. */
    private void discardBlock(MmId mm, Va first, int pages) {
        if (pages > 1 && !random.oneIn(4)) {
            // With the dirty and access flags clear, the hardware can set them during the discard.
            run.takeStepsOf(goals.perhapsMakePtesCleanAndOld(mm, first));
            cleanup.discard(mm, first.plus(random.nextInt(pages)), /* pages= */ 1);
        }
        cleanup.discard(mm, first, pages);
    }

    // ---- for both cases

    private void flushSlotCache() {
        run.machine().slots().forEach((id, slot) -> {
            if (slot.state() == SlotState.IN_SLOT_CACHE) {
                run.takeIfEnabled(new FlushSlot(id));
            }
        });
    }

    private List<Va> addressesToDrain(int pagesPerUnit, boolean everything) {
        List<Va> addresses = new ArrayList<>();
        for (int va = 0; va + pagesPerUnit <= bounds.vas(); va += pagesPerUnit) {
            if (everything || random.nextBoolean()) {
                addresses.add(Va.of(va));
            }
        }
        if (random.nextBoolean()) {
            Collections.shuffle(addresses, random);
        } else if (random.nextBoolean()) {
            Collections.reverse(addresses);
        }
        return addresses;
    }
}
