package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.CANNOT_RUN;
import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.forEachIn;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.report;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.DirtyPte;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Unshare;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeReuse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Builds the {@link Plan} for the page faults of one access, as {@code handle_mm_fault} takes them. After a failed
 * allocation, {@code afterFailedAllocation} runs, and unless it ends the call, the fault is taken again.
 */
record FaultPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan afterFailedAllocation) {
    /** The default of {@code fault_around_bytes} is 16 pages. */
    private static final int FAULT_AROUND_ORDER = 4;

    private static final Plan REPORT_FAULT = report(Remark.Kind.FAULT, "");

    /**
     * Takes faults until the PTE permits the access, and runs {@code access} at once. {@code onSignal} handles a
     * refusal.
     */
    Plan thenAccess(Plan access, Function<String, Plan> onSignal) {
        return sequence(when(m -> !ptePermits(m), REPORT_FAULT), faultUntilPermitted(access, onSignal));
    }

    private Plan faultUntilPermitted(Plan access, Function<String, Plan> onSignal) {
        return withState(m -> {
            if (ptePermits(m)) {
                return access;
            }
            if (m.mmapLocked(mm)) {
                return WAIT;
            }
            Vma vma = m.mm(mm).vmas().get(va);
            if (vma == null || !permits(vma.prot())) {
                return onSignal.apply("SIGSEGV");
            }
            Plan retryAccess = faultUntilPermitted(access, onSignal);
            Pte.Present pte = m.mm(mm).present(va);
            if (pte != null && lacksTagStorage(pte)) {
                Plan ifFaultFails = onSignal.apply("SIGBUS");
                return new StoragePlans(mm, va, pte.page()).fault(retryAccess, ifFaultFails);
            }
            return sequence(handleFault(m, vma), retryAccess);
        });
    }

    /** With dynamic tag storage, a page's PTE is inaccessible until a fault has reserved the storage. */
    private static boolean lacksTagStorage(Pte.Present pte) {
        return pte.waits();
    }

    private boolean ptePermits(Machine m) {
        Pte.Mapped pte = m.mm(mm).mapped(va);
        return pte != null && permits(pte.prot());
    }

    private boolean permits(Prot prot) {
        return write ? prot.writable() : prot.readable();
    }

    // ---- the handlers

    /** Chooses the handler by the kind of PTE, as {@code handle_pte_fault} does. */
    private Plan handleFault(Machine m, Vma vma) {
        Pte pte = m.mm(mm).ptes().get(va);
        return switch (pte) {
            case null -> faultOnEmptyPte(vma);
            case Pte.Migration _ -> WAIT;
            case Pte.Swap _ -> new SwapInPlans(mm, va, write, sizes, afterFailedAllocation).anonymousFault();
            // In the last two cases the PTE is present, so this is a write to a read-only page.
            case Pte.Zero _ -> Allocation.withFreePage(page -> new ZeroPage.Cow(mm, va, page), afterFailedAllocation);
            case Pte.Present _ -> copyOnWrite(m);
        };
    }

    private Plan faultOnEmptyPte(Vma vma) {
        Offset shmemOffset = vma.offset();
        if (shmemOffset != null) {
            return faultOnShmem(shmemOffset, vma);
        }
        return write ? writeToEmptyPte() : readOfEmptyPte();
    }

    /** A read maps the zero page. In an empty THP range, Linux could map the huge zero page, which the model lacks. */
    private Plan readOfEmptyPte() {
        return sequence(
                when(m -> sizes.hasPmdSize() && isInEmptyPmd(m), recordModelLimit(PlanLimit.HUGE_ZERO_PAGE)),
                runOp(new ZeroPage.Fault(mm, va)));
    }

    private boolean isInEmptyPmd(Machine m) {
        Va first = FolioSizes.alignDown(va, sizes.largestOrder());
        int pmdPages = 1 << sizes.largestOrder();
        Vma vma = m.mm(mm).vmas().at(va);
        if (!m.bounds().inRange(first, pmdPages)) {
            return false;
        }
        for (Va address : new PageRange(mm, first, pmdPages).pages()) {
            if (!Objects.equals(vma, m.mm(mm).vmas().get(address))
                    || m.mm(mm).ptes().has(address)) {
                return false;
            }
        }
        return true;
    }

