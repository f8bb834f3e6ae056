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
 * The {@link Rule}s of the calls that store data or tags. Both kinds of store break copy-on-write and cancel
 * {@code MADV_FREE} ({@code do_wp_page}).
 *
 * <p>Each rule has a precondition, and a function that judges what the call has observed. {@code definedOnlyIf} adds a
 * condition without which the specification does not predict the call. Where Linux has a choice, a page has a set of
 * possible {@link PageValue}s, and a store changes each of them.
 */
final class Writes {
    /** Store instructions, or {@code process_vm_writev}. */
    static final Rule STORE = Rule.checkingObservation(Rule.ALWAYS, Writes::judgeWrite);

    /**
     * A write through {@code /proc/self/mem}. Only writable VMAs are covered, since the kernel's configuration decides
     * whether such a write may change a read-only page.
     */
    static final Rule MEM_WRITE = STORE.definedOnlyIf(Rule.everyVma(vma -> vma.permits(Flag.WRITE)));

    /** An {@code O_DIRECT} read from disk into a page. The device writes all data of the page, and no tag. */
    static final Rule DIRECT_READ =
            STORE.definedOnlyIf(Rule::hasNoInjectedFailure).definedOnlyIf(Rule::isNotHugetlb);

    /** Tag store instructions. The specification does not predict them in a VMA without {@code PROT_MTE}. */
    static final Rule STG = STORE.definedOnlyIf(Rule.everyVma(vma -> !vma.mapped() || vma.has(Flag.MTE)));

    /** {@code PTRACE_POKEMTETAGS} ({@code __access_remote_tags}). */
    static final Rule PTRACE_POKE = Rule.checkingObservation(Writes::canPokeTags, Writes::judgeWrite);

    private Writes() {}

    /**
     * Whether ptrace may write the page's tags. It can force a write to a read-only private page, except on hugetlb.
     */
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

    /**
     * The state after a write to one page. In a shared mapping the write changes the file. In a private mapping the
     * page becomes an anonymous page with the changed content.
     *
     * @param values the values that the page may have had before the write
     */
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

    /** Returns a function that turns the old content of a call's i-th page into its content after the store. */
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
