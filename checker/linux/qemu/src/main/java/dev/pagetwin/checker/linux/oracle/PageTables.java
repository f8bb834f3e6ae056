package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.linux.oracle.abstraction.ReadInvariants;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.HugetlbRule;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The page table entries of one process on a real kernel, after a call of a test program. {@link #check} verifies that:
 *
 * <ul>
 *   <li>no PTE allows more than its VMA, and a PTE that user space can access is tagged if and only if its VMA is;
 *   <li>each contpte block keeps the {@link ContpteRule}s. Such a block is an aligned run of PTEs with the contiguous
 *       bit, which a TLB may cache as one entry;
 *   <li>if the first entry of a hugetlb page is invalid, its other entries agree with it.
 * </ul>
 *
 * <p>A <i>descriptor</i> is Arm's word for a page table entry. A <i>page</i> is a page of the program, which is a huge
 * page if the program uses hugetlb. With huge pages of order 4, for example, page 2 has the descriptors 32 to 47.
 *
 * @param descriptors the raw 64-bit entries, one for each base page in the address range that the program tests
 * @param memory the specification's view of the program: its settings, and the VMAs that it should have
 * @param mm the number of the process
 * @param pageSize in bytes
 */
public record PageTables(long[] descriptors, Memory memory, int mm, int pageSize) {
    /** Bits 0 and 1, which are both set in a valid PTE. */
    private static final long VALID_PAGE = 3;

    /** The contiguous bit, {@code PTE_CONT}. */
    private static final long CONTIGUOUS = 1L << 52;

    /** The names of the rules and invariants that are checked with these tables. */
    public static final List<String> CHECKED_RULES = checkedNames();

    /** Collects the names for {@link #CHECKED_RULES}. */
    private static List<String> checkedNames() {
        Set<String> names = new LinkedHashSet<>();
        for (ContpteRule rule : ContpteRule.values()) {
            names.add(rule.title());
        }
        names.add(HugetlbRule.TITLE);
        names.addAll(ReadInvariants.names());
        return List.copyOf(names);
    }

    /** The order of the program's pages, which is 0 without hugetlb. */
    private int hugetlbOrder() {
        return memory.setup().get(Arg.HUGETLB);
    }

    /** Whether a descriptor is a valid PTE with the contiguous bit. */
    public static boolean isContiguous(long descriptor) {
        return (descriptor & (VALID_PAGE | CONTIGUOUS)) == (VALID_PAGE | CONTIGUOUS);
    }

    /**
     * Checks each PTE against its VMA, each contpte block and each hugetlb page. Returns the first failure, or null.
     *
     * @param call the number of the call to which a failure is attributed
     * @param onChecked gets the name of each rule that was checked, for statistics
     */
    @Nullable
    Failure check(int call, Consumer<String> onChecked) {
        int basePages = memory.pages() << hugetlbOrder();
        int end = Math.min(descriptors.length, basePages);
        // An "unchecked" program makes calls that the specification does not define, so its VMAs are not known. Only
        // the rule for hugetlb can be checked for it.
        Failure failure = memory.isUnchecked() ? null : checkPtes(end, call, onChecked);
        if (failure == null && hugetlbOrder() > 0) {
            int hugePages = end >> hugetlbOrder();
            return checkHugetlb(hugePages, call, onChecked);
        }
        return failure;
    }

    /** Checks the descriptors before index {@code end}: each against its VMA, and each contpte block once. */
    private @Nullable Failure checkPtes(int end, int call, Consumer<String> onChecked) {
        // A block is checked at its first contiguous PTE. This index keeps its other PTEs from checking it again.
        int endOfLastBlock = 0;
        for (int i = 0; i < end; i++) {
            int page = i >> hugetlbOrder();
            Descriptor pte = MmuTrace.decodeIfValid(descriptors[i], pageSize);
            // A PTE that gives user space no access fits any VMA.
            String conflict = pte == null || !pte.user() ? null : conflictWithVma(pte, memory.vma(mm, page));
            if (conflict != null) {
                return Failure.of(Failure.Kind.WRONG_PTE, call, "page " + page + ": " + conflict);
            }
            if (i >= endOfLastBlock && isContiguous(descriptors[i])) {
                int blockStart = startOfBlock(i);
                endOfLastBlock = blockStart + Capabilities.blockPages(pageSize);
                // The block may reach beyond the pages under test. Only the part that was recorded is checked.
                ContpteRule broken = firstBrokenRule(blockStart, Math.min(endOfLastBlock, end), onChecked);
                if (broken != null) {
                    String message = "page " + page + " has PTE_CONT. " + broken.sentence();
                    return Failure.ofInvariant(broken.title(), call, message);
                }
            }
        }
        return null;
    }

    /** Says how a PTE's permissions or memory type conflict with its VMA, or returns null. */
    private static @Nullable String conflictWithVma(Descriptor pte, Vma vma) {
        if (!vma.permits(pte.writable() ? Vma.Flag.WRITE : Vma.Flag.READ)) {
            return "the PTE allows " + (pte.writable() ? "writes" : "reads") + ", the VMA does not";
        }
        if (pte.tagged() != vma.has(Vma.Flag.MTE)) {
            return pte.tagged() ? "the PTE is tagged, the VMA is not" : "the VMA is tagged, the PTE is not";
        }
        return null;
    }

    /**
     * Returns the index at which the contpte block around an entry starts. Index 0 need not be the start of a block,
     * but a page table boundary always is. With blocks of 16 and a boundary at index 3, blocks start at -13, 3, 19 and
     * so on.
     */
    private int startOfBlock(int index) {
        int pagesBelowBoundary = memory.setup().get(Arg.BELOW);
        int indexOfBoundary = pagesBelowBoundary << hugetlbOrder();
        int offsetInBlock = Math.floorMod(index - indexOfBoundary, Capabilities.blockPages(pageSize));
        return index - offsetInBlock;
    }

    /**
     * Checks the contpte block with the descriptors from {@code first} up to {@code end}. Returns the first rule that
     * the block breaks, or null. {@code first} is negative if the block starts before the pages under test. Entries
     * with a negative index count as invalid.
     */
    private @Nullable ContpteRule firstBrokenRule(int first, int end, Consumer<String> onChecked) {
        List<@Nullable Descriptor> block = new ArrayList<>();
        for (int i = first; i < end; i++) {
            block.add(i < 0 ? null : MmuTrace.decodeIfValid(descriptors[i], pageSize));
        }
        for (ContpteRule rule : ContpteRule.values()) {
            onChecked.accept(rule.title());
            if (!rule.holds(block, Capabilities.blockPages(pageSize))) {
                return rule;
            }
        }
        return null;
    }

    /** Checks that the entries of a hugetlb page agree with each other, if the first is invalid. */
    private @Nullable Failure checkHugetlb(int pages, int call, Consumer<String> onChecked) {
        int descriptorsPerPage = 1 << hugetlbOrder();
        for (int page = 0; page < pages; page++) {
            int first = page * descriptorsPerPage;
            // The first descriptor of the huge page decides whether the rule applies to that page.
            if (HugetlbRule.applies(descriptors[first])) {
                onChecked.accept(HugetlbRule.TITLE);
                if (!HugetlbRule.holds(descriptors, first, descriptorsPerPage)) {
                    String message = "the entries of page " + page + " differ. " + HugetlbRule.SENTENCE;
                    return Failure.ofInvariant(HugetlbRule.TITLE, call, message);
                }
            }
        }
        return null;
    }
}
