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
 * The drain phase of a {@link StressRun}: discards, reads or rewrites all or about half of the pages of every process.
 * That leaves holes in the tables of the implementation under test, which the next round fills again. A stress run
 * fills either swap or memory, and {@link #drainSwap} and {@link #drainMemory} handle the two cases.
 *
 * <p>A <em>goal</em> is an action of several steps, such as "swap this folio out". {@link LiveRun#takeStepsOf} takes
 * those steps, and returns whether they all succeeded.
 */
final class StressDrain {
    /** A drain that rewrites memory migrates at most about this many pages of each process, and discards the rest. */
    private static final int MIGRATIONS_PER_DRAIN = 32;

    /** What the drain phase of a round does to the pages. */
    private enum Mode {
        /** The pages are zapped where they are. */
        DISCARD,
        /** The pages are read back, and then zapped. */
        READ,
        /** The pages get other tags, and go to swap again or migrate. */
        REWRITE,
        /** swapoff brings the pages back. */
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

    /** Drains the pages of every process, and then ends any swapoff. */
    void drain(boolean isLastRound) {
        Mode mode = random.pick(List.of(Mode.values()));
        SwapDeviceId device = random.pick(bounds.deviceIds());
        boolean hasBegunSwapoff = mode == Mode.SWAPOFF && size.fillsSwap() && cleanup.makeCall(new Swapoff(device));
        // The last round frees all resident memory piece by piece, because the final cleanup would free it in a single
        // call. A run that fills swap does not need this, because the cleanup reads swap back page by page.
        boolean emptiesMemory = !size.fillsSwap() && isLastRound;
        // Discarding all of swap would leave no saved tags to read back and check.
        boolean leavesPagesToRead = size.fillsSwap() && mode == Mode.DISCARD;
        // Swap is drained page by page, and memory by whole contpte blocks.
        int pagesPerUnit = size.fillsSwap() ? 1 : bounds.contPtes();
        boolean drainsEverything = hasBegunSwapoff || emptiesMemory || (!leavesPagesToRead && random.oneIn(3));
        for (Va va : addressesToDrain(pagesPerUnit, drainsEverything)) {
            for (MmId mm : run.machine().mms().keys()) {
                if (run.isOver()) {
                    return;
                }
                if (!size.fillsSwap()) {
                    drainMemory(mode, mm, va, pagesPerUnit);
                } else if (filler.isPopulated(mm, va)) {
                    drainSwap(mode, mm, va);
                }
            }
        }
        if (size.fillsSwap()) {
            cleanup.discardResidentPages();
        }
        flushSlotCache();
        cleanup.endSwapoff();
    }

    /** Releases the freed swap slots that still wait in the slot cache. */
    private void flushSlotCache() {
        run.machine().slots().forEach((id, slot) -> {
            if (slot.state() == SlotState.IN_SLOT_CACHE) {
                run.takeIfEnabled(new FlushSlot(id));
            }
        });
    }

    /**
     * Divides the address space into units of {@code pagesPerUnit} pages, and lists the first address of every unit, or
     * of about half of the units. The list is in rising, falling or random order.
     */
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

    /**
     * Drains {@code pages} resident pages from an address on: now and then by migrating, and otherwise by discarding
     * them.
     */
    private void drainMemory(Mode mode, MmId mm, Va va, int pages) {
        Pfn page = run.machine().mm(mm).page(va);
        int migratesOneIn = 1 + size.pages() / MIGRATIONS_PER_DRAIN;
        if (mode == Mode.REWRITE && page != null && random.oneIn(migratesOneIn)) {
            run.takeStepsOf(goals.migrate(page));
            cleanup.finishCalls();
        } else if (hasAnyPte(mm, va, pages)) {
            if (pages > 1 && !random.oneIn(4)) {
                // Sometimes make the PTEs clean and old first, so that the hardware's updates can race with the
                // discard.
                run.takeStepsOf(goals.perhapsMakePtesCleanAndOld(mm, va));
                // Discard one page first, which breaks up its contpte block or folio.
                cleanup.discard(mm, va.plus(random.nextInt(pages)), /* pages= */ 1);
            }
            cleanup.discard(mm, va, pages);
        }
    }

    private boolean hasAnyPte(MmId mm, Va first, int pages) {
        return run.machine().mm(mm).firstPopulated(first, first.plus(pages - 1)) != null;
    }

    /** Drains one page of a run that fills swap. If all frames are in use, it first frees them. */
    private void drainSwap(Mode mode, MmId mm, Va va) {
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
}
