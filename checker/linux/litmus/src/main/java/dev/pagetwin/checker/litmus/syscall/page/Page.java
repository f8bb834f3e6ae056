package dev.pagetwin.checker.litmus.syscall.page;

import java.util.Set;
import java.util.function.UnaryOperator;

/** One page of a process: its VMA, and every value that it may have. */
public record Page(Vma vma, Set<Value> values) {
    public static final Page HOLE = fresh(Vma.HOLE);

    public static Page fresh(Vma vma) {
        return new Page(vma, Set.of(Value.fresh(vma)));
    }

    /** The values at this moment: reclaim may have discarded the page since the last call. */
    public Set<Value> now() {
        boolean discardable = vma.has(Vma.Flag.DROPPABLE) || Sets.any(values, Value::lazyFree);
        return discardable ? Sets.union(values, Set.of(Value.fresh(vma))) : values;
    }

    public Page with(Vma.Flag flag, boolean on) {
        return new Page(vma.with(flag, on), values);
    }

    public Page map(UnaryOperator<Value> change) {
        return new Page(vma, Sets.map(values, change));
    }

    public Page or(Set<Value> others) {
        return new Page(vma, Sets.union(values, others));
    }

    /** The page after {@code zap_pte_range}. In shmem and hugetlb, a PTE marker may keep the write protection. */
    public Page zapped() {
        Page fresh = fresh(vma.with(Vma.Flag.PINNED, false));
        boolean marker = (vma.fileBacked() || vma.has(Vma.Flag.HUGETLB)) && Sets.any(values, Value::writeProtected);
        return marker ? fresh.or(Set.of(Value.fresh(vma).protect(true))) : fresh;
    }

    /** The page without its userfaultfd registration, as after fork and mremap when their events were not requested. */
    public Page unregistered() {
        // Only a VMA that is in the mode for write protection has its PTE bits cleared for certain.
        return with(Vma.Flag.UFFD_MISSING, false)
                .with(Vma.Flag.UFFD_WP, false)
                .with(Vma.Flag.UFFD_MINOR, false)
                .map(value -> value.protect(false))
                .or(vma.has(Vma.Flag.UFFD_WP) ? Set.of() : values);
    }
}
