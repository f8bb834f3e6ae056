package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEachIn;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;
import static dev.pagetwin.checker.litmus.plan.Plans.withStateAndKernel;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Builds the {@link Plan}s that fault pages in without accessing them. */
record PopulatePlans(Call call, PageRange range, FolioSizes sizes) {
    /** {@code MADV_POPULATE_READ} and {@code MADV_POPULATE_WRITE}. */
    Plan populate(boolean write) {
        return range.forPagesBeforeFirstHole(part -> part.forEachPage(va -> populatePage(va, write)));
    }

    private Plan populatePage(Va va, boolean write) {
        FaultPlans faults =
                new FaultPlans(range.mm(), va, write, sizes, /* afterFailedAllocation= */ endCallWith("ENOMEM"));
        return faults.thenAccess(
                write ? touchForWrite(va) : DO_NOTHING,
                signalName -> endCallWith(signalName.equals("SIGBUS") ? "EFAULT" : "EINVAL"));
    }

    /**
     * {@code mm_populate}, with {@code populate=yes}: write faults in a writable private VMA, and read faults in any
     * other.
     */
    Plan populateIfAsked(Plan onFailure) {
        Plan populate = range.forEachPage(va -> mmPopulate(va, onFailure, /* afterFailedAllocation= */ DO_NOTHING));
        return call.has(Arg.POPULATE) ? populate : DO_NOTHING;
    }

    private Plan mmPopulate(Va va, Plan onSignal, Plan afterFailedAllocation) {
        return withState(m -> {
            Vma vma = m.mm(range.mm()).vmas().get(va);
            boolean write = vma != null && vma.prot().writable() && !vma.shared();
            return new FaultPlans(range.mm(), va, write, sizes, afterFailedAllocation)
                    .thenAccess(write ? touchForWrite(va) : DO_NOTHING, _ -> onSignal);
        });
    }

    Plan populateGrownPart() {
        int added = call.destination().len() - range.len();
        if (added <= 0) {
            return DO_NOTHING;
        }
        PageRange grown = new PageRange(range.mm(), Va.of(call.get(Arg.TO) + range.len()), added);
        return grown.forEachVma((vma, part) -> vma.locked() ? populateUnlessOnFault(part.pages()) : DO_NOTHING);
    }

    /** Runs an mprotect of {@code part}, and then breaks COW in the locked private VMAs that it has made writable. */
    Plan mprotectThenPopulateLocked(PageRange part, Plan mprotect) {
        return withState(before -> {
            List<Va> readOnly = part.pages().stream()
                    .filter(va -> isLockedPrivate(before, va) && !isWritable(before, va))
                    .toList();
            Plan populate = withState(after -> populateUnlessOnFault(readOnly.stream()
                    .filter(va -> isLockedPrivate(after, va) && isWritable(after, va))
                    .toList()));
            return sequence(mprotect, populate);
        });
    }

    /** {@code populate_vma_page_range} of locked pages. It gives up at a failed allocation, and the call succeeds. */
    private Plan populateUnlessOnFault(List<Va> pages) {
        return withStateAndKernel((m, kernel) -> {
            List<Va> surely = new ArrayList<>();
            List<Va> possibly = new ArrayList<>();
            for (Va va : pages) {
                List<Boolean> onFault = kernel.lockOnFaultValues(m, range.mm(), va);
                if (onFault.contains(false)) {
                    possibly.add(va);
                }
                if (!onFault.contains(true)) {
                    surely.add(va);
                }
            }
            return either(Stream.of(surely, possibly)
                    .distinct()
                    .map(chosen -> forEachIn(chosen, va -> mmPopulate(va, DO_NOTHING, endCallWith(0))))
                    .toArray(Plan[]::new));
        });
    }

    private boolean isLockedPrivate(Machine m, Va va) {
        Vma vma = m.mm(range.mm()).vmas().get(va);
        return vma != null && vma.locked() && !vma.shared();
    }

    private boolean isWritable(Machine m, Va va) {
        return m.mm(range.mm()).vmas().at(va).prot().writable();
    }

    /** {@code MADV_SOFT_OFFLINE}: faults the page in, and migrates it to another physical page. */
    Plan softOffline() {
        // The zero page cannot be taken offline. The error depends on the release.
        Plan onSmallZeroPage =
                onLinux612Or73(/* onLinux612= */ endCallWith("EIO"), /* onLinux73= */ endCallWith("ENOTRECOVERABLE"));
        // The huge zero page gives EIO on both releases, but the model cannot tell it from the small one.
        Plan onZeroPage = sizes.hasPmdSize() ? either(onSmallZeroPage, endCallWith("EIO")) : onSmallZeroPage;
        Plan offline = withState(m -> {
            Pfn mappedPage = m.mm(range.mm()).page(range.va());
            // After the read fault, an address without a page of its own maps the zero page.
            return mappedPage == null ? onZeroPage : MigrationPlans.softOffline(mappedPage);
        });
        // The fault may put a cached, unmapped page on a per-CPU activation list, where migration fails with EBUSY.
        return withState(m -> {
            Plan afterFaults = isCachedAndUnmapped(m) ? either(offline, endCallWith("EBUSY")) : offline;
            return faults(range.va(), /* write= */ false).thenAccess(afterFaults, _ -> endCallWith("EFAULT"));
        });
    }

    private boolean isCachedAndUnmapped(Machine m) {
        Offset shmemOffset = m.offset(range.mm(), range.va()); // null for anonymous memory
        Pte.Swap swapEntry = m.mm(range.mm()).swap(range.va());
        if (shmemOffset != null) {
            boolean isMapped = m.mm(range.mm()).mapped(range.va()) != null;
            return !isMapped && m.file().resident(shmemOffset) != null;
        }
        return swapEntry != null && m.cachedAt(swapEntry.slot()) != null;
    }

    /**
     * {@code FOLL_TOUCH}. The model has no operation that only dirties a folio, so this rewrites the page's own data.
     */
    private Plan touchForWrite(Va va) {
        return withState(m -> {
            Pte.Present pte = m.mm(range.mm()).presentAt(va);
            if (pte.dirty()) {
                return DO_NOTHING;
            }
            Plan rewriteData =
                    runOp(new GupWrite(range.mm(), va, m.page(pte.page()).data()));
            return firstThatCanRun(rewriteData, WAIT);
        });
    }

    private FaultPlans faults(Va va, boolean write) {
        return new FaultPlans(range.mm(), va, write, sizes, /* afterFailedAllocation= */ DO_NOTHING);
    }
}
