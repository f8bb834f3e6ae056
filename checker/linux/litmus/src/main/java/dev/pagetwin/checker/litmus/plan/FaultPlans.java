package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.NEVER;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.attempt;
import static dev.pagetwin.checker.litmus.plan.Plans.byRelease;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.show;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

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
 * Builds the {@link Plan} for the page faults of one memory access, as {@code handle_mm_fault} takes them.
 *
 * <p>{@link #thenAccess} is the entry point. It loops: if the PTE permits the access, the access follows; if the VMA
 * forbids it, a signal follows; otherwise the handler for this kind of PTE runs, and the access is tried again.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code attempt(op)} runs an operation if it is allowed, and otherwise does nothing.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code NEVER} cannot run.
 *   <li>{@code WAIT} waits for another task.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}. So {@code first(a, DONE)} means
 *       "a, if possible".
 *   <li>{@code either(a, b)} explores both {@code a} and {@code b}, since Linux may do either.
 *   <li>{@code prefer(a, b)} runs {@code a} if it can run, and otherwise {@code b}, as Linux usually does. A check
 *       that allows every kernel policy explores both.
 *   <li>{@code byRelease(a, b)} runs {@code a} for Linux 6.12, and {@code b} for Linux 7.3.
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 *   <li>{@code show(kind, value)} adds a value to the outcome of the call.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 * </ul>
 *
 * <p>The methods of {@link Allocation} pick a free page frame, and take the operation that their lambda makes for it. A
 * page is <em>exclusive</em> if it has {@code PG_anon_exclusive}. {@code busy} is false in all operations here: no
 * other task holds a passing reference to the page.
 *
 * @param write whether the access is a write
 * @param sizes the folio sizes that a fault may allocate
 * @param outOfMemory runs after a failed allocation. Unless it ends the call, the fault is taken again
 */
record FaultPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan outOfMemory) {
    /** The default of {@code fault_around_bytes} is 16 pages. */
    private static final int FAULT_AROUND_ORDER = 4;

    /**
     * Takes faults until the PTE permits the access, and then runs {@code access} at once.
     *
     * @param refused gives the plan for a refused access, from the name of the signal
     */
    Plan thenAccess(Plan access, Function<String, Plan> refused) {
        Plan reportFault = when(m -> !ptePermits(m), show(Remark.Kind.FAULT, ""));
        return sequence(reportFault, faultUntilPermitted(access, refused));
    }

    /** The loop of {@link #thenAccess}: handles one fault, and then starts over. */
    private Plan faultUntilPermitted(Plan access, Function<String, Plan> refused) {
        return given(m -> {
            if (ptePermits(m)) {
                return access;
            }
            if (m.mmapLocked(mm)) {
                return WAIT;
            }
            Vma vma = m.mm(mm).vmas().get(va);
            if (vma == null || !permits(vma.prot())) {
                return refused.apply("SIGSEGV");
            }
            Plan again = faultUntilPermitted(access, refused);
            Pte.Present pte = m.mm(mm).present(va);
            // Some machines allocate the memory for a page's tags (its "tag storage") on demand. The PTE then stays
            // inaccessible, and pte.waits() is true, until a fault has got that memory. If the fault cannot get the
            // memory, the access is refused with SIGBUS.
            if (pte != null && pte.waits()) {
                return new StoragePlans(mm, va, pte.page()).fault(again, refused.apply("SIGBUS"));
            }
            return sequence(handleFault(m, vma), again);
        });
    }

    private boolean ptePermits(Machine m) {
        Pte.Mapped pte = m.mm(mm).mapped(va);
        return pte != null && permits(pte.prot());
    }

    private boolean permits(Prot prot) {
        return write ? prot.writable() : prot.readable();
    }

    /** Chooses the handler by the kind of PTE, as {@code handle_pte_fault} does. */
    private Plan handleFault(Machine m, Vma vma) {
        Pte pte = m.mm(mm).ptes().get(va);
        Offset offset = vma.offset();
        if (pte instanceof Pte.Migration) {
            return WAIT;
        } else if (pte instanceof Pte.Swap) {
            return new SwapInPlans(mm, va, write, sizes, outOfMemory).anonymous();
        } else if (pte instanceof Pte.Zero) {
            // A write to the zero page gets a new page.
            return Allocation.page(page -> new ZeroPage.Cow(mm, va, page), outOfMemory);
        } else if (pte != null) {
            // The PTE is present, so this is a write to a read-only page.
            return copyOnWrite(m);
        } else if (offset != null) {
            // There is no PTE, and the VMA maps the shmem file.
            return shmem(offset, vma);
        }
        return write ? firstWrite() : firstRead();
    }

