package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.vm.MmuTrace;
import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.HugetlbRule;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Violation;
import dev.pagetwin.spec.syscall.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The page tables of one process after a step. Their format is the architecture's, so no kernel symbol is needed.
 *
 * @param descriptors one for each base page under test
 * @param pageSize in bytes
 */
public record PageTables(long[] descriptors, Memory memory, int mm, int pageSize) {
    private static final long PAGE = 3;
    private static final long CONTIGUOUS = 1L << 52;

    /** The names of the invariants and monitors that are checked with these tables. */
    public static final List<String> CHECKED = Stream.concat(
                    Stream.concat(
                            Stream.of(ContpteRule.values()).map(ContpteRule::title), Stream.of(HugetlbRule.TITLE)),
                    Stream.of(Source.values()).flatMap(source -> Stream.of(source.ofData, source.ofTags)))
            .distinct()
            .toList();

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

    /** Of a program's page, in base pages. */
    private int order() {
        return memory.setup().get(Arg.HUGETLB);
    }

    /** Whether a descriptor is a valid PTE with the contiguous bit. */
    public static boolean contiguous(long descriptor) {
        return (descriptor & (PAGE | CONTIGUOUS)) == (PAGE | CONTIGUOUS);
    }

    /** Checks each PTE against its VMA, and each contpte block. {@code reached} gets the name of each rule that applied. */
    @Nullable
    Failure check(int call, Consumer<String> reached) {
        int size = Capabilities.blockPages(pageSize);
        int below = memory.setup().get(Arg.BELOW) << order();
        int end = Math.min(descriptors.length, memory.pages() << order());
        int unchecked = 0;
        // Only the rule for hugetlb applies to a program whose VMAs are not known.
        for (int i = 0; i < end && !memory.unchecked(); i++) {
            Descriptor pte = MmuTrace.leaf(descriptors[i], pageSize);
            String wrong = pte == null || !pte.user() ? null : disagreement(pte, memory.vma(mm, i >> order()));
            if (wrong != null) {
                return Failure.of(Failure.Kind.WRONG_PTE, call, "page " + (i >> order()) + ": " + wrong);
            }
            if (i >= unchecked && contiguous(descriptors[i])) {
                int first = i - Math.floorMod(i - below, size);
                unchecked = first + size;
                // A wide mapping goes on beyond the end.
                ContpteRule broken = broken(first, Math.min(unchecked, end), reached);
                if (broken != null) {
                    String message = "page " + (i >> order()) + " has PTE_CONT. " + broken.sentence();
                    return new Failure(Failure.Kind.INVARIANT, broken.title(), call, message, "", null, 0);
                }
            }
        }
        return order() == 0 ? null : checkHugetlb(end >> order(), call, reached);
    }

    private @Nullable Failure checkHugetlb(int pages, int call, Consumer<String> reached) {
        for (int page = 0; page < pages; page++) {
            if (HugetlbRule.applies(descriptors[page << order()])) {
                reached.accept(HugetlbRule.TITLE);
                if (!HugetlbRule.holds(descriptors, page << order(), 1 << order())) {
                    String message = "the entries of page " + page + " differ. " + HugetlbRule.SENTENCE;
                    return new Failure(Failure.Kind.INVARIANT, HugetlbRule.TITLE, call, message, "", null, 0);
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

    private @Nullable ContpteRule broken(int first, int end, Consumer<String> reached) {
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
        CallRow row = CallTable.row(next.type());
        boolean data = row.has(CallRow.Flag.READS_DATA);
        boolean tags = row.has(CallRow.Flag.READS_TAGS);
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

    /** For the message of a wrong read by the next call: where its page was, and the invariant. May be empty. */
    String explain(Call next, Violation.Mismatch wrong) {
        Source source = source(next, wrong.page());
        return source == null
                ? ""
                : switch (wrong.kind()) {
                    case LOST_DATA, WRONG_DATA -> "; it " + source.text + " (" + source.ofData + ")";
                    case LOST_TAGS, WRONG_TAGS -> "; it " + source.text + " (" + source.ofTags + ")";
                    case WRONG_FAULT, WRONG_RESULT, WRONG_VMLCK -> "";
                };
    }

    /** Null unless the call can read that page through these tables. */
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
            return pte.special() ? Source.ZERO_PAGE : vma.shared() ? Source.SHARED_PTE : Source.PRIVATE_PTE;
        }
        return descriptor != 0 || vma.fileBacked() ? Source.NOT_PRESENT : Source.EMPTY;
    }
}
