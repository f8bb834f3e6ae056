package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ends a run: finishes the calls, reads every page back, and frees everything. A design may hold tags anywhere while a
 * page is in transit, so many losses show only when it is mapped again, and leaks only when swap is empty.
 *
 * <p>Like the progress checks of the exhaustive search, the cleanup also uses operations that the preset disables. A
 * stress run uses its parts between rounds.
 */
public final class Cleanup {
    private static final int GRANULES_LOADED = 4;

    private final LiveRun run;
    private final KernelGoals goals;

    public Cleanup(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.goals = goals;
    }

    /**
     * Ends a run of given steps. The cleanup depends on nothing but their last state, so they get one verdict from
     * every front end.
     *
     * @throws IllegalStateException as {@link #append} does
     */
    public static void end(LiveRun run) {
        of(run).append();
    }

    /** The cleanup that makes no random choice. */
    public static Cleanup of(LiveRun run) {
        return new Cleanup(run, new KernelGoals(run.machine().bounds(), run::allows));
    }

    /** Names the calls, pages and slots that a cleanup would still have to finish or free. */
    public static List<String> leftOver(Machine m) {
        List<String> left = new ArrayList<>(Finishing.unfinished(m));
        left.addAll(Teardown.allocated(m));
        return left;
    }

    /**
     * Takes the steps of the cleanup, as far as the run's limit and restriction let it.
     *
     * @throws IllegalStateException if the cleanup finds no way on. Its steps follow the specification, so that is no
     *     bug of a design
     */
    public void append() {
        run.checkState();
        appendKeeping(null);
    }

    /**
     * The cleanup without its first comparison, for a run that goes on afterwards.
     *
     * @param survivor the process that is to remain, or null for the last
     * @throws IllegalStateException as {@link #append} does
     */
    public void appendKeeping(@Nullable MmId survivor) {
        finishCalls();
        require(!run.machine().mms().any(mm -> mm.call() != null), "finish its calls");
        List<Offset> unread = new ArrayList<>(run.machine().file().entries().keys());
        // The resident pages come first, since they may have to make room for the others.
        readMappings(/* inSwap= */ false, unread);
        readMappings(/* inSwap= */ true, unread);
        for (MmId mm : run.machine().mms().keys()) {
            if (survivor != null && !mm.equals(survivor)) {
                call(new Exit(mm));
            }
        }
        tearDownUntil(op -> op instanceof Punch);
        readShmemBack(unread);
        tearDown();
        endSwapoff();
        reuseTagStorage(block -> true);
        run.catchUp();
        require(leftOver(run.machine()).isEmpty(), "free everything");
    }

    private void require(boolean done, String task) {
        if (!done && !run.isOver() && !run.wasRestricted()) {
            throw new IllegalStateException("the cleanup of a run cannot " + task + " after step "
                    + run.ops().size() + ", in " + run.machine().bounds() + "; left: "
                    + String.join(", ", leftOver(run.machine())) + ". A step is missing in KernelGoals or Teardown");
        }
    }

    /** Ends every call and all work on folios, also what fails. A swapoff goes on. */
    public void finishCalls() {
        boolean finished = false;
        while (!finished && !run.isOver()) {
            finished = run.reach(goals.finish());
        }
    }

    /** Reads the pages of all VMAs that are, or are not, in swap. Removes those of shmem from {@code unread}. */
    private void readMappings(boolean inSwap, List<Offset> unread) {
        for (MmId mm : run.machine().mms().keys()) {
            for (Va va : run.machine().mm(mm).vmas().keys()) {
                if (!run.isOver() && inSwap == (KernelGoals.slotAt(run.machine(), mm, va) != null)) {
                    Offset offset = run.machine().offset(mm, va);
                    if (read(mm, va) && offset != null) {
                        unread.remove(offset);
                    }
                }
            }
        }
    }

    /**
     * Returns whether a page is mapped at the address in the end. One for which no frame can be freed stays in swap,
     * where its saved tags are judged.
     */
    private boolean read(MmId mm, Va va) {
        if (run.isOver()) {
            return false;
        }
        readBack(mm, va);
        if (isOutOfReach(mm, va) && Finishing.isOutOfMemory(run.machine())) {
            releaseHeldPages();
            readBack(mm, va);
        }
        require(!isOutOfReach(mm, va) || lacksMemory(mm, va), "read every page");
        if (run.twin().comparison() == Compare.RESULTS) {
            load(mm, va);
        }
        return !run.isOver() && run.machine().mm(mm).mapped(va) != null;
    }

    /** Undoes what keeps {@link #discardResidentPages} from freeing a frame: pins, mlock, and the page cache. */
    private void releaseHeldPages() {
        for (MmId mm : run.machine().mms().keys()) {
            run.machine().mm(mm).pins().keys().forEach(va -> call(new Unpin(mm, va)));
            run.machine().mm(mm).vmas().forEach((va, vma) -> {
                if (vma.locked()) {
                    call(new Munlock(mm, va, 1));
                }
            });
        }
        for (Offset offset : run.machine().file().entries().keys()) {
            if (run.machine().file().resident(offset) != null) {
                call(new Punch(offset));
            }
        }
    }

    /**
     * Whether a page cannot get a frame, or the tag storage that it waits for. Offline pages and data in tag storage
     * can cause that.
     */
    private boolean lacksMemory(MmId mm, Va va) {
        return Finishing.isOutOfMemory(run.machine())
                || run.machine().mm(mm).ptes().get(va) instanceof Pte.Present entry && entry.waits();
    }

