package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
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
 * The page table entries of one process on a real kernel, after a call of a test program. They are used in two ways:
 *
 * <ul>
 *   <li>{@link #check} verifies the entries themselves.
 *   <li>If the next call reads a page, the state of the page's entry decides which of the specification's invariants
 *       that read tests. For example, a read of a page that is not present tests {@code NoLostData}. See
 *       {@link #countInvariantsTestedBy} and {@link #remarkOnWrongRead}.
 * </ul>
 *
 * <p>A <i>descriptor</i> is Arm's term for the 64-bit value of an entry. A <i>page</i> of a program is a base page or,
 * with hugetlb, a huge page that spans many descriptors. A <i>contpte block</i> is an aligned run of PTEs with the
 * contiguous bit, which a TLB may cache as one entry.
 *
 * @param descriptors one for each base page in the address range that the program tests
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

    /**
     * The state of a PTE before a read. Each state names two invariants of the specification: the first is broken if
     * the read returns wrong data, and the second if it returns wrong tags.
     */
    private enum PteState {
        PRIVATE_PTE("was mapped", "ProgramReadsItsData", "ProgramReadsItsTags"),
        SHARED_PTE("was mapped", "SharedPteMapsFilePage", "SharedPteMapsFilePage"),
        ZERO_PAGE("was the zero page", "ZeroPageReadsZero", "ZeroPageReadsZero"),
        NOT_PRESENT("was not present", "NoLostData", "NoLostTags"),
        EMPTY("had an empty PTE", "EmptyEntryReadsZero", "EmptyEntryReadsZero");

        /** Says in the message of a failure what state the page was in, as in "it was mapped". */
        private final String text;

        private final String dataInvariant;
        private final String tagInvariant;

        PteState(String text, String dataInvariant, String tagInvariant) {
            this.text = text;
            this.dataInvariant = dataInvariant;
            this.tagInvariant = tagInvariant;
        }
    }

    /** Collects the names for {@link #CHECKED_RULES}. */
    private static List<String> checkedNames() {
        Set<String> names = new LinkedHashSet<>();
        for (ContpteRule rule : ContpteRule.values()) {
            names.add(rule.title());
        }
        names.add(HugetlbRule.TITLE);
        for (PteState state : PteState.values()) {
            names.add(state.dataInvariant);
            names.add(state.tagInvariant);
        }
        return List.copyOf(names);
    }

    /**
     * The order of the program's pages, which is 0 without hugetlb. Shifting the number of a page left by this gives
     * the index of its first descriptor.
     */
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
        int blockSize = Capabilities.blockPages(pageSize);
        // Index 0 need not be the start of a contpte block. But a page table boundary always is, and the setting BELOW
        // says how many of the program's pages lie below such a boundary.
        int tableBoundary = memory.setup().get(Arg.BELOW) << hugetlbOrder();
        // The end of the last contpte block that was checked.
        int blockEnd = 0;
        for (int i = 0; i < end; i++) {
            int page = i >> hugetlbOrder();
            // leaf() decodes a descriptor, and returns null if it is invalid.
            Descriptor pte = MmuTrace.leaf(descriptors[i], pageSize);
            // A PTE that gives user space no access fits any VMA.
            String conflict = pte == null || !pte.user() ? null : conflictWithVma(pte, memory.vma(mm, page));
            if (conflict != null) {
                return Failure.of(Failure.Kind.WRONG_PTE, call, "page " + page + ": " + conflict);
            }
            if (i >= blockEnd && isContiguous(descriptors[i])) {
                // Rounds i down to the start of its block. With blocks of 16 and the boundary at index 3, blocks start
                // at -13, 3, 19 and so on.
                int blockStart = i - Math.floorMod(i - tableBoundary, blockSize);
                blockEnd = blockStart + blockSize;
                // The block may reach beyond the pages under test. Only the part that was recorded is checked.
                ContpteRule broken = firstBrokenRule(blockStart, Math.min(blockEnd, end), onChecked);
                if (broken != null) {
                    String message = "page " + page + " has PTE_CONT. " + broken.sentence();
                    return Failure.ofInvariant(broken.title(), call, message);
                }
            }
        }
        return null;
    }

    /** Checks that the entries of each hugetlb page agree with each other. */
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
     * Checks the contpte block with the descriptors from {@code first} up to {@code end}. Returns the first rule that
     * the block breaks, or null. {@code first} is negative if the block starts before the pages under test. Entries
     * with a negative index count as invalid.
     */
    private @Nullable ContpteRule firstBrokenRule(int first, int end, Consumer<String> onChecked) {
        List<@Nullable Descriptor> block = new ArrayList<>();
        for (int i = first; i < end; i++) {
            block.add(i < 0 ? null : MmuTrace.leaf(descriptors[i], pageSize));
        }
        for (ContpteRule rule : ContpteRule.values()) {
            onChecked.accept(rule.title());
            if (!rule.holds(block, Capabilities.blockPages(pageSize))) {
                return rule;
            }
        }
        return null;
    }

    /**
     * For statistics: each page that the next call reads tests an invariant, depending on the state of its PTE. Passes
     * the name of that invariant to {@code onChecked}, once for each page.
     */
    void countInvariantsTestedBy(Call nextCall, Consumer<String> onChecked) {
        boolean readsData = nextCall.type().readsMapped(Content.Field.DATA);
        boolean readsTags = nextCall.type().readsMapped(Content.Field.TAG);
        if (!readsData && !readsTags) {
            return;
        }
        for (int page = 0; page < nextCall.len(); page++) {
            PteState state = pteStateBefore(nextCall, page);
            if (state == null) {
                continue;
            }
            if (readsData) {
                onChecked.accept(state.dataInvariant);
            }
            if (readsTags && seesTags(nextCall, page)) {
                onChecked.accept(state.tagInvariant);
            }
        }
    }

    /**
     * Whether a read of tags gets real tags. A process gets real tags only from a mapping with MTE. Some calls make the
     * read from inside a KVM guest, which always gets real tags.
     */
    private boolean seesTags(Call read, int page) {
        return read.type().isByKvmGuest() || memory.vma(mm, read.va() + page).has(Vma.Flag.MTE);
    }

    /**
     * Returns a remark to append to the failure's message if the next call has read a wrong value. The remark gives the
     * state of the PTE before the read, and the invariant that is broken. May be empty.
     */
    String remarkOnWrongRead(Call nextCall, Violation.Mismatch wrong) {
        PteState state = pteStateBefore(nextCall, wrong.page());
        if (state == null) {
            return "";
        }
        return switch (wrong.kind()) {
            case LOST_DATA, WRONG_DATA -> "; it " + state.text + " (" + state.dataInvariant + ")";
            case LOST_TAGS, WRONG_TAGS -> "; it " + state.text + " (" + state.tagInvariant + ")";
            case WRONG_FAULT, WRONG_RESULT, WRONG_VMLCK -> "";
        };
    }

    /**
     * Returns the state of the PTE for one page of the next call. {@code page} counts from the call's first page.
     * Returns null if the state is unknown, because the call is made by another process or races with other calls. Also
     * returns null if the page is not readable.
     */
    private @Nullable PteState pteStateBefore(Call nextCall, int page) {
        int va = nextCall.va() + page;
        int index = va << hugetlbOrder();
        boolean accessesTheseTables = nextCall.mm() == mm && nextCall.type().takes(Arg.VA);
        if (!accessesTheseTables || nextCall.has(Arg.RACE) || index >= descriptors.length) {
            return null;
        }
        Vma vma = memory.vma(mm, va);
        long descriptor = descriptors[index];
        if (!vma.permits(Vma.Flag.READ)) {
            return null;
        }
        Descriptor pte = MmuTrace.leaf(descriptor, pageSize);
        if (pte != null) {
            // In the VMAs that the specification knows, only the zero page has PTE_SPECIAL.
            if (pte.special()) {
                return PteState.ZERO_PAGE;
            }
            return vma.shared() ? PteState.SHARED_PTE : PteState.PRIVATE_PTE;
        }
        // The PTE is invalid. If it is not 0, it is a swap entry or the like. If it is 0, a file may still hold the
        // page.
        boolean hasContentsElsewhere = descriptor != 0 || vma.fileBacked();
        return hasContentsElsewhere ? PteState.NOT_PRESENT : PteState.EMPTY;
    }
}
