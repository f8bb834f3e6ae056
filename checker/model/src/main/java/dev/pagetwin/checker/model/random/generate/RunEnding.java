package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.FreeSwap;
import dev.pagetwin.spec.op.Ldg;
import dev.pagetwin.spec.op.Load;
import dev.pagetwin.spec.op.Madvise;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Mprotect;
import dev.pagetwin.spec.op.Munmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Punch;
import dev.pagetwin.spec.op.Store;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.op.Swapon;
import dev.pagetwin.spec.op.Teardown;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Ends a run: finishes the calls, reads every page back, and frees everything. A design may hold tags anywhere while a
 * page is in transit, so many losses show only when it is mapped again, and leaks only when swap is empty.
 *
 * <p>Like the progress checks of the exhaustive search, the ending also uses operations that the preset disables.
 */
final class RunEnding {
    private static final int GRANULES_LOADED = 4;

    private final LiveRun run;
    private final Goals goals;

    RunEnding(LiveRun run, Goals goals) {
        this.run = run;
        this.goals = goals;
    }

    /** Takes the steps of the ending, as far as the run's limit and restriction let it. */
    void append() {
        run.compare();
        run.finishCalls(goals);
        for (MmId mm : run.machine().mms().keys()) {
            for (Va va : run.machine().mm(mm).vmas().keys()) {
                readBack(mm, va);
                if (run.comparesOnlyResults()) {
                    load(mm, va);
                }
            }
        }
        tearDown();
        endSwapoff();
        reuseTagStorage(block -> true);
    }

    private void load(MmId mm, Va va) {
        run.takeIfEnabled(new Load(mm, va));
        for (int granule = 0;
                granule < Math.min(GRANULES_LOADED, run.machine().bounds().granules());
                granule++) {
            run.takeIfEnabled(new Ldg(mm, va, granule));
        }
    }

    /** Maps a page. That is enough where states are compared, since those have all tags of every mapped page. */
    void readBack(MmId mm, Va va) {
        Machine m = run.machine();
        boolean waits = m.mm(mm).ptes().get(va) instanceof Pte.Present entry && entry.waits();
        if (run.isOver() || !waits && Goals.slotAt(m, mm, va) == null) {
            return;
        }
        if (m.swapoffRunning()) {
            run.reach(goals.unuse(mm, va));
        }
        if (!m.mm(mm).vmas().at(va).prot().readable()) {
            call(new Mprotect(mm, va, 1, Prot.RO, m.mm(mm).vmas().at(va).mte()));
        }
        if (!run.reach(goals.access(mm, va, /* write= */ false))) {
            discardResidentPages();
            run.reach(goals.access(mm, va, /* write= */ false));
        }
        run.finishCalls(goals);
    }

    /** Swap can hold more pages than memory, so the pages that were read make room for the others. */
    void discardResidentPages() {
        run.finishCalls(goals);
        for (MmId mm : run.machine().mms().keys()) {
            for (Va va : run.machine().bounds().vaIds()) {
                if (!run.isOver() && run.machine().mm(mm).present(va) != null) {
                    discard(mm, va, 1);
                }
            }
        }
        for (Pfn page : run.machine().folios().keys()) {
            if (!run.machine().free(page)
                    && run.machine().folio(page).cached()
                    && !run.takeIfEnabled(new FreeSwap(page))) {
                run.reach(goals.swapOut(page));
                run.finishCalls(goals);
            }
        }
    }

    /** Frees the pages and swap entries of a range, and keeps its VMAs. */
    void discard(MmId mm, Va va, int pages) {
        Offset offset = run.machine().offset(mm, va);
        call(offset == null ? new Madvise(mm, va, pages, Advice.DONTNEED) : new Punch(offset));
    }

    /** Runs a call to its end, if it is possible. Returns whether it began. */
    boolean call(Op first) {
        boolean began = run.takeIfEnabled(first);
        run.finishCalls(goals);
        return began;
    }

    /** Frees all memory. Only the last process remains, without VMAs. */
    void tearDown() {
        Op op = Teardown.next(run.machine());
        while (op != null && (call(wholeRange(op)) || call(op))) {
            op = Teardown.next(run.machine());
        }
    }

    /** Teardown unmaps single pages, which would take thousands of steps in a wave. */
    private Op wholeRange(Op op) {
        if (!(op instanceof Munmap munmap)) {
            return op;
        }
        Machine m = run.machine();
        int pages = 1;
        while (m.bounds().inRange(munmap.va(), pages + 1)
                && m.mm(munmap.mm()).vmas().has(munmap.va().plus(pages))) {
            pages++;
        }
        return new Munmap(munmap.mm(), munmap.va(), pages);
    }

    /** Completes or interrupts a swapoff, and enables every device again. */
    void endSwapoff() {
        for (SwapDeviceId device : run.machine().bounds().deviceIds()) {
            run.takeIfEnabled(new Swapoff.Finish(device));
            run.takeIfEnabled(new Swapoff.Interrupt(device));
            run.takeIfEnabled(new Swapon(device));
        }
    }

    /** A design may keep idle blocks of tag storage. It must give each of them up when data needs it. */
    void reuseTagStorage(Predicate<Pfn> blocks) {
        if (!run.machine().managed()) {
            return;
        }
        MmId mm = run.machine().mms().keys().get(0);
        Va va = run.machine().bounds().vaIds().stream()
                .filter(address -> !run.machine().mm(mm).vmas().has(address))
                .findFirst()
                .orElse(null);
        if (va == null || !call(new Mmap(mm, va, 1, Prot.RW, /* mte= */ false))) {
            return;
        }
        for (Pfn frame : run.machine().bounds().pfns()) {
            if (Objects.equals(frame, run.machine().blockAround(frame))
                    && blocks.test(frame)
                    && call(new Fault(mm, va, /* write= */ true, frame))) {
                // The store dirties the block again if the design has cleaned it at the allocation.
                run.takeIfEnabled(new Store(mm, va, 0));
                discard(mm, va, 1);
            }
        }
        call(new Munmap(mm, va, 1));
    }
}
