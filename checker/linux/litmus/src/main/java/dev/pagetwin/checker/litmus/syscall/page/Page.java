package dev.pagetwin.checker.litmus.syscall.page;

import java.util.Set;
import java.util.function.UnaryOperator;

/** One virtual page of a process, with every value that it may have. Immutable. */
public record Page(Vma vma, Set<PageValue> values) {
    public static final Page HOLE = fresh(Vma.HOLE);

    public static Page fresh(Vma vma) {
        return new Page(vma, Set.of(PageValue.fresh(vma)));
    }

    /** The values at this moment: reclaim may have discarded the page since the last call. */
    public Set<PageValue> valuesAfterPossibleReclaim() {
        boolean discardable = vma.has(Vma.Flag.DROPPABLE) || Sets.any(values, PageValue::lazyFree);
        return discardable ? Sets.union(values, Set.of(PageValue.fresh(vma))) : values;
    }

    public Page with(Vma.Flag flag, boolean on) {
        return new Page(vma.with(flag, on), values);
    }

    public Page map(UnaryOperator<PageValue> change) {
        return new Page(vma, Sets.map(values, change));
    }

    public Page withAlternatives(Set<PageValue> others) {
        return new Page(vma, Sets.union(values, others));
    }

    /** The page after {@code zap_pte_range}. In shmem and hugetlb, a PTE marker may keep the write protection. */
    public Page zapped() {
        Page fresh = fresh(vma.with(Vma.Flag.PINNED, false));
        boolean mayLeaveMarker =
                (vma.fileBacked() || vma.has(Vma.Flag.HUGETLB)) && Sets.any(values, PageValue::writeProtected);
        return mayLeaveMarker
                ? fresh.withAlternatives(Set.of(PageValue.fresh(vma).withWriteProtection(true)))
                : fresh;
    }

    /** The page without its userfaultfd registration, as in a child after fork, or after mremap. */
    public Page unregistered() {
        Page cleared = with(Vma.Flag.UFFD_MISSING, false)
                .with(Vma.Flag.UFFD_WP, false)
                .with(Vma.Flag.UFFD_MINOR, false)
                .map(value -> value.withWriteProtection(false));
        // Only in a VMA with UFFD_WP is the write protection certain to be cleared.
        return vma.has(Vma.Flag.UFFD_WP) ? cleared : cleared.withAlternatives(values);
    }
}
