package dev.pagetwin.checker.linux.search.strategy.random;

import static dev.pagetwin.checker.linux.search.strategy.random.CallGenerator.defaultCallOn;

import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;

/**
 * Adds the calls that end a random program to a {@link ProgramDraft}. They read back the pages that the program has
 * used, which shows whether the kernel has lost data or tags.
 */
record ProgramEnding(ProgramDraft draft, ProgramShape shape, Dice dice) {
    /**
     * Ends the program, and returns it. The ending has up to three parts:
     *
     * <ol>
     *   <li>Sometimes the pages of the last call are swapped out.
     *   <li>Unless the program is unchecked, each process reads back the pages that the program has used.
     *   <li>If the program has used mlock or hugetlb, each process checks the kernel's count of such pages.
     * </ol>
     */
    Program finish() {
        if (draft.memory().isUnchecked()) {
            // "Unchecked" means that the specification does not judge what the program reads. So nothing is read back.
            draft.forgetTouchedPages();
        } else if (dice.oneIn(shape.hasLargeRange() ? 6 : 2)) {
            // Swapping is rarer in a program whose address range is large enough for PMD mappings.
            swapOut(draft.lastRange());
        }
        boolean locksPages = draft.hasCallOfType(CallType.MLOCK);
        // VMLCK compares the count of locked pages with the specification's count. That does not cover unchecked
        // programs or hugetlb pages. They use MUNMAP_ALL, which unmaps everything and returns how much is still
        // counted.
        CallType accountingCheck =
                draft.memory().isUnchecked() || draft.memory().usesHugetlb() ? CallType.MUNMAP_ALL : CallType.VMLCK;
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (draft.memory().isAlive(mm)) {
                readTouchedPages(mm);
            }
            if (locksPages || draft.memory().usesHugetlb()) {
                draft.tryAdd(Call.of(accountingCheck).with(Arg.MM, mm));
            }
        }
        return draft.program();
    }

    /**
     * Adds calls that swap a range out. {@code MADV_PAGEOUT} sees only mapped pages, so the pages of a file are mapped
     * first. {@code MADV_PAGEOUT} also skips shared pages, so a forced reclaim may follow it.
     */
    private void swapOut(Range range) {
        // The process may have exited, and hugetlb pages cannot be swapped.
        if (!draft.memory().isAlive(range.mm()) || draft.memory().usesHugetlb()) {
            return;
        }
        if (draft.memory().vma(range.mm(), range.va()).fileBacked()) {
            draft.tryAdd(defaultCallOn(CallType.POPULATE_READ, range));
        }
        draft.tryAdd(defaultCallOn(CallType.PAGEOUT, range));
        if (draft.mayHaveSharedPages() && range.len() <= ProgramShape.MAX_ACCESS && dice.oneIn(2)) {
            draft.tryAdd(defaultCallOn(CallType.RECLAIM, range));
        }
    }

    /** Reads back each stretch of readable pages that the program has used. */
    private void readTouchedPages(int mm) {
        int first = 0;
        while (first < draft.memory().pages()) {
            int end = first;
            while (end < draft.memory().pages() && isTouchedAndReadable(mm, end)) {
                end++;
            }
            readBack(new Range(mm, first, end - first));
            first = end + 1;
        }
    }

    private boolean isTouchedAndReadable(int mm, int va) {
        return draft.hasTouched(va) && draft.memory().vma(mm, va).permits(Vma.Flag.READ);
    }

    /**
     * Reads pages back. If the program uses KVM guests, a guest first loads the MTE tags (LDG), since only a guest sees
     * the tags of a VMA without {@code PROT_MTE}.
     */
    private void readBack(Range range) {
        if (shape.usesGuests()) {
            draft.tryAdd(defaultCallOn(CallType.GUEST_LDG, range));
        }
        draft.tryAdd(defaultCallOn(CallType.READ, range));
        if (draft.memory().setup().has(Arg.TRACKING)) {
            // This program's userfaultfd also write-protects unpopulated pages. Ask pagemap how many pages are
            // protected.
            draft.tryAdd(defaultCallOn(CallType.UFFD_PROTECTED, range));
        }
    }
}
