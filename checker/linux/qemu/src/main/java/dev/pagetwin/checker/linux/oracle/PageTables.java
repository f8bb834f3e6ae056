package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Violation;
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
 * The page tables of one process after a step. Their format is the architecture's, so no kernel symbol is needed.
 *
 * @param descriptors one for each base page under test
 * @param pageSize in bytes
 */
public record PageTables(long[] descriptors, Memory memory, int mm, int pageSize) {
    /** The low bits of a valid page descriptor. */
    private static final long PAGE = 3;

    private static final long CONTIGUOUS = 1L << 52;

    /** The names of the invariants and monitors that are checked with these tables. */
    public static final List<String> CHECKED = checkedNames();

    /** Where a read finds its page, and the invariants that it then tests. */
    private enum Source {
        PRIVATE_PTE("was mapped", "ProgramReadsItsData", "ProgramReadsItsTags"),
        SHARED_PTE("was mapped", "SharedPteMapsFilePage", "SharedPteMapsFilePage"),
        ZERO_PAGE("was the zero page", "ZeroPageReadsZero", "ZeroPageReadsZero"),
        NOT_PRESENT("was not present", "NoLostData", "NoLostTags"),
        EMPTY("had an empty PTE", "EmptyEntryReadsZero", "EmptyEntryReadsZero");

        private final String text;
        private final String ofData;
        private final String ofTags;

        Source(String text, String ofData, String ofTags) {
            this.text = text;
            this.ofData = ofData;
            this.ofTags = ofTags;
        }
    }

    private static List<String> checkedNames() {
        Set<String> names = new LinkedHashSet<>();
        for (ContpteRule rule : ContpteRule.values()) {
            names.add(rule.title());
        }
        names.add(HugetlbRule.TITLE);
        for (Source source : Source.values()) {
            names.add(source.ofData);
            names.add(source.ofTags);
        }
        return List.copyOf(names);
    }

    /** The order of the program's pages, which is 0 without hugetlb. */
    private int order() {
        return memory.setup().get(Arg.HUGETLB);
    }

    /** Whether a descriptor is a valid PTE with the contiguous bit. */
    public static boolean contiguous(long descriptor) {
        return (descriptor & (PAGE | CONTIGUOUS)) == (PAGE | CONTIGUOUS);
    }

    /**
     * Checks each PTE against its VMA, each contpte block and each hugetlb page. Returns the first failure, or null.
     *
     * @param reached gets the name of each rule that applied
     */
    @Nullable
    Failure check(int call, Consumer<String> reached) {
        int end = Math.min(descriptors.length, memory.pages() << order());
        // Only the rule for hugetlb applies to a program whose VMAs are not known.
        Failure failure = memory.unchecked() ? null : checkPtes(end, call, reached);
        if (failure == null && order() > 0) {
            return checkHugetlb(end >> order(), call, reached);
        }
        return failure;
    }

    private @Nullable Failure checkPtes(int end, int call, Consumer<String> reached) {
        int blockSize = Capabilities.blockPages(pageSize);
        int boundary = memory.setup().get(Arg.BELOW) << order();
        int blockEnd = 0;
        for (int i = 0; i < end; i++) {
            int page = i >> order();
            Descriptor pte = MmuTrace.leaf(descriptors[i], pageSize);
            String wrong = pte == null || !pte.user() ? null : disagreement(pte, memory.vma(mm, page));
            if (wrong != null) {
                return Failure.of(Failure.Kind.WRONG_PTE, call, "page " + page + ": " + wrong);
            }
            if (i >= blockEnd && contiguous(descriptors[i])) {
                int blockStart = i - Math.floorMod(i - boundary, blockSize);
                blockEnd = blockStart + blockSize;
                // A wide mapping goes on beyond the end.
                ContpteRule broken = firstBrokenRule(blockStart, Math.min(blockEnd, end), reached);
                if (broken != null) {
                    String message = "page " + page + " has PTE_CONT. " + broken.sentence();
                    return Failure.ofInvariant(broken.title(), call, message);
                }
            }
        }
        return null;
    }

