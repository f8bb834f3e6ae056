package dev.pagetwin.checker.linux.oracle.abstraction;

import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.spec.monitor.Descriptor;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tells which invariant of the specification a test program checks by reading a page on a real kernel. That depends on
 * the page's PTE before the read. For example, if the page was swapped out and the read returns wrong tags, then
 * {@code NoLostTags} is broken. The names of the invariants go into statistics and into the messages of failures.
 *
 * @param descriptors the raw PTEs of one process, one for each base page that the program tests. They were recorded
 *     between two calls, and the methods are about the <i>next call</i>, which may read pages
 * @param memory the specification's view of the program: its settings, and the VMAs that it should have
 * @param mm the number of the process
 * @param pageSize in bytes
 */
public record ReadInvariants(long[] descriptors, Memory memory, int mm, int pageSize) {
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

        /** For the message of a failure, such as "; it was mapped". */
        private final String pastTense;

        private final String dataInvariant;
        private final String tagInvariant;

        PteState(String pastTense, String dataInvariant, String tagInvariant) {
            this.pastTense = pastTense;
            this.dataInvariant = dataInvariant;
            this.tagInvariant = tagInvariant;
        }

        /** Returns a remark such as "; it was not present (NoLostTags)". */
        String remark(String brokenInvariant) {
            return "; it " + pastTense + " (" + brokenInvariant + ")";
        }
    }

    /** Returns the names of all invariants that a read can test. */
    public static Set<String> names() {
        Set<String> names = new LinkedHashSet<>();
        for (PteState state : PteState.values()) {
            names.add(state.dataInvariant);
            names.add(state.tagInvariant);
        }
        return names;
    }

    /**
     * For statistics: each page that the next call reads tests an invariant, depending on the state of its PTE. Passes
     * the name of that invariant to {@code onChecked}, once for each page.
     */
    public void countInvariantsTestedBy(Call nextCall, Consumer<String> onChecked) {
        boolean readsData = nextCall.type().readsMapped(Content.Field.DATA);
        boolean readsTags = nextCall.type().readsMapped(Content.Field.TAG);
        if (!readsData && !readsTags) {
            return;
        }
        for (int offset = 0; offset < nextCall.len(); offset++) {
            PteState state = pteStateBefore(nextCall, offset);
            if (state == null) {
                continue;
            }
            if (readsData) {
                onChecked.accept(state.dataInvariant);
            }
            if (readsTags && seesTags(nextCall, offset)) {
                onChecked.accept(state.tagInvariant);
            }
        }
    }

    /**
     * Whether a read of tags gets real tags. A process gets real tags only from a mapping with MTE. Some calls make the
     * read from inside a KVM guest, which always gets real tags.
     */
    private boolean seesTags(Call read, int offset) {
        return read.type().isByKvmGuest() || memory.vma(mm, read.va() + offset).has(Vma.Flag.MTE);
    }

    /**
     * Returns a remark to append to the failure's message if the next call has read a wrong value. The remark gives the
     * state of the PTE before the read, and the invariant that is broken. May be empty.
     */
    public String remarkOnWrongRead(Call nextCall, Violation.Mismatch wrong) {
        PteState state = pteStateBefore(nextCall, wrong.page());
        if (state == null) {
            return "";
        }
        return switch (wrong.kind()) {
            case LOST_DATA, WRONG_DATA -> state.remark(state.dataInvariant);
            case LOST_TAGS, WRONG_TAGS -> state.remark(state.tagInvariant);
            case WRONG_FAULT, WRONG_RESULT, WRONG_VMLCK -> "";
        };
    }

    /**
     * Returns the state of the PTE for one page of the next call. {@code offset} counts pages from the call's first
     * page. Returns null if the state is unknown, for example because the call is made by another process or races
     * with other calls. Also returns null if the page is not readable.
     */
    private @Nullable PteState pteStateBefore(Call nextCall, int offset) {
        int page = nextCall.va() + offset;
        // With hugetlb, a page of the program is a huge page. Its first descriptor stands for it.
        int hugetlbOrder = memory.setup().get(Arg.HUGETLB);
        int descriptorIndex = page << hugetlbOrder;
        boolean accessesTheseTables = nextCall.mm() == mm && nextCall.type().takes(Arg.VA);
        if (!accessesTheseTables || nextCall.has(Arg.RACE) || descriptorIndex >= descriptors.length) {
            return null;
        }
        Vma vma = memory.vma(mm, page);
        long descriptor = descriptors[descriptorIndex];
        if (!vma.permits(Vma.Flag.READ)) {
            return null;
        }
        Descriptor pte = MmuTrace.decodeIfValid(descriptor, pageSize);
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