    /** Allocates a THP, a large folio or a small page: the first that is enabled and fits. */
    private Plan writeToEmptyPte() {
        Plan small = Allocation.withFreePage(page -> new Fault(mm, va, /* write= */ true, page), afterFailedAllocation);
        Plan large = faultInLargeFolio(small);
        Plan thp = faultInThp(large, small);
        return prefer(thp, large, small);
    }

    /** If the test makes the allocation fail, the smaller sizes are tried. */
    private Plan faultInThp(Plan large, Plan small) {
        if (!sizes.hasPmdSize()) {
            return CANNOT_RUN;
        }
        Va start = FolioSizes.alignDown(va, sizes.largestOrder());
        Plan allocate = Allocation.withFreeFolio(sizes.largestOrder(), page -> new Pmd.Fault(mm, start, page));
        Plan failToAllocate = runOp(new Pmd.Fault(mm, start, Allocation.FAILED));
        Plan trySmallerSizes = firstThatCanRun(large, small, DO_NOTHING);
        return orInjectedFailure(allocate, sequence(failToAllocate, trySmallerSizes));
    }

    /** If the test makes the allocation fail, a small page is tried. */
    private Plan faultInLargeFolio(Plan small) {
        return sizes.largestOrderThatCanRun(order -> {
            Va start = FolioSizes.alignDown(va, order);
            Plan allocate = Allocation.withFreeFolio(order, page -> new Large.Fault(mm, start, order, page));
            Plan failToAllocate = runOp(new Large.Fault(mm, start, order, Allocation.FAILED));
            return orInjectedFailure(allocate, sequence(failToAllocate, ifPossible(small)));
        });
    }

    private Plan copyOnWrite(Machine m) {
        Va pmdStart = m.mm(mm).leafOf(va);
        if (pmdStart != null) {
            return firstThatCanRun(
                    runOp(new Pmd.Reuse(mm, pmdStart)), runOp(new Pmd.Split(mm, pmdStart, /* freeze= */ false)));
        }
        Plan copy = sequence(
                Allocation.withFreePage(page -> new Cow.Copy(mm, va, page, /* busy= */ false), afterFailedAllocation),
                runOpIfPossible(new Cow.Map(mm)));
        Plan reusePage = runOp(new Cow.Reuse(mm, va));
        Plan reuseAsPartOfLargeFolio = runOp(new LargeReuse(mm, va));
        return firstThatCanRun(reusePage, prefer(reuseAsPartOfLargeFolio, copy));
    }

    // ---- shmem

    /** A read of shmem usually maps the resident neighbours too ({@code do_fault_around}). */
    private Plan faultOnShmem(Offset offset, Vma vma) {
        Plan mapPage = mapShmemPage(offset);
        if (write) {
            return mapPage;
        }
        Plan mapNeighbours = forEach(
                m -> faultAroundAddresses(m, offset, vma),
                address -> runOpIfPossible(new Shmem.Fault(mm, address, /* write= */ false)));
        return withState(before -> sequence(mapPage, usually(mapNeighbours), dirtyNewPtesOfDirtyFolios(before)));
    }

    private Plan mapShmemPage(Offset offset) {
        Op map = new Shmem.Fault(mm, va, write);
        Plan allocate = Allocation.withFreePage(page -> new Shmem.Add(offset, page), afterFailedAllocation);
        Plan swapIn = new SwapInPlans(mm, va, write, sizes, afterFailedAllocation).shmemFault();
        Plan ifResident = runOp(map);
        Plan ifHole = sequence(allocate, runOpIfPossible(map));
        Plan ifInSwap = sequence(swapIn, runOpIfPossible(map));
        return firstThatCanRun(ifResident, ifHole, ifInSwap);
    }

