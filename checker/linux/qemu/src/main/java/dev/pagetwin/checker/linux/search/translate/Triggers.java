package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Range;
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
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * Makes a real kernel do something that no system call requests directly, such as reclaim or the allocation of a large
 * folio. The {@link Action} to provoke is a group of steps from a counterexample. The calls that provoke it are
 * appended to the {@link Script}, the program that is being built.
 *
 * <p>The kernel is free not to react to these calls. So {@link Script#expect} often records what the page tables must
 * show after them. For example, a collapse becomes {@code MADV_COLLAPSE}, and a PMD mapping is expected afterwards.
 *
 * <p>Pages and orders here are those of the <em>model</em>, the specification's small machine. The script scales them
 * to real ones.
 */
record Triggers(Script script, Capabilities kernel, Action action) {
    /** The reason that is given for an action which cannot be provoked. */
    static final String NO_CALL = "no system call starts it";

    /**
     * Appends the calls that provoke the action.
     *
     * @throws Untranslatable if no system call starts it
     */
    void add() throws Untranslatable {
        Op op = action.firstStep();
        if (op instanceof FreeSwap || op instanceof FlushSlot || op instanceof Ksm.Protect) {
            // No call forces these steps. The kernel may take them by itself, and the report says that they are not
            // guaranteed.
            script.caveats.add(Ops.kindOf(op).name() + " left to the kernel");
            return;
        }
        if (addFolioTrigger(op)) {
            return;
        }
        if (addSwapTrigger(op)) {
            return;
        }
        throw action.impossible(NO_CALL);
    }

    /** Provokes a fault, split, collapse, migration or merge. Returns false for any other step. */
    private boolean addFolioTrigger(Op op) throws Untranslatable {
        if (op instanceof Fault step) {
            // A write is used where possible, since a read would map the zero page.
            CallType access = mappings().isWritable(step.mm(), step.va()) ? CallType.POPULATE_WRITE : CallType.READ;
            script.add(script.callOn(access, step.mm(), step.va(), /* len= */ 1));
        } else if (op instanceof Large.Fault step) {
            addLargeFault(step.mm(), step.va(), step.order());
        } else if (op instanceof Pmd.Fault step) {
            // The model's largest order is the order of a PMD.
            addLargeFault(step.mm(), step.va(), action.before().bounds().order());
        } else if (op instanceof Pmd.Split step) {
            // MADV_DONTFORK on one page splits the VMA, which splits the PMD but not the folio. MADV_DOFORK then
            // restores the flag.
            script.add(script.callOn(CallType.DONTFORK, step.mm(), step.va(), /* len= */ 1));
            script.add(script.callOn(CallType.DOFORK, step.mm(), step.va(), /* len= */ 1));
        } else if (op instanceof Collapse step) {
            script.add(script.callOn(CallType.COLLAPSE, step.mm(), step.va(), 1 << step.order()));
            script.expect(action, StepEffect.Kind.PMD);
        } else if (op instanceof Migrate.Isolate step) {
            addMigrationOrSplit(firstOf(mappings().rangesMappingFolioOf(step.page())));
        } else if (op instanceof Ksm.Merge step) {
            // Offer both pages to KSM: the page that stays, and the page that is merged into it.
            script.add(script.callOn(CallType.KSM, firstOf(mappings().rangesMappingFolioOf(step.page()))));
            script.add(script.callOn(CallType.KSM, step.mm(), step.va(), /* len= */ 1));
        } else {
            return false;
        }
        return true;
    }

    /** Provokes reclaim, {@code MADV_FREE} or readahead. Returns false for any other step. */
    private boolean addSwapTrigger(Op op) throws Untranslatable {
        if (op instanceof Reclaim.AddToSwap step) {
            addReclaim(mappings().rangesMappingFolioOf(step.page()));
        } else if (op instanceof Reclaim.Isolate step) {
            addReclaim(mappings().rangesMappingFolioOf(step.page()));
        } else if (op instanceof Pageout.Isolate step) {
            addReclaim(mappings().rangesMappingFolioOf(step.page()));
        } else if (op instanceof LazyFree.Discard step) {
            addReclaim(List.of(new Range(step.mm().index(), step.va().index(), 1)));
        } else if (op instanceof Batch.Discard step) {
            addReclaim(List.of(mappings().rangeOfFolioAt(step.mm(), step.va())));
        } else if (op instanceof Batch.Free step) {
            script.add(script.callOn(CallType.FREE, mappings().rangeOfFolioAt(step.mm(), step.va())));
        } else if (op instanceof Readahead step) {
            List<Range> usersOfSlot =
                    mappings().rangesWhere((mm, va) -> mappings().isSwappedTo(step.slot(), mm, va));
            script.add(script.callOn(CallType.WILLNEED, firstOf(usersOfSlot)));
        } else {
            // Swapon counts as handled, but needs no call. A program's SWAPOFF call switches the device on again
            // itself.
            return op instanceof Swapon;
        }
        return true;
    }

    /** Provokes a large fault: enables THP of this order, stores to the whole folio, and disables THP again. */
    private void addLargeFault(MmId mm, Va va, int order) throws Untranslatable {
        if (!mappings().isWritable(mm, va)) {
            throw action.impossible("only a write allocates a large folio");
        }
        int realOrder = script.realOrder(order);
        script.add(script.callByAnyProcess(CallType.THP).with(Arg.ORDER, realOrder));
        int folioPages = 1 << order;
        Va alignedStart = Va.of(va.index() - va.index() % folioPages);
        // Store data other than zero, since a later split would replace pages of zeros with the zero page.
        script.add(script.callOn(CallType.STORE, mm, alignedStart, folioPages).with(Arg.DATA, Arg.DATA.max()));
        if (realOrder == kernel.pmdOrder()) {
            script.expect(action, StepEffect.Kind.PMD);
        }
        boolean modelHasContptes = action.before().bounds().cont() > 1;
        if (modelHasContptes && realOrder >= kernel.contOrder() && action.firstStep() instanceof Large.Fault) {
            script.expect(action, StepEffect.Kind.CONTPTE);
        }
        // A THP call without an order disables large folios again.
        script.add(script.callByAnyProcess(CallType.THP));
    }

    /** Provokes an action that begins by isolating a folio: a migration, a soft offline, or a split. */
    private void addMigrationOrSplit(Range folio) throws Untranslatable {
        Split split = action.findStep(Split.class);
        if (split == null) {
            addMigration(folio);
        } else if (split.uneven()) {
            throw action.impossible("the executor has no non-uniform split");
        } else {
            // into() is the order of the pieces. Order 0 means small pages on the real kernel too, so it is not scaled.
            int realOrder = split.into() == 0 ? 0 : script.realOrder(split.into());
            script.add(script.callOn(CallType.SPLIT, folio).with(Arg.ORDER, realOrder));
        }
    }

    /** Provokes a migration to NUMA node 1, or a soft offline. Either must move the folio to other page frames. */
    private void addMigration(Range folio) throws Untranslatable {
        boolean offline = action.findStep(SoftOffline.class) != null;
        // The page tables are recorded after each call, so the first call shows the page frames before the move. For a
        // migration, it also brings the folio to node 0, since an earlier step may have left it on node 1.
        script.add(script.callOn(offline ? CallType.INSPECT : CallType.MIGRATE, folio));
        // The second call moves the folio.
        script.add(script.callOn(offline ? CallType.SOFT_OFFLINE : CallType.MIGRATE, folio)
                .with(Arg.NODE, 1));
        script.expect(action, StepEffect.Kind.MIGRATED);
        if (action.findStep(Pmd.Split.class) != null) {
            script.caveats.add("pmd.split left to the kernel");
        }
    }

    /**
     * Provokes the reclaim of a folio that these ranges map. Each range gets {@code MADV_PAGEOUT}. That call skips
     * a folio with several mappings, cannot reach an unmapped folio, and leaves a folio in the swap cache if the I/O is
     * asynchronous. In these cases the whole cgroup is reclaimed too.
     */
    private void addReclaim(List<Range> ranges) throws Untranslatable {
        for (Range range : ranges) {
            script.add(script.callOn(CallType.PAGEOUT, range));
        }
        boolean mustLeaveSwapCache = script.hasAsynchronousSwap() && action.findStep(Reclaim.Drop.class) != null;
        boolean isSharedOrUnmapped = ranges.size() != 1;
        if (isSharedOrUnmapped || mustLeaveSwapCache) {
            script.reclaimAll();
        }
        for (Range range : ranges) {
            // INSPECT only looks at the range. It is the call after which the page tables are checked.
            script.add(script.callOn(CallType.INSPECT, range));
            // An action is unfinished if the counterexample ends in the middle of it. The real kernel goes on.
            boolean modelKeepsPages =
                    action.isFinished() && mappings().staysMapped(MmId.of(range.mm()), Va.of(range.va()));
            if (!modelKeepsPages) {
                script.expect(action, StepEffect.Kind.RECLAIMED);
            }
        }
        if (action.isFinished()) {
            // The real reclaim may have taken pages that stay mapped in the model, so these pages are faulted in again.
            for (Range range : mappings().rangesWhere(mappings()::staysMapped)) {
                script.add(script.callOn(CallType.POPULATE_READ, range));
            }
        }
    }

    private Range firstOf(List<Range> ranges) throws Untranslatable {
        if (ranges.isEmpty()) {
            throw action.impossible("no process maps the page");
        }
        return ranges.get(0);
    }

    private ActionMappings mappings() {
        return new ActionMappings(action);
    }
}