    /**
     * A read of empty anonymous memory maps the zero page. Where Linux could map the huge zero page, which the model
     * lacks, the plan records that difference.
     */
    private Plan firstRead() {
        return sequence(
                when(m -> sizes.pmd() && isInEmptyPmd(m), meets(PlanLimit.HUGE_ZERO_PAGE)),
                take(new ZeroPage.Fault(mm, va)));
    }

    /** Whether the PMD-sized range around the address lies in one VMA and has no PTEs. */
    private boolean isInEmptyPmd(Machine m) {
        Va first = FolioSizes.alignDown(va, sizes.order());
        int pmdPages = 1 << sizes.order();
        Vma vma = m.mm(mm).vmas().at(va);
        if (!m.bounds().inRange(first, pmdPages)) {
            return false;
        }
        for (Va page : new Span(mm, first, pmdPages).pages()) {
            if (!Objects.equals(vma, m.mm(mm).vmas().get(page))
                    || m.mm(mm).ptes().has(page)) {
                return false;
            }
        }
        return true;
    }

    /**
     * A write to empty anonymous memory allocates a THP, a large folio or a small page, in that order of preference. An
     * operation with a null frame stands for a failed allocation, after which the next smaller size is tried.
     */
    private Plan firstWrite() {
        Plan small = Allocation.page(page -> new Fault(mm, va, /* write= */ true, page), outOfMemory);
        // largest() tries the plan for each enabled folio order, from the largest down.
        Plan large = sizes.largest(order -> {
            Va start = FolioSizes.alignDown(va, order);
            Plan allocate = Allocation.folio(order, page -> new Large.Fault(mm, start, order, page));
            Plan failAndFallBack = sequence(take(new Large.Fault(mm, start, order, null)), first(small, DONE));
            return orFailing(allocate, failAndFallBack);
        });
        Va pmdStart = FolioSizes.alignDown(va, sizes.order());
        // Allocate a THP. After an injected failure, fall back to a large folio, and then to a small page.
        Plan huge = orFailing(
                Allocation.folio(sizes.order(), page -> new Pmd.Fault(mm, pmdStart, page)),
                sequence(take(new Pmd.Fault(mm, pmdStart, null)), first(large, small, DONE)));
        return prefer(sizes.pmd() ? huge : NEVER, large, small);
    }

    /** A write to a read-only page reuses it if possible. Otherwise a PMD mapping is split, and a page is copied. */
    private Plan copyOnWrite(Machine m) {
        // The start of the PMD mapping that contains va, or null if va is not PMD-mapped.
        Va pmd = m.mm(mm).leafOf(va);
        if (pmd != null) {
            // Make the whole PMD writable if possible. Otherwise split it, and the next fault handles the PTE.
            return first(take(new Pmd.Reuse(mm, pmd)), take(new Pmd.Split(mm, pmd, /* freeze= */ false)));
        }
        Plan copy = sequence(
                Allocation.page(page -> new Cow.Copy(mm, va, page, /* busy= */ false), outOfMemory),
                attempt(new Cow.Map(mm)));
        // Reuse the page if possible. Otherwise reuse it as part of a large folio, or else copy it.
        return first(take(new Cow.Reuse(mm, va)), prefer(take(new LargeReuse(mm, va)), copy));
    }

