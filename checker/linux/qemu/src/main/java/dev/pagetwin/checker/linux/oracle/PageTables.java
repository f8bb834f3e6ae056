package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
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
 * Checks one process's PTEs after a call: against their VMAs, the {@link ContpteRule}s, and the rule for hugetlb. With
 * hugetlb, a page of the program is a huge page.
 *
 * @param descriptors the raw entries, one for each base page of the program's range
 * @param pageSize in bytes
 */
public record PageTables(long[] descriptors, Memory memory, int mm, int pageSize) {
    /** Bits 0 and 1, which are both set in a valid PTE. */
    private static final long VALID_PAGE = 3;

    private static final long CONTIGUOUS = 1L << 52;

    public static final List<String> CHECKED_RULES = checkedNames();

    private static List<String> checkedNames() {
        Set<String> names = new LinkedHashSet<>();
        for (ContpteRule rule : ContpteRule.values()) {
            names.add(rule.title());
        }
        names.add(HugetlbRule.TITLE);
        names.addAll(ReadInvariants.names());
        return List.copyOf(names);
    }

    private int hugetlbOrder() {
        return memory.setup().get(Arg.HUGETLB);
    }

    public static boolean isContiguous(long descriptor) {
        return (descriptor & (VALID_PAGE | CONTIGUOUS)) == (VALID_PAGE | CONTIGUOUS);
    }

    @Nullable
    Failure check(int call, Consumer<String> onChecked) {
        int basePages = memory.pages() << hugetlbOrder();
        int end = Math.min(descriptors.length, basePages);
        // The VMAs of an unchecked program are not known, so only the rule for hugetlb can be checked.
        Failure failure = memory.isUnchecked() ? null : checkPtes(end, call, onChecked);
        if (failure == null && hugetlbOrder() > 0) {
            int hugePages = end >> hugetlbOrder();
            return checkHugetlb(hugePages, call, onChecked);
        }
        return failure;
    }

    private @Nullable Failure checkPtes(int end, int call, Consumer<String> onChecked) {
        // A block is checked once, at its first contiguous PTE.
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
                // The block may reach beyond the pages that were recorded.
                ContpteRule broken = firstBrokenRule(blockStart, Math.min(endOfLastBlock, end), onChecked);
                if (broken != null) {
                    String message = "page " + page + " has PTE_CONT. " + broken.sentence();
                    return Failure.ofInvariant(broken.title(), call, message);
                }
            }
        }
        return null;
    }

    private static @Nullable String conflictWithVma(Descriptor pte, Vma vma) {
        if (!vma.permits(pte.writable() ? Vma.Flag.WRITE : Vma.Flag.READ)) {
            return "the PTE allows " + (pte.writable() ? "writes" : "reads") + ", the VMA does not";
        }
        if (pte.tagged() != vma.has(Vma.Flag.MTE)) {
            return pte.tagged() ? "the PTE is tagged, the VMA is not" : "the VMA is tagged, the PTE is not";
        }
        return null;
    }

    /** Index 0 need not start a block, but a page table boundary always does. The result may be negative. */
    private int startOfBlock(int index) {
        int pagesBelowBoundary = memory.setup().get(Arg.BELOW);
        int indexOfBoundary = pagesBelowBoundary << hugetlbOrder();
        int offsetInBlock = Math.floorMod(index - indexOfBoundary, Capabilities.blockPages(pageSize));
        return index - offsetInBlock;
    }

    /** {@code first} is negative if the block starts before the pages under test. Those entries count as invalid. */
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

    private @Nullable Failure checkHugetlb(int pages, int call, Consumer<String> onChecked) {
        int descriptorsPerPage = 1 << hugetlbOrder();
        for (int page = 0; page < pages; page++) {
            int first = page * descriptorsPerPage;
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
