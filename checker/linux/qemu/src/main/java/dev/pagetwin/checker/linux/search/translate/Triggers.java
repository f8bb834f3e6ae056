package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Provokes what no system call requests directly, such as reclaim. The kernel is free not to react, so
 * {@link Script#expect} often records what the page tables must show. Pages and orders are the model's.
 */
record Triggers(Script script, Capabilities kernel, Action action) {
    static final String NO_CALL = "no system call starts it";

    /** @throws Untranslatable if no system call starts it */
    void provoke() throws Untranslatable {
        Op op = action.firstStep();
        if (op instanceof FreeSwap || op instanceof FlushSlot || op instanceof Ksm.Protect) {
            // No call forces these steps, but the kernel may take them by itself.
            script.caveats.add(Ops.kindOf(op).name() + " left to the kernel");
            return;
        }
        if (op instanceof Swapon) {
            // No call is needed, since a program's SWAPOFF call switches the device on again itself.
            return;
        }
        boolean provoked = tryProvokeFolioStep(op) || tryProvokeSwapStep(op);
        if (!provoked) {
            throw action.cannotBeCaused(NO_CALL);
        }
    }

    private boolean tryProvokeFolioStep(Op op) throws Untranslatable {
        switch (op) {
            case Fault step -> {
                // A write is used where possible, since a read would map the zero page.
                CallType access = isWritable(step.mm(), step.va()) ? CallType.POPULATE_WRITE : CallType.READ;
                script.add(script.callOn(access, step.mm(), step.va(), /* len= */ 1));
            }
            case Large.Fault step -> provokeLargeFault(step.mm(), step.va(), step.order());
            case Pmd.Fault step -> provokeLargeFault(step.mm(), step.va(), modelPmdOrder());
            case Pmd.Split step -> {
                // MADV_DONTFORK on one page splits the VMA, which splits the PMD but not the folio. MADV_DOFORK then
                // clears the flag again.
                script.add(script.callOn(CallType.DONTFORK, step.mm(), step.va(), /* len= */ 1));
                script.add(script.callOn(CallType.DOFORK, step.mm(), step.va(), /* len= */ 1));
            }
            case Collapse step -> {
                script.add(script.callOn(CallType.COLLAPSE, step.mm(), step.va(), 1 << step.order()));
                script.expect(action, StepEffect.Kind.PMD);
            }
            case Migrate.Isolate step -> provokeMigrationOrSplit(firstRangeOrThrow(rangesMappingFolioOf(step.page())));
            case Ksm.Merge step -> {
                // Offer both pages to KSM: the page that stays, and the page that is merged into it.
                script.add(script.callOn(CallType.KSM, firstRangeOrThrow(rangesMappingFolioOf(step.page()))));
                script.add(script.callOn(CallType.KSM, step.mm(), step.va(), /* len= */ 1));
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private boolean tryProvokeSwapStep(Op op) throws Untranslatable {
        switch (op) {
            case Reclaim.AddToSwap step -> provokeReclaim(rangesMappingFolioOf(step.page()));
            case Reclaim.Isolate step -> provokeReclaim(rangesMappingFolioOf(step.page()));
            case Pageout.Isolate step -> provokeReclaim(rangesMappingFolioOf(step.page()));
            case LazyFree.Discard step ->
                provokeReclaim(List.of(new Range(step.mm().index(), step.va().index(), /* len= */ 1)));
            case Batch.Discard step -> provokeReclaim(List.of(rangeOfFolioAt(step.mm(), step.va())));
            case Batch.Free step -> script.add(script.callOn(CallType.FREE, rangeOfFolioAt(step.mm(), step.va())));
            case Readahead step -> {
                List<Range> usersOfSlot = rangesWhere((mm, va) -> isSwappedTo(step.slot(), mm, va));
                script.add(script.callOn(CallType.WILLNEED, firstRangeOrThrow(usersOfSlot)));
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private void provokeLargeFault(MmId mm, Va va, int order) throws Untranslatable {
        if (!isWritable(mm, va)) {
            throw action.cannotBeCaused("only a write allocates a large folio");
        }
        int realOrder = script.realOrder(order);
        script.add(script.callByAnyProcess(CallType.THP).with(Arg.ORDER, realOrder));
        int folioPages = 1 << order;
        Va alignedStart = Va.of(va.index() - va.index() % folioPages);
        // Store data other than zero, since a later split would replace pages of zeros with the zero page.
        int nonZeroByte = Arg.DATA.max();
        script.add(script.callOn(CallType.STORE, mm, alignedStart, folioPages).with(Arg.DATA, nonZeroByte));
        if (realOrder == kernel.pmdOrder()) {
            script.expect(action, StepEffect.Kind.PMD);
        }
        if (modelHasContptes() && realOrder >= kernel.contOrder() && action.firstStep() instanceof Large.Fault) {
            script.expect(action, StepEffect.Kind.CONTPTE);
        }
        // A THP call without an order disables large folios again.
        script.add(script.callByAnyProcess(CallType.THP));
    }

    /** In the specification, a split begins with the same step as a migration. The later steps tell them apart. */
    private void provokeMigrationOrSplit(Range folio) throws Untranslatable {
        Split split = action.findStep(Split.class);
        if (split == null) {
            provokeMigration(folio);
        } else if (split.uneven()) {
            throw action.cannotBeCaused("the executor has no non-uniform split");
        } else {
            int orderOfPieces = split.into();
            // Order 0 means small pages on the real kernel too, so it is not scaled.
            int realOrder = orderOfPieces == 0 ? 0 : script.realOrder(orderOfPieces);
            script.add(script.callOn(CallType.SPLIT, folio).with(Arg.ORDER, realOrder));
        }
    }

    /** Takes two calls, so that the page tables recorded after them show the old frames and the new. */
    private void provokeMigration(Range folio) throws Untranslatable {
        CallType move;
        if (action.findStep(SoftOffline.class) != null) {
            script.add(script.callOn(CallType.INSPECT, folio));
            move = CallType.SOFT_OFFLINE;
        } else {
            // An earlier step may have left the folio on node 1. So bring it to node 0, which is the default.
            script.add(script.callOn(CallType.MIGRATE, folio));
            move = CallType.MIGRATE;
        }
        script.add(script.callOn(move, folio).with(Arg.NODE, 1));
        script.expect(action, StepEffect.Kind.MIGRATED);
        if (action.findStep(Pmd.Split.class) != null) {
            script.caveats.add("pmd.split left to the kernel");
        }
    }

    private void provokeReclaim(List<Range> ranges) throws Untranslatable {
        pageOut(ranges);
        expectReclaimed(ranges);
        if (action.isFinished()) {
            faultInPagesThatModelKeeps();
        }
    }

    /**
     * {@code MADV_PAGEOUT} skips a folio with several mappings, cannot reach an unmapped one, and leaves a folio in the
     * swap cache if the I/O is asynchronous. Then the whole cgroup may have to be reclaimed too.
     */
    private void pageOut(List<Range> ranges) throws Untranslatable {
        for (Range range : ranges) {
            script.add(script.callOn(CallType.PAGEOUT, range));
        }
        boolean mustLeaveSwapCache = script.hasAsynchronousSwap() && action.findStep(Reclaim.Drop.class) != null;
        boolean isSharedOrUnmapped = ranges.size() != 1;
        if (isSharedOrUnmapped || mustLeaveSwapCache) {
            script.reclaimAll();
        }
    }

    /**
     * A counterexample may end in the middle of a reclaim. The real kernel cannot, and must then reclaim every range.
     */
    private void expectReclaimed(List<Range> ranges) throws Untranslatable {
        for (Range range : ranges) {
            script.add(script.callOn(CallType.INSPECT, range));
            boolean modelKeepsPages = action.isFinished() && isMappedAfterwards(MmId.of(range.mm()), Va.of(range.va()));
            if (!modelKeepsPages) {
                script.expect(action, StepEffect.Kind.RECLAIMED);
            }
        }
    }

    /** Undoes the real reclaim where it may have taken more pages than the model's. */
    private void faultInPagesThatModelKeeps() throws Untranslatable {
        List<Range> stillMappedInModel = rangesWhere(this::isMappedAfterwards);
        for (Range range : stillMappedInModel) {
            script.add(script.callOn(CallType.POPULATE_READ, range));
        }
    }

    private Range firstRangeOrThrow(List<Range> ranges) throws Untranslatable {
        if (ranges.isEmpty()) {
            throw action.cannotBeCaused("no process maps the page");
        }
        return ranges.get(0);
    }

    /** In the model, a PMD maps a folio of the largest order. */
    private int modelPmdOrder() {
        return action.before().bounds().order();
    }

    private boolean modelHasContptes() {
        int ptesPerBlock = action.before().bounds().cont();
        return ptesPerBlock > 1;
    }

    // A call needs addresses, so these find the ones that map a page or a swap slot around the action.

    private List<Range> rangesMappingFolioOf(Pfn page) {
        List<Pfn> folio = action.before().pagesOf(page);
        return rangesWhere((mm, va) ->
                action.before().mm(mm).ptes().get(va) instanceof Pte.Present pte && folio.contains(pte.page()));
    }

    private Range rangeOfFolioAt(MmId mm, Va va) {
        Range singlePage = new Range(mm.index(), va.index(), 1);
        Pfn page = action.before().mm(mm).page(va);
        if (page == null) {
            return singlePage;
        }
        // The ranges ascend, so the first that ends after the address contains it.
        return rangesMappingFolioOf(page).stream()
                .filter(range -> range.mm() == mm.index() && range.va() + range.len() > va.index())
                .findFirst()
                .orElse(singlePage);
    }

    private List<Range> rangesWhere(BiPredicate<MmId, Va> test) {
        List<Range> ranges = new ArrayList<>();
        for (MmId mm : action.before().mms().keys()) {
            ranges.addAll(Script.ranges(mm.index(), action.before().bounds().vas(), va -> test.test(mm, Va.of(va))));
        }
        return ranges;
    }

    private boolean isMappedAfterwards(MmId mm, Va va) {
        return action.after().mm(mm).page(va) != null;
    }

    private boolean isWritable(MmId mm, Va va) {
        return action.before().mm(mm).vmas().at(va).prot().writable();
    }

    /** For an anonymous page the PTE records the slot, and for a file page the page cache does. */
    private boolean isSwappedTo(SlotId slot, MmId mm, Va va) {
        Machine machine = action.before();
        var vma = machine.mm(mm).vmas().get(va);
        Offset offset = vma == null ? null : vma.offset();
        if (offset == null) {
            return machine.mm(mm).ptes().get(va) instanceof Pte.Swap pte
                    && pte.slot().equals(slot);
        }
        return machine.file().entries().get(offset) instanceof FileEntry.Swapped entry
                && entry.slot().equals(slot);
    }
}
