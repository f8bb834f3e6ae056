package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The {@link Rule}s of the calls on a program's file. Dropping a page resets its data and its tags. Writing or zeroing
 * bytes leaves the tags alone.
 */
final class FileCalls {
    private static final int ONLY_PAGE = 0;

    /**
     * {@code FALLOC_FL_PUNCH_HOLE} ({@code shmem_undo_range}, {@code ext4_punch_hole}). It may start within its first
     * page.
     */
    static final Rule PUNCH = Rule.succeedingWithEffect(Rule.ALWAYS, FileCalls::punch);

    /**
     * Truncates the file, and restores its fixed size. Unlike a punch, that also drops private copies
     * ({@code shmem_setattr}).
     */
    static final Rule TRUNCATE = Rule.succeedingWithEffect(FileCalls::canTruncate, FileCalls::truncate);

    /** {@code MADV_REMOVE}: punches out the pages that a range maps. */
    static final Rule REMOVE = Rule.succeedingWithEffect(
            Rule.everyVma(vma -> vma.shared() && vma.has(Flag.WRITE) && !vma.has(Flag.LOCKED)), FileCalls::remove);

    /** A read of the file returns the data last written, through the file or a shared mapping. */
    static final Rule READ =
            Rule.checkingObservation(Rule.ALWAYS, FileCalls::read).definedOnlyIf(FileCalls::canPredictIo);

    /** Reads the file through a pipe, which holds the page itself. */
    static final Rule SPLICE = Rule.checkingObservation(Rule::isNotHugetlb, FileCalls::read);

    /** Reads a sealed memfd through a dma-buf ({@code memfd_pin_folios}). The kernel may always refuse to create it. */
    static final Rule UDMABUF = Rule.checkingObservation(FileCalls::isSealed, FileCalls::readThatMayFail);

    /** A write to the file changes its data, and no tag. */
    static final Rule WRITE =
            Rule.checkingObservation(Rule::isNotHugetlb, FileCalls::write).definedOnlyIf(FileCalls::canPredictIo);

    private FileCalls() {}

    private static boolean isSealed(Memory memory, Call call) {
        return memory.setup().has(Arg.SEALED);
    }

    // ---- calls that drop pages

    /** Linux truncates neither a sealed memfd, nor a hugetlb file in the middle of a page. */
    private static boolean canTruncate(Memory memory, Call call) {
        boolean cutsHugetlbPage = memory.usesHugetlb() && call.has(Arg.GRANULE);
        return !isSealed(memory, call) && !cutsHugetlbPage;
    }

    private static Memory punch(Memory memory, Call call) {
        return dropPagesOrZeroPart(memory, call, call.len(), page -> afterPunch(memory, page));
    }

    private static Memory truncate(Memory memory, Call call) {
        int pagesToEnd = memory.pages() - call.get(Arg.OFF);
        return dropPagesOrZeroPart(memory, call, pagesToEnd, page -> afterTruncate(memory, page));
    }

    private static Memory remove(Memory before, Call call) {
        Memory memory = before;
        int va = call.va();
        while (va < call.range().end()) {
            int offset = before.vma(call.mm(), va).offset();
            int len = countConsecutiveOffsets(before, call, va);
            memory = dropWholePages(memory, offset, len, page -> afterPunch(before, page));
            va += len;
        }
        return memory;
    }

    private static int countConsecutiveOffsets(Memory memory, Call call, int va) {
        int offset = memory.vma(call.mm(), va).offset();
        int count = 1;
        while (va + count < call.range().end()
                && memory.vma(call.mm(), va + count).offset() == offset + count) {
            count++;
        }
        return count;
    }

    /** If the call starts within the first page, that page is kept, and zeroed from there on. */
    private static Memory dropPagesOrZeroPart(Memory memory, Call call, int len, UnaryOperator<Page> changeMapping) {
        int offset = call.get(Arg.OFF);
        int granule = call.get(Arg.GRANULE);
        if (granule == 0) {
            return dropWholePages(memory, offset, len, changeMapping);
        }
        Memory withoutLaterPages = dropWholePages(memory, offset + 1, len - 1, changeMapping);
        return withoutLaterPages.afterFileWrite(offset, /* len= */ 1, content -> withDataZeroedFrom(content, granule));
    }

    private static Content withDataZeroedFrom(Content content, int firstGranule) {
        return content.with(Field.DATA, firstGranule, Content.GRANULES - firstGranule, _ -> 0);
    }

    private static Memory dropWholePages(Memory memory, int offset, int len, UnaryOperator<Page> changeMapping) {
        return memory.afterFileWrite(offset, len, _ -> Content.ZERO)
                .withFileMappingsChanged(offset, len, changeMapping);
    }

    /**
     * A page that is surely a private copy with data survives, except in hugetlbfs. Any other may or may not be zapped.
     */
    private static Page afterPunch(Memory memory, Page page) {
        boolean mayLackPrivateData = Sets.any(page.values(), PageValue::hasNoPrivateData);
        // hugetlbfs may drop even a private copy, if it gets the VMA's lock (hugetlb_vmdelete_list).
        boolean mayBeZapped = mayLackPrivateData || memory.usesHugetlb();
        Page after = mayBeZapped ? page.withAlternatives(page.zapped().values()) : page;
        // After a punch, the address may map a new page, while the pin stays on the old one.
        return after.with(Flag.PINNED, false);
    }

    /** Truncation zaps even a private copy. Only in hugetlbfs does it act like punching a hole. */
    private static Page afterTruncate(Memory memory, Page page) {
        return memory.usesHugetlb() ? afterPunch(memory, page) : page.zapped();
    }

    // ---- reads and writes

    /**
     * Unbuffered I/O needs a disk file, and no injected failure: a direct write that fails may have reached the disk.
     */
    private static boolean canPredictIo(Memory memory, Call call) {
        boolean isBuffered = call.is(Arg.IO, "buffered");
        return isBuffered || (memory.hasDiskFile() && Rule.hasNoInjectedFailure(memory, call));
    }

    private static Memory readThatMayFail(Memory memory, Call call, Observation seen) throws Violation {
        return read(memory, call, new Observation(seen.result(), seen.pages(), /* mayFail= */ true));
    }

    private static Memory read(Memory memory, Call call, Observation seen) throws Violation {
        if (!succeeded(call, seen)) {
            return memory;
        }
        int offset = call.get(Arg.OFF);
        Content seenContent = seen.pages().get(ONLY_PAGE).content();
        Set<Content> matching =
                Reads.requireMatching(memory.fileContents(offset), call, ONLY_PAGE, Field.DATA, seenContent);
        return memory.withFileContents(offset, /* len= */ 1, _ -> matching);
    }

    private static Memory write(Memory memory, Call call, Observation seen) throws Violation {
        if (!succeeded(call, seen)) {
            return memory;
        }
        return memory.afterFileWrite(call.get(Arg.OFF), /* len= */ 1, Writes.contentChange(call, ONLY_PAGE));
    }

    private static boolean succeeded(Call call, Observation seen) throws Violation {
        Fault fault = seen.pages().get(ONLY_PAGE).fault();
        if (fault != Fault.NONE && !seen.mayFail()) {
            throw Violation.fault(call, ONLY_PAGE, fault, Fault.NONE);
        }
        return fault == Fault.NONE;
    }
}
