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
 * The {@link Rule}s of the calls on the one file that a test program has: read, write, hole punching and
 * truncation. Dropping a page resets its data and its tags. Writing or zeroing bytes leaves the tags alone.
 *
 * <p>Each rule gets a precondition, and a method that turns the state before the call ({@link Memory}) into the state
 * after it. For the calls that drop pages, that method needs nothing else, and the call must return 0. For a read or
 * write, it also checks what the call has seen on a real kernel (the {@link Observation}).
 *
 * <p>Where Linux has a choice, the state keeps all contents that a page may have. A <em>granule</em> is the 16 bytes
 * that share a tag.
 */
final class FileCalls {
    /** A read or write of the file accesses a single page, so this is that page's index within the call. */
    private static final int ONLY_PAGE = 0;

    /**
     * {@code FALLOC_FL_PUNCH_HOLE} ({@code shmem_undo_range}, {@code ext4_punch_hole}). The hole may start at a granule
     * within its first page.
     */
    static final Rule PUNCH = Rule.succeedingWithEffect(Rule.ALWAYS, FileCalls::punch);

    /**
     * Truncates the file, and then restores its size, since the file of a program has a fixed size. Unlike punching a
     * hole, that also drops the copies in private mappings ({@code shmem_setattr}).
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

    /**
     * Reads through a dma-buf that pins the page ({@code memfd_pin_folios}). The memfd must be sealed. The read may
     * always fail, since the kernel may refuse to create the dma-buf.
     */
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

    /** Drops the file's pages behind the range. Pages with consecutive offsets are dropped together. */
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

    /** How many of the call's pages, from {@code va} on, map consecutive pages of the file. At least 1. */
    private static int countConsecutiveOffsets(Memory memory, Call call, int va) {
        int offset = memory.vma(call.mm(), va).offset();
        int count = 1;
        while (va + count < call.range().end()
                && memory.vma(call.mm(), va + count).offset() == offset + count) {
            count++;
        }
        return count;
    }

    /**
     * Drops {@code len} pages from the call's offset on. If the call starts in the middle of the first page, that page
     * is kept, and its data is zeroed from there to its end.
     *
     * @param changeMapping what happens to each page of a process that maps a dropped page
     */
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
     * Returns a process's page as it is after a hole was punched in the file under it. If the page is certain to be a
     * private copy with data, it survives, except in hugetlbfs. Any other page may be unchanged or zapped, so both stay
     * possible.
     */
    private static Page afterPunch(Memory memory, Page page) {
        boolean mayLackPrivateData = Sets.any(page.values(), PageValue::hasNoPrivateData);
        // hugetlbfs may drop even a private copy, if it gets the VMA's lock (hugetlb_vmdelete_list).
        boolean mayBeZapped = mayLackPrivateData || memory.usesHugetlb();
        Page after = mayBeZapped ? page.withAlternatives(page.zapped().values()) : page;
        // PINNED says that the address is certain to map the page that the call "pin" has pinned. After a punch, the
        // address may map a new page, while the pin stays on the old one.
        return after.with(Flag.PINNED, false);
    }

    /** Truncation zaps every page, even a private copy. Only in hugetlbfs does it act like punching a hole. */
    private static Page afterTruncate(Memory memory, Page page) {
        return memory.usesHugetlb() ? afterPunch(memory, page) : page.zapped();
    }

    // ---- reads and writes

    /**
     * Whether the specification covers the call's kind of I/O. Unbuffered I/O needs a file on disk. It must also have
     * no injected allocation failure, since a direct write that fails may still have reached the disk.
     */
    private static boolean canPredictIo(Memory memory, Call call) {
        boolean isBuffered = call.is(Arg.IO, "buffered");
        return isBuffered || (memory.hasDiskFile() && Rule.hasNoInjectedFailure(memory, call));
    }

    private static Memory readThatMayFail(Memory memory, Call call, Observation seen) throws Violation {
        return read(memory, call, new Observation(seen.result(), seen.pages(), /* mayFail= */ true));
    }

    /** Checks the data that was read, and keeps only the possible contents that agree with it. */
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

    /** Whether the access has succeeded. Throws if it has failed although it was not allowed to. */
    private static boolean succeeded(Call call, Observation seen) throws Violation {
        Fault fault = seen.pages().get(ONLY_PAGE).fault();
        if (fault != Fault.NONE && !seen.mayFail()) {
            throw Violation.fault(call, ONLY_PAGE, fault, Fault.NONE);
        }
        return fault == Fault.NONE;
    }
}