    private @Nullable Failure checkHugetlb(int pages, int call, Consumer<String> reached) {
        for (int page = 0; page < pages; page++) {
            if (HugetlbRule.applies(descriptors[page << order()])) {
                reached.accept(HugetlbRule.TITLE);
                if (!HugetlbRule.holds(descriptors, page << order(), 1 << order())) {
                    String message = "the entries of page " + page + " differ. " + HugetlbRule.SENTENCE;
                    return Failure.ofInvariant(HugetlbRule.TITLE, call, message);
                }
            }
        }
        return null;
    }

    private static @Nullable String disagreement(Descriptor pte, Vma vma) {
        if (!vma.permits(pte.writable() ? Vma.Flag.WRITE : Vma.Flag.READ)) {
            return "the PTE allows " + (pte.writable() ? "writes" : "reads") + ", the VMA does not";
        }
        if (pte.tagged() != vma.has(Vma.Flag.MTE)) {
            return pte.tagged() ? "the PTE is tagged, the VMA is not" : "the VMA is tagged, the PTE is not";
        }
        return null;
    }

    private @Nullable ContpteRule firstBrokenRule(int first, int end, Consumer<String> reached) {
        List<@Nullable Descriptor> block = new ArrayList<>();
        for (int i = first; i < end; i++) {
            block.add(i < 0 ? null : MmuTrace.leaf(descriptors[i], pageSize));
        }
        for (ContpteRule rule : ContpteRule.values()) {
            reached.accept(rule.title());
            if (!rule.holds(block, Capabilities.blockPages(pageSize))) {
                return rule;
            }
        }
        return null;
    }

    /** Gives {@code reached} the invariant that the next call tests with each page that it reads. */
    void count(Call next, Consumer<String> reached) {

        boolean data = next.type().readsMapped(Content.Field.DATA);
        boolean tags = next.type().readsMapped(Content.Field.TAG);
        for (int page = 0; (data || tags) && page < next.len(); page++) {
            Source source = source(next, page);
            if (source != null && data) {
                reached.accept(source.ofData);
            }
            if (source != null
                    && tags
                    && (next.type().byGuest()
                            || memory.vma(mm, next.va() + page).has(Vma.Flag.MTE))) {
                reached.accept(source.ofTags);
            }
        }
    }

    /** Returns a remark on a wrong read by the next call: where its page was, and the invariant. May be empty. */
    String explain(Call next, Violation.Mismatch wrong) {
        Source source = source(next, wrong.page());
        if (source == null) {
            return "";
        }
        return switch (wrong.kind()) {
            case LOST_DATA, WRONG_DATA -> "; it " + source.text + " (" + source.ofData + ")";
            case LOST_TAGS, WRONG_TAGS -> "; it " + source.text + " (" + source.ofTags + ")";
            case WRONG_FAULT, WRONG_RESULT, WRONG_VMLCK -> "";
        };
    }

    /** Returns where a call finds one of its pages, or null if it cannot read that through these tables. */
    private @Nullable Source source(Call next, int page) {
        int va = next.va() + page;
        if (next.mm() != mm
                || !next.type().takes(Arg.VA)
                || next.has(Arg.RACE)
                || va << order() >= descriptors.length) {
            return null;
        }
        Vma vma = memory.vma(mm, va);
        long descriptor = descriptors[va << order()];
        if (!vma.permits(Vma.Flag.READ)) {
            return null;
        }
        Descriptor pte = MmuTrace.leaf(descriptor, pageSize);
        if (pte != null) {
            // In the VMAs of a checked program, no other page is special.
            if (pte.special()) {
                return Source.ZERO_PAGE;
            }
            return vma.shared() ? Source.SHARED_PTE : Source.PRIVATE_PTE;
        }
        return descriptor != 0 || vma.fileBacked() ? Source.NOT_PRESENT : Source.EMPTY;
    }
}