    /** Maps the shmem pages that no process has mapped. The resident ones come first, and make room for the others. */
    private void readShmemBack(List<Offset> offsets) {
        MmId mm = run.machine().mms().keys().get(0);
        Va va = Va.of(0);
        offsets.sort(Comparator.comparing(offset -> run.machine().file().swapped(offset) != null));
        for (Offset offset : offsets) {
            SharedFile file = run.machine().file();
            if (file.entries().has(offset)
                    && call(new Shmem.Mmap(
                            mm,
                            va,
                            1,
                            offset,
                            Prot.RW,
                            /* mte= */ !file.ghost().at(offset).tags().isZero()))) {
                run.reach(goals.access(mm, va, /* write= */ false));
                read(mm, va);
                call(new Munmap(mm, va, 1));
                call(new Punch(offset));
            }
        }
    }

    private void load(MmId mm, Va va) {
        run.takeIfEnabled(new Load(mm, va));
        for (int granule = 0;
                granule < Math.min(GRANULES_LOADED, run.machine().bounds().granules());
                granule++) {
            run.takeIfEnabled(new Ldg(mm, va, granule));
        }
    }

    /** Makes a page accessible. That is enough where states are compared, since those have all tags of such a page. */
    public void readBack(MmId mm, Va va) {
        if (run.isOver() || !isOutOfReach(mm, va)) {
            return;
        }
        Vma vma = run.machine().mm(mm).vmas().at(va);
        if (run.machine().swapoffRunning()) {
            run.reach(goals.unuse(mm, va));
        }
        if (!vma.prot().readable()) {
            call(new Mprotect(mm, va, 1, Prot.RO, vma.mte()));
        }
        if (!run.reach(goals.access(mm, va, /* write= */ false))) {
            discardResidentPages();
            run.reach(goals.access(mm, va, /* write= */ false));
        }
        finishCalls();
    }

    /** Whether the page at an address is in swap, waits for tag storage, or has {@code PROT_NONE}. */
    private boolean isOutOfReach(MmId mm, Va va) {
        Machine m = run.machine();
        return m.mm(mm).ptes().get(va) instanceof Pte.Present entry
                        && (entry.waits() || !entry.prot().readable())
                || KernelGoals.slotAt(m, mm, va) != null;
    }

    /** Swap can hold more pages than memory, so the pages that were read make room for the others. */
    public void discardResidentPages() {
        finishCalls();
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
                finishCalls();
            }
        }
    }

    /** Frees the pages and swap entries of a range, and keeps its VMAs. */
    public void discard(MmId mm, Va va, int pages) {
        Offset offset = run.machine().offset(mm, va);
        call(offset == null ? new Madvise(mm, va, pages, Advice.DONTNEED) : new Punch(offset));
    }

    /** Runs a call to its end, if it is possible. Returns whether it began. */
    public boolean call(Op first) {
        boolean began = run.takeIfEnabled(first);
        finishCalls();
        return began;
    }

    /** Frees all memory. Only the last process remains, without VMAs. */
    public void tearDown() {
        tearDownUntil(op -> false);
    }

    private void tearDownUntil(Predicate<Op> stopsBefore) {
        Op op = Teardown.next(run.machine());
        while (op != null && !stopsBefore.test(op) && (call(wholeRange(op)) || call(op))) {
            op = Teardown.next(run.machine());
        }
    }

    /** Teardown unmaps single pages, which would take thousands of steps in a stress run. */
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
    public void endSwapoff() {
        for (SwapDeviceId device : run.machine().bounds().deviceIds()) {
            run.takeIfEnabled(new Swapoff.Finish(device));
            run.takeIfEnabled(new Swapoff.Interrupt(device));
            run.takeIfEnabled(new Swapon(device));
        }
    }

    /** A design may keep idle blocks of tag storage. It must give each of them up when data needs it. */
    public void reuseTagStorage(Predicate<Pfn> blocks) {
        if (!run.machine().managed()) {
            return;
        }
        MmId mm = run.machine().mms().keys().get(0);
        List<Va> addresses = run.machine().bounds().vaIds().stream()
                .filter(address -> !run.machine().mm(mm).vmas().has(address))
                .toList();
        List<Va> mapped = new ArrayList<>();
        for (Region region : run.machine().bounds().regions()) {
            for (int first = 0; first < region.tagPages(); first += region.blockPages()) {
                Pfn block = Pfn.of(region.tagStart() + first);
                if (blocks.test(block)) {
                    List<Pfn> frames = goals.framesForData(region.blockPages()).stream()
                            .limit(addresses.size())
                            .map(block::plus)
                            .toList();
                    while (mapped.size() < frames.size()) {
                        mapped.add(addresses.get(mapped.size()));
                        call(new Mmap(mm, mapped.get(mapped.size() - 1), 1, Prot.RW, /* mte= */ false));
                    }
                    storeData(mm, mapped, frames);
                }
            }
        }
        mapped.forEach(va -> call(new Munmap(mm, va, 1)));
    }

    /**
     * Each store dirties the block again, if the design has cleaned it at an allocation or at the free of another
     * frame.
     */
    private void storeData(MmId mm, List<Va> addresses, List<Pfn> frames) {
        List<Va> populated = new ArrayList<>();
        for (int i = 0; i < frames.size(); i++) {
            if (call(new Fault(mm, addresses.get(i), /* write= */ true, frames.get(i)))) {
                populated.add(addresses.get(i));
            }
        }
        for (Va va : populated) {
            run.takeIfEnabled(new Store(mm, va, 0));
            discard(mm, va, 1);
        }
    }
}
