package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Calls on the program's file. Dropping a page resets data and tags; writing or zeroing bytes leaves the tags alone.
 */
final class FileCalls {
    /**
     * {@code FALLOC_FL_PUNCH_HOLE}, from a granule of the first page on ({@code shmem_undo_range},
     * {@code ext4_punch_hole}).
     */
    static final Rule PUNCH =
            Rule.changing(Rule.ALWAYS, (memory, call) -> cut(memory, call, call.len(), page -> punched(memory, page)));

    /**
     * Truncates the file and grows it again. That also drops the copies in private mappings ({@code shmem_setattr}).
     */
    static final Rule TRUNCATE = Rule.changing(
            (memory, call) -> !memory.setup().has(Arg.SEALED) && !(memory.hugetlb() && call.has(Arg.GRANULE)),
            (memory, call) -> cut(
                    memory,
                    call,
                    memory.pages() - call.get(Arg.OFF),
                    page -> memory.hugetlb() ? punched(memory, page) : page.zapped()));

    /** {@code MADV_REMOVE}: punches out the pages that a range maps. */
    static final Rule REMOVE = Rule.changing(
            Rule.every(vma -> vma.shared() && vma.has(Flag.WRITE) && !vma.has(Flag.LOCKED)), FileCalls::remove);

    /** A read of the file returns the data last written, through the file or a shared mapping. */
    static final Rule READ = Rule.observing(Rule.ALWAYS, FileCalls::read).limitedTo(FileCalls::ioIsPossible);

    /** Reads the file through a pipe, which holds the page itself. */
    static final Rule SPLICE = Rule.observing(Rule::notHugetlb, FileCalls::read);

    /** Reads through a dma-buf that pins the page ({@code memfd_pin_folios}). The kernel may refuse to make one. */
    static final Rule UDMABUF = Rule.observing(
            (memory, call) -> memory.setup().has(Arg.SEALED),
            (memory, call, seen) ->
                    read(memory, call, new Observation(seen.result(), seen.pages(), /* mayFail= */ true)));

    /** A write to the file changes its data, and no tag. */
    static final Rule WRITE = Rule.observing(
                    Rule::notHugetlb,
                    (memory, call, seen) -> succeeded(call, seen)
                            ? memory.writeFile(call.get(Arg.OFF), 1, Writes.change(call, 0))
                            : memory)
            .limitedTo(FileCalls::ioIsPossible);

    private FileCalls() {}

    /** Only a file on disk supports unbuffered I/O. A direct write that fails may have reached the disk. */
    private static boolean ioIsPossible(Memory memory, Call call) {
        return !call.has(Arg.IO) || memory.setup().has(Arg.FILE) && Rule.noInjection(memory, call);
    }

    private static Memory cut(Memory memory, Call call, int len, UnaryOperator<Page> mapper) {
        int offset = call.get(Arg.OFF);
        int granule = call.get(Arg.GRANULE);
        if (granule == 0) {
            return drop(memory, offset, len, mapper);
        }
        return drop(memory, offset + 1, len - 1, mapper)
                .writeFile(
                        offset,
                        1,
                        content -> content.with(Field.DATA, granule, Content.GRANULES - granule, unused -> 0));
    }

    private static Memory drop(Memory memory, int offset, int len, UnaryOperator<Page> mapper) {
        return memory.writeFile(offset, len, content -> Content.ZERO).updateMappers(offset, len, mapper);
    }

    /**
     * A private copy survives a hole in shmem, unless it is the zero page; hugetlbfs drops it if it gets the VMA's lock
     * ({@code hugetlb_vmdelete_list}).
     */
    private static Page punched(Memory memory, Page page) {
        boolean copied = !Sets.any(page.values(), value -> value.anon() == null || Content.ZERO.equals(value.anon()));
        return (copied && !memory.hugetlb() ? page : page.or(page.zapped().values())).with(Flag.PINNED, false);
    }

    private static Memory remove(Memory before, Call call) {
        Memory memory = before;
        int run;
        for (int va = call.va(); va < call.range().end(); va += run) {
            int offset = before.vma(call.mm(), va).offset();
            run = 1;
            while (va + run < call.range().end()
                    && before.vma(call.mm(), va + run).offset() == offset + run) {
                run++;
            }
            memory = drop(memory, offset, run, page -> punched(before, page));
        }
        return memory;
    }

    private static Memory read(Memory memory, Call call, Observation seen) throws Violation {
        if (!succeeded(call, seen)) {
            return memory;
        }
        int offset = call.get(Arg.OFF);
        Set<Content> matching = Reads.matching(
                memory.file(offset), call, 0, Field.DATA, seen.pages().get(0).content());
        return memory.withFile(offset, 1, old -> matching);
    }

    private static boolean succeeded(Call call, Observation seen) throws Violation {
        Fault fault = seen.pages().get(0).fault();
        if (fault != Fault.NONE && !seen.mayFail()) {
            throw Violation.fault(call, 0, fault, Fault.NONE);
        }
        return fault == Fault.NONE;
    }
}