    /**
     * A fault on the shmem file. The page is mapped from the page cache, after it has been allocated or swapped in if
     * necessary. A read maps the resident neighbours too ({@code do_fault_around}).
     */
    private Plan shmem(Offset offset, Vma vma) {
        Op map = new Shmem.Fault(mm, va, write);
        Plan mapNeighbours = forEach(
                m -> faultAroundAddresses(m, offset, vma),
                page -> attempt(new Shmem.Fault(mm, page, /* write= */ false)));
        Plan allocate = Allocation.page(page -> new Shmem.Add(offset, page), outOfMemory);
        Plan swapIn = new SwapInPlans(mm, va, write, sizes, outOfMemory).shmem();
        // Three cases: the page is in the page cache, the offset is a hole, or the page is in swap.
        Plan fault = first(take(map), sequence(allocate, attempt(map)), sequence(swapIn, attempt(map)));
        if (write) {
            return fault;
        }
        // A read fault usually maps the neighbours too. The new PTEs are then found by comparing two states.
        return given(before -> {
            Plan dirtyNewPtes = given(after -> dirtyPtesOfDirtyFolios(before, after));
            return sequence(fault, prefer(mapNeighbours, DONE), dirtyNewPtes);
        });
    }

    /** In Linux 7.3, {@code set_pte_range} makes a new PTE dirty at once if its folio is dirty anyway. */
    private Plan dirtyPtesOfDirtyFolios(Machine before, Machine after) {
        List<Va> ofDirtyFolios = newCleanPtes(mm, before, after).stream()
                .filter(page -> after.folio(after.mm(mm).presentAt(page).page()).dirty())
                .toList();
        return ofDirtyFolios.isEmpty() ? DONE : byRelease(DONE, dirty(mm, ofDirtyFolios));
    }

    /** The addresses at which a fault has installed a clean, writable PTE. */
    static List<Va> newCleanPtes(MmId mm, Machine before, Machine after) {
        List<Va> pages = new ArrayList<>();
        for (Va page : after.mm(mm).ptes().keys()) {
            Pte.Present pte = after.mm(mm).present(page);
            if (pte != null
                    && pte.prot().writable()
                    && !pte.dirty()
                    && before.mm(mm).present(page) == null) {
                pages.add(page);
            }
        }
        return pages;
    }

    /** Marks the PTEs at these addresses dirty. */
    static Plan dirty(MmId mm, List<Va> pages) {
        return forEach(m -> pages, page -> attempt(new DirtyPte(mm, page)));
    }

    /** The addresses that fault-around covers. They lie in the same aligned window and the same VMA as the fault. */
    private List<Va> faultAroundAddresses(Machine m, Offset offset, Vma vma) {
        List<Va> addresses = new ArrayList<>();
        for (Va page : m.mm(mm).vmas().keys()) {
            int distance = page.index() - va.index();
            int fileIndex = offset.index() + distance;
            boolean isInWindow = (page.index() >> FAULT_AROUND_ORDER) == (va.index() >> FAULT_AROUND_ORDER);
            boolean isInFile = fileIndex >= 0 && fileIndex < m.bounds().offsets();
            // The model stores VMA attributes per page. vma.plus(n) is what the same VMA looks like n pages further on.
            if (isInWindow && isInFile && m.mm(mm).vmas().at(page).equals(vma.plus(distance))) {
                addresses.add(page);
            }
        }
        return addresses;
    }

    /** Makes the page exclusive without making it writable, if it is mapped and shared. */
    Plan unshare() {
        Plan copy = Allocation.page(page -> new Unshare.Copy(mm, va, page, /* busy= */ false), outOfMemory);
        Plan dirtyPte = dirty(mm, List.of(va));
        // Linux 6.12 maps the copy with a dirty PTE. Linux 7.3 does so only since 7.3.9, so it may do either.
        Plan dirtyPteByRelease = byRelease(dirtyPte, either(dirtyPte, DONE));
        // Map the copy, if there is one to map.
        Plan map = first(sequence(take(new Cow.Map(mm)), dirtyPteByRelease), DONE);
        // The model copies a page of a large folio even for its only owner, which is a known difference from Linux 7.3.
        Plan noteDifferenceFromLinux =
                when(this::isSoleOwnerOfLargeFolio, byRelease(DONE, meets(PlanLimit.LARGE_FOLIO_UNSHARE)));
        // Make the page itself exclusive if possible. Otherwise copy it. If neither applies, do nothing.
        return first(take(new Unshare.Reuse(mm, va)), sequence(noteDifferenceFromLinux, copy, map), DONE);
    }

    private boolean isSoleOwnerOfLargeFolio(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        return pte != null
                && m.folio(pte.page()).large()
                && !Rmap.of(m, pte.page()).isShared(m);
    }
}
