package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;

/**
 * The {@link Rule} of a request for the tags of several pages: with ptrace ({@code __access_remote_tags}), from a
 * granule of the first page on, or with {@code KVM_ARM_MTE_COPY_TAGS}, for whole pages. Both stop at the first page
 * that has no tags or cannot be accessed. The {@link Observation} must show an error from there on.
 */
final class TagRanges {
    /** For one request. A hugetlb page counts as one. */
    private static final int MAX_PAGES = 16;

    /** The test program's buffers hold the tags of this many pages of 64K. */
    private static final int MAX_BASE_PAGES = 32;

    static final Rule COPY = Rule.checkingObservation(Rule.ALWAYS, TagRanges::copy)
            .definedOnlyIf(Rule::hasNoInjectedFailureOrLimit)
            .definedOnlyIf(
                    (memory, call) -> call.len() <= MAX_PAGES && !memory.isUnchecked() && !forcesHugetlb(memory, call))
            .definedOnlyIf((memory, call) -> !call.has(Arg.CUT) || !memory.usesHugetlb())
            .definedOnlyIf((memory, call) -> basePages(memory, call) <= MAX_BASE_PAGES)
            .definedOnlyIf(Rule.everyVma(vma -> !vma.mapped() || (vma.has(Flag.READ) && !vma.hasUserfaultfd())));

    private TagRanges() {}

    private static Memory copy(Memory before, Call call, Observation seen) throws Violation {
        boolean writes = call.type().takes(Arg.TAG);
        boolean isStillCopying = true;
        Memory memory = before;
        for (int i = 0; i < call.len(); i++) {
            Range pageRange = call.range().page(i);
            Observation.Access access = seen.pages().get(i);
            isStillCopying &= isAccessible(memory, call.with(Arg.VA, pageRange.va()), writes);
            if (isStillCopying && call.has(Arg.CUT) && i == call.len() - 1) {
                // If KVM fails to read the last page's tags from the short buffer, it may clear them, or leave them.
                if (writes) {
                    // By default, a tag store (STG) writes tag 0.
                    Call storeZeroTags = Call.of(CallType.STG);
                    memory = memory.unionWith(withTagsWritten(memory, pageRange, storeZeroTags, /* i= */ 0));
                }
                isStillCopying = false;
            }
            Fault expected = isStillCopying ? Fault.NONE : Fault.ERROR;
            int firstGranule = i == 0 ? call.get(Arg.GRANULE) : 0;
            if (access.fault() != expected) {
                throw Violation.fault(call, i, access.fault(), expected);
            }
            if (isStillCopying && writes) {
                Call storeTags = call.withType(CallType.STG).with(Arg.GRANULE, firstGranule);
                memory = withTagsWritten(memory, pageRange, storeTags, i);
            } else if (isStillCopying) {
                // judgePageRead checks only one tag of a call that takes a granule, so a whole page becomes a READ.
                boolean isPtraceOfWholePage = firstGranule == 0 && !call.type().isByKvmGuest();
                Call read = isPtraceOfWholePage ? call.withType(CallType.READ) : call;
                memory = Reads.judgePageRead(memory, read, i, new Field[] {Field.TAG}, access.content());
            }
        }
        return memory;
    }

    private static boolean isAccessible(Memory memory, Call call, boolean writes) {
        Vma vma = memory.vma(call.mm(), call.va());
        if (call.type().isByKvmGuest()) {
            return writes ? vma.permits(Flag.WRITE) && !call.has(Arg.LOG) : vma.permits(Flag.READ);
        }
        return writes ? Writes.canPokeTags(memory, call) : Reads.showsTags(vma);
    }

    /**
     * Writes from the granule that {@code stg} names to the page's end. {@code i} is the page's index in the request.
     */
    private static Memory withTagsWritten(Memory memory, Range pageRange, Call stg, int i) {
        Call toEnd = stg.with(Arg.GRANULES, Content.GRANULES - stg.get(Arg.GRANULE));
        return Writes.afterWrite(
                memory,
                pageRange,
                memory.firstPageOf(pageRange).valuesAfterPossibleReclaim(),
                Writes.contentChange(toEnd, i));
    }

    /** Linux releases differ in whether ptrace may write the tags of a read-only hugetlb page. */
    private static boolean forcesHugetlb(Memory memory, Call call) {
        return call.type() == CallType.PTRACE_POKE_RANGE
                && !memory.allVmasMatch(call.range(), vma -> !vma.has(Flag.HUGETLB) || vma.has(Flag.WRITE));
    }

    private static int basePages(Memory memory, Call call) {
        int hugetlbOrder = memory.setup().get(Arg.HUGETLB);
        return call.len() << hugetlbOrder;
    }
}
