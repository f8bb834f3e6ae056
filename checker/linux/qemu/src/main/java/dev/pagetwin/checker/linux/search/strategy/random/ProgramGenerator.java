package dev.pagetwin.checker.linux.search.strategy.random;

import static dev.pagetwin.checker.linux.search.strategy.random.CallGenerator.defaultCallOn;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.List;

/**
 * Builds one random program of supported and defined calls. Each program leaves out many types of call and stresses a
 * few: with a uniform mix, the calls would keep undoing each other, and rarely reach an unusual state.
 */
final class ProgramGenerator {
    private static final CallType[] TYPES = CallType.values();

    /** Drawn calls are often undefined, and dropped. */
    private static final int ATTEMPTS_PER_CALL = 20;

    private ProgramGenerator() {}

    /** Returns {@code start} followed by about {@code count} random calls and a read-back. */
    static Program continueRandomly(Program start, int count, List<CallType> favoured, Capabilities kernel, Dice dice) {
        ProgramShape shape = ProgramShape.draw(start, dice);
        int[] weightsByType = shape.drawCallWeights(start.setup(), favoured, kernel, dice);
        ProgramDraft draft = new ProgramDraft(start.setup(), shape, kernel, dice);
        draft.beginWith(start);

        CallPreparer preparer = new CallPreparer(draft, dice);
        int wantedCallCount = draft.callCount() + count;
        for (int attempt = 0; attempt < ATTEMPTS_PER_CALL * count && draft.callCount() < wantedCallCount; attempt++) {
            CallType type = TYPES[dice.weighted(weightsByType)];
            Call callNearPrevious = draft.callGenerator().near(type, draft.lastRange());
            preparer.addWithPreparation(callNearPrevious);
        }
        return new ProgramEnding(draft, shape, dice).finish();
    }

    /** Ends a random program by reading back the pages that it has used, which shows lost data or tags. */
    private record ProgramEnding(ProgramDraft draft, ProgramShape shape, Dice dice) {
        Program finish() {
            if (draft.memory().isUnchecked()) {
                // The specification does not judge its reads, so nothing is read back.
                draft.forgetTouchedPages();
            } else if (dice.oneIn(shape.hasLargeRange() ? 6 : 2)) {
                swapOut(draft.lastRange());
            }
            boolean locksPages = draft.hasCallOfType(CallType.MLOCK);
            // The specification counts no locked pages for unchecked programs or hugetlb. MUNMAP_ALL unmaps everything
            // and returns how much is still counted.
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
         * {@code MADV_PAGEOUT} sees only mapped pages and skips shared ones. So a file's pages are mapped first, and a
         * forced reclaim may follow.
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

        /** Only a KVM guest sees the tags of a VMA without {@code PROT_MTE}. */
        private void readBack(Range range) {
            if (shape.usesGuests()) {
                draft.tryAdd(defaultCallOn(CallType.GUEST_LDG, range));
            }
            draft.tryAdd(defaultCallOn(CallType.READ, range));
            if (draft.memory().setup().has(Arg.TRACKING)) {
                // This program's userfaultfd also write-protects unpopulated pages.
                draft.tryAdd(defaultCallOn(CallType.UFFD_PROTECTED, range));
            }
        }
    }
}
