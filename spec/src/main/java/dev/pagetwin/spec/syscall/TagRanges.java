package dev.pagetwin.spec.syscall;

import dev.pagetwin.spec.syscall.Content.Field;
import dev.pagetwin.spec.syscall.Observation.Fault;
import dev.pagetwin.spec.syscall.Vma.Flag;

/**
 * One ptrace request for the tags from a granule of the first page to the end of the last ({@code __access_remote_tags}).
 * It stops at the first page that has no tags or cannot be accessed. Pages beyond the new {@code iov_len} have an error.
 */
final class TagRanges {
    /** The executor's buffer holds the tags of so many 64K pages. */
    private static final int MAX_PAGES = 16;

    static final Rule COPY = Rule.observing(Rule.ALWAYS, TagRanges::copy)
            .limitedTo(Rule::noShortage)
            .limitedTo((memory, call) -> call.len() <= MAX_PAGES && !memory.hugetlb() && !memory.unchecked())
            .limitedTo(Rule.every(vma -> !vma.mapped() || vma.has(Flag.READ) && !vma.registered()));

    private TagRanges() {}

    private static Memory copy(Memory before, Call call, Observation seen) throws Violation {
        boolean writes = call.type().takes(Arg.TAG);
        boolean copied = true;
        Memory memory = before;
        for (int i = 0; i < call.len(); i++) {
            Range at = call.range().page(i);
            Vma vma = memory.page(at).vma();
            Observation.Access access = seen.pages().get(i);
            copied &= writes ? Writes.pokeable(memory, call.with(Arg.VA, at.va())) : Reads.showsTags(vma);
            Fault expected = copied ? Fault.NONE : Fault.ERROR;
            int first = i == 0 ? call.get(Arg.GRANULE) : 0;
            if (access.fault() != expected) {
                throw Violation.fault(call, i, access.fault(), expected);
            } else if (copied && writes) {
                Call stg = call.as(CallType.STG).with(Arg.GRANULE, first).with(Arg.GRANULES, Content.GRANULES - first);
                memory = Writes.written(memory, at, memory.page(at).now(), Writes.change(stg, i));
            } else if (copied) {
                // Of a part of a page, only the first tag is judged.
                Call read = first == 0 ? call.as(CallType.READ) : call;
                memory = Reads.read(memory, read, i, new Field[] {Field.TAG}, access.content());
            }
        }
        return memory;
    }
}
