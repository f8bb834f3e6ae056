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
 * Builds the {@link Plan} for the page faults of one memory access, as {@code handle_mm_fault} takes them. The plan
 * says which operations of the specification (the model) these faults run. {@link #thenAccess} is the entry point, and
 * loops:
 *
 * <ol>
 *   <li>If the PTE permits the access, the access follows.
 *   <li>If the VMA forbids it, a signal follows.
 *   <li>Otherwise the handler for this kind of PTE runs, and the access is tried again.
 * </ol>
 *
 * <p>The combinators come from {@link Plans}. {@code prefer} and {@code usually} give Linux's normal choice, where a
 * kernel would also be free to choose otherwise. {@code orInjectedFailure(plan, failure)} also explores
 * {@code failure} if the test makes allocations fail.
 *
 * <p>{@code m} is always the state of the model. {@code busy} is false in all operations here: no other task holds a
 * temporary reference to the page.
 *
 * @param write whether the access is a write
 * @param sizes the folio sizes that a fault may allocate
 * @param afterFailedAllocation runs after a failed allocation. Unless it ends the call, the fault is taken again
 */
record FaultPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan afterFailedAllocation) {
    /** The default of {@code fault_around_bytes} is 16 pages. */
    private static final int FAULT_AROUND_ORDER = 4;

    /** Reports that the access takes a page fault, for the call's fault counter. */
    private static final Plan REPORT_FAULT = report(Remark.Kind.FAULT, "");

    /**
     * Takes faults until the PTE permits the access, and then runs {@code access} at once. Callers read as "the faults,
     * then the access": {@code faults.thenAccess(load, onSignal)}.
     *
     * @param onSignal gives the plan for a refused access, from the name of the signal
     */
    Plan thenAccess(Plan access, Function<String, Plan> onSignal) {
        return sequence(when(m -> !ptePermits(m), REPORT_FAULT), faultUntilPermitted(access, onSignal));
    }

    /** The loop of {@link #thenAccess}: handles one fault, and then starts over. */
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

    /**
     * Some machines allocate the memory for a page's tags (its "tag storage") on demand. Until a fault has done so, the
     * page's PTE is inaccessible.
     */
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

    /**
     * A read of empty anonymous memory maps the zero page. In an empty THP range, Linux could map the huge zero page
     * instead. The model has no huge zero page, so the plan records this known difference (a "model limit").
     */
    private Plan readOfEmptyPte() {
        return sequence(
                when(m -> sizes.hasPmdSize() && isInEmptyPmd(m), recordModelLimit(PlanLimit.HUGE_ZERO_PAGE)),
                runOp(new ZeroPage.Fault(mm, va)));
    }

    /** Whether the PMD-sized range around the address lies in one VMA and has no PTEs. */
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

    /**
     * A write to empty anonymous memory allocates a THP, a large folio or a small page, in that order of preference. A
     * size is passed over if it is disabled or does not fit here.
     */
    private Plan writeToEmptyPte() {
        Plan small = Allocation.withFreePage(page -> new Fault(mm, va, /* write= */ true, page), afterFailedAllocation);
        Plan large = faultInLargeFolio(small);
        Plan thp = faultInThp(large, small);
        return prefer(thp, large, small);
    }

    /** Maps a new THP with a PMD. If the test makes its allocation fail, the smaller sizes are tried. */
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

    /** Maps the largest new folio that fits with PTEs. If the test makes its allocation fail, a small page is tried. */
    private Plan faultInLargeFolio(Plan small) {
        return sizes.largestOrderThatCanRun(order -> {
            Va start = FolioSizes.alignDown(va, order);
            Plan allocate = Allocation.withFreeFolio(order, page -> new Large.Fault(mm, start, order, page));
            Plan failToAllocate = runOp(new Large.Fault(mm, start, order, Allocation.FAILED));
            return orInjectedFailure(allocate, sequence(failToAllocate, ifPossible(small)));
        });
    }

    /** A write to a read-only page reuses it if possible. Otherwise a PMD mapping is split, and a page is copied. */
    private Plan copyOnWrite(Machine m) {
        Va pmdStart = m.mm(mm).leafOf(va);
        if (pmdStart != null) {
            // Make the whole PMD writable if possible. Otherwise split it, and the next fault handles the PTE.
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

    /** A fault on the shmem file. A read usually maps the resident neighbours too ({@code do_fault_around}). */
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

    /** Maps the page from the page cache, after it has been allocated or swapped in if necessary. */
    private Plan mapShmemPage(Offset offset) {
        Op map = new Shmem.Fault(mm, va, write);
        Plan allocate = Allocation.withFreePage(page -> new Shmem.Add(offset, page), afterFailedAllocation);
        Plan swapIn = new SwapInPlans(mm, va, write, sizes, afterFailedAllocation).shmemFault();
        Plan ifResident = runOp(map);
        Plan ifHole = sequence(allocate, runOpIfPossible(map));
        Plan ifInSwap = sequence(swapIn, runOpIfPossible(map));
        return firstThatCanRun(ifResident, ifHole, ifInSwap);
    }

    /** The addresses that fault-around covers. They lie in the same aligned window and the same VMA as the fault. */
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
     * The model has a {@link Vma} for each page. Two pages count as one VMA if their attributes are equal, and their
     * file offsets are as far apart as their addresses.
     */
    private boolean isInSameVma(Machine m, Vma vmaOfFault, Va address) {
        int distance = address.index() - va.index();
        return m.mm(mm).vmas().at(address).equals(vmaOfFault.plus(distance));
    }

    /**
     * In Linux 7.3, {@code set_pte_range} makes a new PTE dirty at once if its folio is dirty anyway.
     *
     * @param before the state before the fault, which tells which PTEs are new
     */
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

    /** The addresses at which a fault has installed a clean, writable PTE. */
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

    /** Marks the PTEs at these addresses dirty. */
    static Plan dirtyPtes(MmId mm, List<Va> addresses) {
        return forEachIn(addresses, address -> runOpIfPossible(new DirtyPte(mm, address)));
    }

    // ---- the second entry point

    /**
     * An unshare fault ({@code FAULT_FLAG_UNSHARE}): makes a shared page exclusive ({@code PG_anon_exclusive}) without
     * making it writable. The page is reused if possible, or else copied. If neither applies, nothing happens.
     */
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

    /** Linux 6.12 maps the copy with a dirty PTE. Linux 7.3 does so only since 7.3.9, so for 7.3 both are explored. */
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