    private List<Va> faultAroundAddresses(Machine m, Offset offset, Vma vma) {
        List<Va> addresses = new ArrayList<>();
        for (Va address : m.mm(mm).vmas().keys()) {
            int fileIndex = offset.index() + (address.index() - va.index());
            boolean isInWindow = (address.index() >> FAULT_AROUND_ORDER) == (va.index() >> FAULT_AROUND_ORDER);
            boolean isInFile = fileIndex >= 0 && fileIndex < m.bounds().offsets();
            if (isInWindow && isInFile && isInSameVma(m, vma, address)) {
                addresses.add(address);
            }
        }
        return addresses;
    }

    /**
     * The model has a {@link Vma} for each page, so this compares their attributes and the distance of their offsets.
     */
    private boolean isInSameVma(Machine m, Vma vmaOfFault, Va address) {
        int distance = address.index() - va.index();
        return m.mm(mm).vmas().at(address).equals(vmaOfFault.plus(distance));
    }

    /** In Linux 7.3, {@code set_pte_range} makes a new PTE dirty at once if its folio is dirty anyway. */
    private Plan dirtyNewPtesOfDirtyFolios(Machine before) {
        return withState(after -> {
            List<Va> addresses = newCleanPtes(mm, before, after).stream()
                    .filter(address -> mapsDirtyFolio(after, address))
                    .toList();
            return addresses.isEmpty()
                    ? DO_NOTHING
                    : onLinux612Or73(/* onLinux612= */ DO_NOTHING, /* onLinux73= */ dirtyPtes(mm, addresses));
        });
    }

    private boolean mapsDirtyFolio(Machine m, Va address) {
        return m.folio(m.mm(mm).presentAt(address).page()).dirty();
    }

    static List<Va> newCleanPtes(MmId mm, Machine before, Machine after) {
        List<Va> addresses = new ArrayList<>();
        for (Va address : after.mm(mm).ptes().keys()) {
            Pte.Present pte = after.mm(mm).present(address);
            boolean isCleanAndWritable = pte != null && pte.prot().writable() && !pte.dirty();
            if (isCleanAndWritable && before.mm(mm).present(address) == null) {
                addresses.add(address);
            }
        }
        return addresses;
    }

    static Plan dirtyPtes(MmId mm, List<Va> addresses) {
        return forEachIn(addresses, address -> runOpIfPossible(new DirtyPte(mm, address)));
    }

    // ---- the second entry point

    /** {@code FAULT_FLAG_UNSHARE}: makes a page exclusive, by reuse or copy, without making it writable. */
    Plan unshare() {
        return firstThatCanRun(runOp(new Unshare.Reuse(mm, va)), unshareByCopying(), DO_NOTHING);
    }

    private Plan unshareByCopying() {
        // If only this process maps a large folio, Linux 7.3 reuses the page, but the model copies it as 6.12 does.
        Plan noteDifferenceFromLinux = when(
                this::isSoleOwnerOfLargeFolio,
                onLinux612Or73(DO_NOTHING, recordModelLimit(PlanLimit.LARGE_FOLIO_UNSHARE)));
        Plan copy = Allocation.withFreePage(
                page -> new Unshare.Copy(mm, va, page, /* busy= */ false), afterFailedAllocation);
        // There is no copy to map if the allocation has failed.
        return sequence(noteDifferenceFromLinux, copy, ifPossible(mapUnsharedCopy()));
    }

    /** Linux 6.12 maps the copy with a dirty PTE. 7.3 does so only since 7.3.9, so it explores both. */
    private Plan mapUnsharedCopy() {
        Plan dirtyPte = dirtyPtes(mm, List.of(va));
        return sequence(runOp(new Cow.Map(mm)), onLinux612Or73(dirtyPte, either(dirtyPte, DO_NOTHING)));
    }

    private boolean isSoleOwnerOfLargeFolio(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        return pte != null
                && m.folio(pte.page()).large()
                && !Rmap.of(m, pte.page()).isShared(m);
    }
}
