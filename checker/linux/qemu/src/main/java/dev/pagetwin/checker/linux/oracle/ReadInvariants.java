package dev.pagetwin.checker.linux.oracle;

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
 * Tells which invariant a read tests, which depends on the PTE: {@code NoLostTags}, say, for a swapped page's tags.
 *
 * @param descriptors the raw PTEs of process {@code mm} before the next call, one for each base page
 * @param pageSize in bytes
 */
record ReadInvariants(long[] descriptors, Memory memory, int mm, int pageSize) {
    /** Each state names the invariant that wrong data breaks, and then the one that wrong tags break. */
    private enum PteState {
        PRIVATE_PTE("was mapped", "ProgramReadsItsData", "ProgramReadsItsTags"),
        SHARED_PTE("was mapped", "SharedPteMapsFilePage", "SharedPteMapsFilePage"),
        ZERO_PAGE("was the zero page", "ZeroPageReadsZero", "ZeroPageReadsZero"),
        NOT_PRESENT("was not present", "NoLostData", "NoLostTags"),
        EMPTY("had an empty PTE", "EmptyEntryReadsZero", "EmptyEntryReadsZero");

        private final String pastTense;

        private final String dataInvariant;
        private final String tagInvariant;

        PteState(String pastTense, String dataInvariant, String tagInvariant) {
            this.pastTense = pastTense;
            this.dataInvariant = dataInvariant;
            this.tagInvariant = tagInvariant;
        }

        String remark(String brokenInvariant) {
            return "; it " + pastTense + " (" + brokenInvariant + ")";
        }
    }

    static Set<String> names() {
        Set<String> names = new LinkedHashSet<>();
        for (PteState state : PteState.values()) {
            names.add(state.dataInvariant);
            names.add(state.tagInvariant);
        }
        return names;
    }

    /** Passes an invariant's name to {@code onChecked} for each page that the next call reads. */
    void countInvariantsTestedBy(Call nextCall, Consumer<String> onChecked) {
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

    /** A process gets real tags only from a mapping with MTE, but a KVM guest always does. */
    private boolean seesTags(Call read, int offset) {
        return read.type().isByKvmGuest() || memory.vma(mm, read.va() + offset).has(Vma.Flag.MTE);
    }

    /** Gives the state of the PTE before the read, and the broken invariant. May be empty. */
    String remarkOnWrongRead(Call nextCall, Violation.Mismatch wrong) {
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

    /** {@code offset} counts from the call's first page. Null if the page is unreadable or its state unknown. */
    private @Nullable PteState pteStateBefore(Call nextCall, int offset) {
        int page = nextCall.va() + offset;
        // With hugetlb, the first descriptor stands for the huge page.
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
        // An invalid PTE other than 0 is a swap entry or the like. If it is 0, a file may still hold the page.
        boolean hasContentsElsewhere = descriptor != 0 || vma.fileBacked();
        return hasContentsElsewhere ? PteState.NOT_PRESENT : PteState.EMPTY;
    }
}
