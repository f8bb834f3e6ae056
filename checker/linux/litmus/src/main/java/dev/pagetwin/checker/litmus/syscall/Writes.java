package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;

/**
 * The {@link Rule}s of the stores of data or tags. Both break copy-on-write and cancel {@code MADV_FREE}
 * ({@code do_wp_page}).
 */
final class Writes {
    /** Store instructions, or {@code process_vm_writev}. */
    static final Rule STORE = Rule.checkingObservation(Rule.ALWAYS, Writes::judgeWrite);

    /**
     * A write through {@code /proc/self/mem}. On a read-only page, its effect depends on the kernel's configuration.
     */
    static final Rule MEM_WRITE = STORE.definedOnlyIf(Rule.everyVma(vma -> vma.permits(Flag.WRITE)));

    /** An {@code O_DIRECT} read from disk. The device writes all data of the page, and no tag. */
    static final Rule DIRECT_READ =
            STORE.definedOnlyIf(Rule::hasNoInjectedFailure).definedOnlyIf(Rule::isNotHugetlb);

    /** Tag store instructions, which are not predicted in a VMA without {@code PROT_MTE}. */
    static final Rule STG = STORE.definedOnlyIf(Rule.everyVma(vma -> !vma.mapped() || vma.has(Flag.MTE)));

    /** {@code PTRACE_POKEMTETAGS} ({@code __access_remote_tags}). */
    static final Rule PTRACE_POKE = Rule.checkingObservation(Writes::canPokeTags, Writes::judgeWrite);

    private Writes() {}

    /** ptrace can force a write to a read-only private page, except on hugetlb. */
    static boolean canPokeTags(Memory memory, Call call) {
        Vma vma = memory.vma(call.mm(), call.va());
        boolean canForceWrite = !vma.shared() && !memory.usesHugetlb();
        return Reads.showsTags(vma) && (vma.has(Flag.WRITE) || canForceWrite);
    }

    private static Memory judgeWrite(Memory before, Call call, Observation seen) throws Violation {
        Memory memory = before;
        for (int i = 0; i < call.len(); i++) {
            Range pageRange = call.range().page(i);
            if (Faults.judgeAccessTookPlace(memory, call, i, Flag.WRITE, seen)) {
                Set<PageValue> writable = WriteProtection.valuesAllowingWrite(memory, memory.firstPageOf(pageRange));
                if (writable.isEmpty()) {
                    // The write has succeeded although userfaultfd has certainly write-protected the page.
                    throw Violation.fault(call, i, /* found= */ Fault.NONE, /* expected= */ Fault.SIGBUS);
                }
                memory = afterWrite(memory, pageRange, writable, contentChange(call, i));
            }
        }
        return memory;
    }

    /** A write changes the file in a shared mapping, and makes an anonymous page in a private one. */
    static Memory afterWrite(Memory memory, Range pageRange, Set<PageValue> values, UnaryOperator<Content> change) {
        Vma vma = memory.firstPageOf(pageRange).vma();
        if (vma.shared()) {
            return memory.withPages(pageRange, _ -> new Page(vma, values))
                    .afterFileWrite(vma.offset(), /* len= */ 1, change);
        }
        Set<Content> contents = Sets.flatMap(values, value -> memory.possibleContents(vma, value));
        return memory.withPages(
                pageRange, _ -> new Page(vma, Sets.map(contents, content -> PageValue.written(change.apply(content)))));
    }

    static UnaryOperator<Content> contentChange(Call call, int i) {
        // Direct I/O writes the whole page: the data in one granule, and zeros in the others.
        if (call.type() == CallType.DIRECT_READ || call.is(Arg.IO, "direct")) {
            return content -> content.with(
                    Field.DATA,
                    /* first= */ 0,
                    Content.GRANULES,
                    granule -> granule == call.get(Arg.GRANULE) ? call.get(Arg.DATA) : 0);
        }
        Field field = call.type().takes(Arg.TAG) ? Field.TAG : Field.DATA;
        IntUnaryOperator value = granule -> call.valueWritten(i, granule);
        return content -> content.with(field, call.get(Arg.GRANULE), call.get(Arg.GRANULES), value);
    }
}
