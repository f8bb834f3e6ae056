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
 * Helps to turn a run of the <em>model</em>, the specification's small machine, into a {@link Script} of system calls
 * for a real kernel. An {@link Op} is one step of the model, and an {@link Action} is the steps that the kernel takes
 * for one cause. {@code action.before()} and {@code action.after()} are the model's states around the action.
 *
 * <p>{@link DirectCalls} handles the actions that correspond to one system call. This class handles the others, such as
 * reclaim or the allocation of a large folio, by appending calls that provoke them. The kernel is free not to react. So
 * {@link Script#expect} often records which effect must be seen after the calls.
 *
 * <p>Pages and orders here are those of the model, and the script scales them to real ones. {@code script.on(type, mm,
 * va, n)} makes a call by the process {@code mm} on {@code n} pages from {@code va}. {@code action.find(type)} returns
 * the action's step of that type, or null.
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
        Op op = action.first();
        if (op instanceof FreeSwap || op instanceof FlushSlot || op instanceof Ksm.Protect) {
            // No call forces these steps. The kernel may take them by itself, and the report says that they are not
            // guaranteed.
            script.caveats.add(Ops.kindOf(op).name() + " left to the kernel");
        } else if (!addFolioTrigger(op) && !addSwapTrigger(op)) {
            throw action.impossible(NO_CALL);
        }
    }

    /** Provokes a fault, split, collapse, migration or merge. Returns false for any other step. */
    private boolean addFolioTrigger(Op op) throws Untranslatable {
        if (op instanceof Fault step) {
            // A write is used where possible, since a read would map the zero page.
            CallType access = isWritable(step.mm(), step.va()) ? CallType.POPULATE_WRITE : CallType.READ;
            script.add(script.on(access, step.mm(), step.va(), 1));
        } else if (op instanceof Large.Fault step) {
            addLargeFault(step.mm(), step.va(), step.order());
        } else if (op instanceof Pmd.Fault step) {
            // The model's largest order is the order of a PMD.
            addLargeFault(step.mm(), step.va(), action.before().bounds().order());
        } else if (op instanceof Pmd.Split step) {
            // MADV_DONTFORK on one page splits the VMA, which splits the PMD but not the folio. MADV_DOFORK then
            // restores the flag.
            script.add(script.on(CallType.DONTFORK, step.mm(), step.va(), 1));
            script.add(script.on(CallType.DOFORK, step.mm(), step.va(), 1));
        } else if (op instanceof Collapse step) {
            script.add(script.on(CallType.COLLAPSE, step.mm(), step.va(), 1 << step.order()));
            script.expect(action, StepEffect.Kind.PMD);
        } else if (op instanceof Migrate.Isolate step) {
            addMigrationOrSplit(firstOf(mappingsOf(step.page())));
        } else if (op instanceof Ksm.Merge step) {
            // Offer both pages to KSM: the page that stays, and the page that is merged into it.
            script.add(script.on(CallType.KSM, firstOf(mappingsOf(step.page()))));
            script.add(script.on(CallType.KSM, step.mm(), step.va(), 1));
        } else {
            return false;
        }
        return true;
    }

    /** Provokes reclaim, {@code MADV_FREE} or readahead. Returns false for any other step. */
    private boolean addSwapTrigger(Op op) throws Untranslatable {
        if (op instanceof Reclaim.AddToSwap step) {
            addReclaim(mappingsOf(step.page()));
        } else if (op instanceof Reclaim.Isolate step) {
            addReclaim(mappingsOf(step.page()));
        } else if (op instanceof Pageout.Isolate step) {
            addReclaim(mappingsOf(step.page()));
        } else if (op instanceof LazyFree.Discard step) {
            addReclaim(List.of(new Range(step.mm().index(), step.va().index(), 1)));
        } else if (op instanceof Batch.Discard step) {
            addReclaim(List.of(folioAt(step.mm(), step.va())));
        } else if (op instanceof Batch.Free step) {
            script.add(script.on(CallType.FREE, folioAt(step.mm(), step.va())));
        } else if (op instanceof Readahead step) {
            List<Range> usersOfSlot = rangesWhere((mm, va) -> isSwappedTo(step.slot(), mm, va));
            script.add(script.on(CallType.WILLNEED, firstOf(usersOfSlot)));
        } else {
            // A swapon is handled, but needs no call: the guest's swapoff call switches the device on again.
            return op instanceof Swapon;
        }
        return true;
    }

    /** Enables one folio order, stores to an aligned range of that size, and resets the enabled order. */
    private void addLargeFault(MmId mm, Va va, int order) throws Untranslatable {
        if (!isWritable(mm, va)) {
            throw action.impossible("only a write allocates a large folio");
        }
        int realOrder = script.order(order);
        script.add(script.global(CallType.THP).with(Arg.ORDER, realOrder));
        int folioPages = 1 << order;
        Va alignedStart = Va.of(va.index() - va.index() % folioPages);
        // The data is not zero, since a split would replace pages of zeros with the zero page.
        script.add(script.on(CallType.STORE, mm, alignedStart, folioPages).with(Arg.DATA, Arg.DATA.max()));
        if (realOrder == kernel.pmdOrder()) {
            script.expect(action, StepEffect.Kind.PMD);
        }
        // cont() is the number of PTEs in one of the model's contiguous blocks.
        boolean modelHasContptes = action.before().bounds().cont() > 1;
        if (modelHasContptes && realOrder >= kernel.contOrder() && action.first() instanceof Large.Fault) {
            script.expect(action, StepEffect.Kind.CONTPTE);
        }
        // A THP call without an order disables large folios again.
        script.add(script.global(CallType.THP));
    }

    /** Provokes an action that begins by isolating a folio: a migration, a soft offline, or a split. */
    private void addMigrationOrSplit(Range folio) throws Untranslatable {
        Split split = action.find(Split.class);
        if (split == null) {
            boolean offline = action.find(SoftOffline.class) != null;
            // The first call shows the page frames before the move. For a migration, it also brings the folio to node
            // 0, since an earlier step may have left it on node 1.
            script.add(script.on(offline ? CallType.INSPECT : CallType.MIGRATE, folio));
            // The second call moves the folio, so the page frames must change.
            script.add(script.on(offline ? CallType.SOFT_OFFLINE : CallType.MIGRATE, folio)
                    .with(Arg.NODE, 1));
            script.expect(action, StepEffect.Kind.MIGRATED);
            if (action.find(Pmd.Split.class) != null) {
                script.caveats.add("pmd.split left to the kernel");
            }
        } else if (split.uneven()) {
            throw action.impossible("the executor has no non-uniform split");
        } else {
            // into() is the order of the pieces. Order 0 means small pages on the real kernel too, so it is not scaled.
            int realOrder = split.into() == 0 ? 0 : script.order(split.into());
            script.add(script.on(CallType.SPLIT, folio).with(Arg.ORDER, realOrder));
        }
    }

    /**
     * Provokes the reclaim of a folio that has these mappings. Each mapping gets {@code MADV_PAGEOUT}. That call skips
     * a folio with several mappings, cannot reach an unmapped folio, and leaves a folio in the swap cache if the I/O is
     * asynchronous. In these cases the whole cgroup is reclaimed too.
     */
    private void addReclaim(List<Range> mappings) throws Untranslatable {
        for (Range range : mappings) {
            script.add(script.on(CallType.PAGEOUT, range));
        }
        boolean mustLeaveSwapCache = script.asynchronous() && action.find(Reclaim.Drop.class) != null;
        if (mappings.size() != 1 || mustLeaveSwapCache) {
            script.reclaimAll();
        }
        for (Range range : mappings) {
            script.add(script.on(CallType.INSPECT, range));
            // Expect the pages to be gone, unless the model has finished the reclaim and still maps them.
            if (!action.finished() || !staysMapped(MmId.of(range.mm()), Va.of(range.va()))) {
                script.expect(action, StepEffect.Kind.RECLAIMED);
            }
        }
        if (action.finished()) {
            // The real reclaim may have taken pages that stay mapped in the model, so these pages are faulted in again.
            for (Range range : rangesWhere(this::staysMapped)) {
                script.add(script.on(CallType.POPULATE_READ, range));
            }
        }
    }

    /** Whether the model maps a page at an address after the action. */
    private boolean staysMapped(MmId mm, Va va) {
        return action.after().mm(mm).page(va) != null;
    }

    private boolean isWritable(MmId mm, Va va) {
        return action.before().mm(mm).vmas().at(va).prot().writable();
    }

    /**
     * Whether the page at an address is in a swap slot before the action. The slot of an anonymous page is in its PTE,
     * and the slot of a file page is in the page cache.
     */
    private boolean isSwappedTo(SlotId slot, MmId mm, Va va) {
        Machine machine = action.before();
        // An address with a file offset is in a file mapping.
        var vma = machine.mm(mm).vmas().get(va);
        Offset offset = vma == null ? null : vma.offset();
        if (offset == null) {
            return machine.mm(mm).ptes().get(va) instanceof Pte.Swap pte
                    && pte.slot().equals(slot);
        }
        return machine.file().entries().get(offset) instanceof FileEntry.Swapped entry
                && entry.slot().equals(slot);
    }

    /** Returns the ranges, in all processes, that map a page's folio before the action. */
    private List<Range> mappingsOf(Pfn page) {
        List<Pfn> folio = action.before().pagesOf(page);
        return rangesWhere((mm, va) ->
                action.before().mm(mm).ptes().get(va) instanceof Pte.Present pte && folio.contains(pte.page()));
    }

    /** Returns the range that maps the folio at an address, or only that page if nothing is mapped. */
    private Range folioAt(MmId mm, Va va) {
        Range singlePage = new Range(mm.index(), va.index(), 1);
        Pfn page = action.before().mm(mm).page(va);
        if (page == null) {
            return singlePage;
        }
        // The ranges of a process are in ascending order, so the first that ends after the address contains it.
        return mappingsOf(page).stream()
                .filter(range -> range.mm() == singlePage.mm() && range.va() + range.len() > singlePage.va())
                .findFirst()
                .orElse(singlePage);
    }

    /** Returns, for all processes of the model, the stretches of addresses that pass a test. */
    private List<Range> rangesWhere(BiPredicate<MmId, Va> test) {
        List<Range> ranges = new ArrayList<>();
        for (MmId mm : action.before().mms().keys()) {
            ranges.addAll(Script.ranges(mm.index(), action.before().bounds().vas(), va -> test.test(mm, Va.of(va))));
        }
        return ranges;
    }

    private Range firstOf(List<Range> mappings) throws Untranslatable {
        if (mappings.isEmpty()) {
            throw action.impossible("no process maps the page");
        }
        return mappings.get(0);
    }
}
