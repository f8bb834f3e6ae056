package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;

/**
 * The {@link Rule} of a request that reads or writes the tags of several pages at once: with ptrace
 * ({@code __access_remote_tags}), or with {@code KVM_ARM_MTE_COPY_TAGS}.
 *
 * <p>A ptrace request runs from a granule of the first page to the end of the last page, and a KVM request covers whole
 * pages. Both stop at the first page that has no tags or cannot be accessed, and tell how far they got. The
 * {@link Observation} must show an error for that page and for all later ones.
 *
 * <p>A KVM request has two options. With {@code cut=yes}, its buffer ends before the tags of the last page. With
 * {@code log=yes}, dirty logging is on, and KVM then refuses to write tags.
 */
final class TagRanges {
    /** The most pages in one request. A hugetlb page counts as one. */
    private static final int MAX_PAGES = 16;

    /** The most base pages in one request. The test program's buffers hold the tags of this many pages of 64K. */
    private static final int MAX_BASE_PAGES = 32;

    /** Reads or writes the tags of a range in one request. Only requests that meet all these conditions are covered. */
    static final Rule COPY = Rule.checkingObservation(Rule.ALWAYS, TagRanges::copy)
            .definedOnlyIf(Rule::hasNoInjectedFailureOrLimit)
            .definedOnlyIf(
                    (memory, call) -> call.len() <= MAX_PAGES && !memory.isUnchecked() && !forcesHugetlb(memory, call))
            .definedOnlyIf((memory, call) -> !call.has(Arg.CUT) || !memory.usesHugetlb())
            .definedOnlyIf((memory, call) -> basePages(memory, call) <= MAX_BASE_PAGES)
            .definedOnlyIf(Rule.everyVma(vma -> !vma.mapped() || (vma.has(Flag.READ) && !vma.hasUserfaultfd())));

    private TagRanges() {}

    /** Checks the observation page by page, and returns the state after the request. */
    private static Memory copy(Memory before, Call call, Observation seen) throws Violation {
        boolean writes = call.type().takes(Arg.TAG);
        boolean isStillCopying = true;
        Memory memory = before;
        for (int i = 0; i < call.len(); i++) {
            Range pageRange = call.range().page(i);
            Observation.Access access = seen.pages().get(i);
            isStillCopying &= isAccessible(memory, call.with(Arg.VA, pageRange.va()), writes);
            if (isStillCopying && call.has(Arg.CUT) && i == call.len() - 1) {
                // The buffer is too short for the last page. If KVM fails to read that page's new tags from the buffer,
                // it may clear the page's tags. So both the old tags and zeros are possible afterwards.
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
                // judgePageRead checks one tag if the type of call takes a granule, and otherwise all tags of the page.
                // A ptrace request takes a granule, so it is turned into a READ where it covers the whole page. If it
                // starts within the page, only its first tag is checked.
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
     * The state after the tags of one page were written, from the granule that {@code stg} names to the page's end.
     *
     * @param stg a tag store call, which gives the tags to write
     * @param i the page's index in the request, since the tags may vary from page to page
     */
    private static Memory withTagsWritten(Memory memory, Range pageRange, Call stg, int i) {
        Call toEnd = stg.with(Arg.GRANULES, Content.GRANULES - stg.get(Arg.GRANULE));
        return Writes.afterWrite(
                memory,
                pageRange,
                memory.firstPageOf(pageRange).valuesAfterPossibleReclaim(),
                Writes.contentChange(toEnd, i));
    }

    /**
     * Whether the call writes tags to a read-only hugetlb page. Linux releases differ in whether ptrace may do that.
     */
    private static boolean forcesHugetlb(Memory memory, Call call) {
        return call.type() == CallType.PTRACE_POKE_RANGE
                && !memory.allVmasMatch(call.range(), vma -> !vma.has(Flag.HUGETLB) || vma.has(Flag.WRITE));
    }

    /** The call's length in base pages. A hugetlb page consists of several. */
    private static int basePages(Memory memory, Call call) {
        int hugetlbOrder = memory.setup().get(Arg.HUGETLB);
        return call.len() << hugetlbOrder;
    }
}
