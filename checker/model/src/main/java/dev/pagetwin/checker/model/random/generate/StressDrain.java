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
 * The drain phase of a {@link StressRun}, which is a long random test that fills and drains a machine in rounds. This
 * phase discards, reads or rewrites all or about half of the pages of every process. That leaves holes in the tables of
 * the implementation under test, which the next round fills again.
 *
 * <p>A stress run either swaps its pages out (it <em>fills swap</em>) or keeps them resident. {@link #drainSwap} and
 * {@link #drainMemory} handle the two cases.
 *
 * <p>A <em>goal</em> is an action of several steps, such as "swap this folio out". {@link LiveRun#takeStepsOf} takes
 * those steps.
 */
final class StressDrain {
    /** In mode {@code REWRITE}, about this many resident pages of each process are migrated at most. */
    private static final int MIGRATIONS_PER_DRAIN = 32;

    /**
     * What the drain phase does to pages in swap. Resident pages are discarded in every mode, except that
     * {@code REWRITE} migrates some.
     */
    private enum Mode {
        /** The pages are zapped where they are. */
        DISCARD,
        /** The pages are read back, and then zapped. */
        READ,
        /** The pages get other tags, and go to swap again. */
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

    /** Makes whole system calls. At the end of the run, it also reads back and frees all memory. */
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
        // The final cleanup would free all resident memory in a single call. To test freeing it piece by piece, the
        // last round does that first. (Swap needs no such help, because the cleanup reads it back page by page.)
        boolean mustEmptyMemory = !size.fillsSwap() && isLastRound;
        // Discarding all of swap would leave no saved tags to read back and check.
        boolean mustLeaveSomePages = size.fillsSwap() && mode == Mode.DISCARD;
        // Swap is drained page by page, and memory by whole contpte blocks.
        int pagesPerUnit = size.fillsSwap() ? 1 : bounds.contPtes();
        boolean drainsEverything = hasBegunSwapoff || mustEmptyMemory || (!mustLeaveSomePages && random.oneIn(3));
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
     * Discards {@code pages} resident pages from an address on. In mode {@code REWRITE}, sometimes migrates the folio
     * at that address instead.
     */
    private void drainMemory(Mode mode, MmId mm, Va va, int pages) {
        Pfn page = run.machine().mm(mm).page(va);
        int migratesOneIn = 1 + size.pages() / MIGRATIONS_PER_DRAIN;
        if (mode == Mode.REWRITE && page != null && random.oneIn(migratesOneIn)) {
            run.takeStepsOf(goals.migrate(page));
            cleanup.finishCalls();
        } else if (hasAnyPte(mm, va, pages)) {
            if (pages > 1 && !random.oneIn(4)) {
                // Sometimes clear the dirty and access flags, so that the hardware can set them during the discard.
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
