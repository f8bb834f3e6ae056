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
 * <p>A rule starts with its precondition, which is {@code Rule.ALWAYS} if there is none. Where Linux has a choice, the
 * state ({@link Memory}) keeps all contents that a page may have.
 */
final class FileCalls {
    /**
     * {@code FALLOC_FL_PUNCH_HOLE} ({@code shmem_undo_range}, {@code ext4_punch_hole}). The hole may start at a granule
     * within its first page.
     */
    static final Rule PUNCH = Rule.succeedingWithEffect(
            Rule.ALWAYS, (memory, call) -> discardFrom(memory, call, call.len(), page -> afterPunch(memory, page)));

    /**
     * Truncates the file and grows it again. That also drops the copies in private mappings ({@code
     * shmem_setattr}).
     */
    static final Rule TRUNCATE = Rule.succeedingWithEffect(FileCalls::canTruncate, FileCalls::truncate);

    /** {@code MADV_REMOVE}: punches out the pages that a range maps. */
    static final Rule REMOVE = Rule.succeedingWithEffect(
            Rule.everyVma(vma -> vma.shared() && vma.has(Flag.WRITE) && !vma.has(Flag.LOCKED)), FileCalls::remove);

    /** A read of the file returns the data last written, through the file or a shared mapping. */
    static final Rule READ =
            Rule.checkingObservation(Rule.ALWAYS, FileCalls::read).definedOnlyIf(FileCalls::ioIsPossible);

    /** Reads the file through a pipe, which holds the page itself. */
    static final Rule SPLICE = Rule.checkingObservation(Rule::isNotHugetlb, FileCalls::read);

    /**
     * Reads through a dma-buf that pins the page ({@code memfd_pin_folios}). The memfd must be sealed. The read may
     * always fail, since the kernel may refuse to create the dma-buf.
     */
    static final Rule UDMABUF = Rule.checkingObservation(
            (memory, call) -> memory.setup().has(Arg.SEALED),
            (memory, call, seen) ->
                    read(memory, call, new Observation(seen.result(), seen.pages(), /* mayFail= */ true)));

    /** A write to the file changes its data, and no tag. */
    static final Rule WRITE =
            Rule.checkingObservation(Rule::isNotHugetlb, FileCalls::write).definedOnlyIf(FileCalls::ioIsPossible);

    private FileCalls() {}

    /** Linux truncates neither a sealed memfd, nor a hugetlb file in the middle of a page. */
    private static boolean canTruncate(Memory memory, Call call) {
        boolean cutsHugetlbPage = memory.usesHugetlb() && call.has(Arg.GRANULE);
        return !memory.setup().has(Arg.SEALED) && !cutsHugetlbPage;
    }

    private static Memory truncate(Memory memory, Call call) {
        int pagesToEnd = memory.pages() - call.get(Arg.OFF);
        return discardFrom(
                memory, call, pagesToEnd, page -> memory.usesHugetlb() ? afterPunch(memory, page) : page.zapped());
    }

    /**
     * Whether the specification covers the call's kind of I/O. Unbuffered I/O needs a file on disk. It must also have
     * no injected allocation failure, since a direct write that fails may still have reached the disk.
     */
    private static boolean ioIsPossible(Memory memory, Call call) {
        boolean isBuffered = !call.has(Arg.IO);
        return isBuffered || (memory.hasDiskFile() && Rule.hasNoInjectedFailure(memory, call));
    }

    /**
     * Drops {@code len} pages from the call's offset on. If the call starts in the middle of the first page, that page
     * is kept, and its data is zeroed from there to its end.
     *
     * @param changeMapping what happens to each page of a process that maps a dropped page
     */
    private static Memory discardFrom(Memory memory, Call call, int len, UnaryOperator<Page> changeMapping) {
        int offset = call.get(Arg.OFF);
        int granule = call.get(Arg.GRANULE);
        if (granule == 0) {
            return dropPages(memory, offset, len, changeMapping);
        }
        return dropPages(memory, offset + 1, len - 1, changeMapping)
                .writeFile(
                        offset,
                        /* len= */ 1,
                        content -> content.with(Field.DATA, granule, Content.GRANULES - granule, unused -> 0));
    }

    private static Memory dropPages(Memory memory, int offset, int len, UnaryOperator<Page> changeMapping) {
        return memory.writeFile(offset, len, content -> Content.ZERO)
                .withFileMappingsChanged(offset, len, changeMapping);
    }

    /**
     * Returns a process's page as it is after a hole was punched in the file under it. There are three cases:
     *
     * <ul>
     *   <li>A private copy with data survives, except in hugetlbfs.
     *   <li>hugetlbfs may drop even such a copy, if it gets the VMA's lock ({@code hugetlb_vmdelete_list}). So the page
     *       may be unchanged or zapped.
     *   <li>Any other page may be the file's own page, or may hold only zeros. Such a page too may be unchanged or
     *       zapped.
     * </ul>
     */
    private static Page afterPunch(Memory memory, Page page) {
        boolean isCertainlyCopy = !Sets.any(page.values(), PageValue::hasNoPrivateData);
        boolean survives = isCertainlyCopy && !memory.usesHugetlb();
        Page after = survives ? page : page.withAlternatives(page.zapped().values());
        // The process can no longer be sure that it maps the page that it has pinned.
        return after.with(Flag.PINNED, false);
    }

    /** Drops the file's pages behind the range, one run of consecutive offsets at a time. */
    private static Memory remove(Memory before, Call call) {
        Memory memory = before;
        int runLength;
        for (int va = call.va(); va < call.range().end(); va += runLength) {
            int offset = before.vma(call.mm(), va).offset();
            runLength = 1;
            while (va + runLength < call.range().end()
                    && before.vma(call.mm(), va + runLength).offset() == offset + runLength) {
                runLength++;
            }
            memory = dropPages(memory, offset, runLength, page -> afterPunch(before, page));
        }
        return memory;
    }

    /** Checks the data that was read, and keeps only the possible contents that agree with it. */
    private static Memory read(Memory memory, Call call, Observation seen) throws Violation {
        if (!succeeded(call, seen)) {
            return memory;
        }
        int offset = call.get(Arg.OFF);
        Set<Content> matching = Reads.requireMatching(
                memory.file(offset),
                call,
                /* i= */ 0,
                Field.DATA,
                seen.pages().get(0).content());
        return memory.withFile(offset, /* len= */ 1, old -> matching);
    }

    private static Memory write(Memory memory, Call call, Observation seen) throws Violation {
        if (!succeeded(call, seen)) {
            return memory;
        }
        return memory.writeFile(call.get(Arg.OFF), /* len= */ 1, Writes.contentChange(call, /* i= */ 0));
    }

    /** Whether the access has succeeded. Throws if it has failed although it was not allowed to. */
    private static boolean succeeded(Call call, Observation seen) throws Violation {
        Fault fault = seen.pages().get(0).fault();
        if (fault != Fault.NONE && !seen.mayFail()) {
            throw Violation.fault(call, /* page= */ 0, fault, Fault.NONE);
        }
        return fault == Fault.NONE;
    }
}
