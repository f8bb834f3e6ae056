package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The {@link Rule}s of userfaultfd's write protection ({@code userfaultfd.rst}).
 *
 * <p>The protection lasts for as long as the page's contents do, even if they are zeros. A write to a protected page is
 * a userfault. In asynchronous mode the write takes place instead, and ends the protection. The specification does not
 * know whether a page of zeros or of the file has a PTE, so several rules allow both.
 */
final class WriteProtection {
    private static final BiPredicate<Memory, Call> REGISTERED = Rule.everyVma(vma -> vma.has(Flag.UFFD_WP));

    /** {@code UFFDIO_WRITEPROTECT} ({@code mwriteprotect_range}). By default it skips empty anonymous PTEs. */
    static final Rule PROTECT = Rule.succeedingWithEffect(
            REGISTERED,
            (memory, call) -> memory.withEachPageChanged(
                    call.range(), page -> protect(page, call.has(Arg.WP), skipsEmpty(memory, page))));

    /**
     * {@code PM_SCAN_WP_MATCHING}, which protects the written pages again and returns their number. Kernel releases
     * differ in whether an empty PTE counts as a written page.
     */
    static final Rule SCAN = new Rule(
                    REGISTERED,
                    Rule.ALWAYS,
                    WriteProtection::judgeScan,
                    Rule.changingEachPage(page -> protect(page, /* on= */ true, /* skipsEmpty= */ true)))
            .withPrecondition((memory, call) -> isAsync(memory));

    /**
     * Counts the pages with pagemap's uffd-wp bit. The count can reveal whether pages of zeros had PTEs when they were
     * protected, and so whether the protection took effect.
     */
    static final Rule COUNT =
            Rule.checkingObservation(REGISTERED, WriteProtection::judgeCount).definedOnlyIf(Rule::hasNoInjectedFailure);

    private WriteProtection() {}

    /** Whether the program uses asynchronous write protection. */
    static boolean isAsync(Memory memory) {
        return memory.setup().is(Arg.TRACKING, "async");
    }

    /** The values that a page can have had, given that a write to it has succeeded. They are no longer protected. */
    static Set<PageValue> valuesAllowingWrite(Memory memory, Page page) {
        return isAsync(memory)
                ? Sets.map(page.valuesAfterPossibleReclaim(), value -> value.withWriteProtection(false))
                : Sets.filter(page.valuesAfterPossibleReclaim(), value -> !value.writeProtected());
    }

    /** In asynchronous mode a write fault ends the protection, even if no write follows. */
    static Memory afterWriteFaults(Memory memory, Call call) {
        if (!isAsync(memory) || !memory.isAlive(call.mm()) || !call.type().takes(Arg.VA)) {
            return memory;
        }
        return memory.withEachPageChanged(
                call.range(),
                page -> mayFaultForWrite(call, page.vma())
                        ? page.withAlternatives(valuesAllowingWrite(memory, page))
                        : page);
    }

    private static boolean mayFaultForWrite(Call call, Vma vma) {
        return switch (call.type()) {
            case POPULATE_WRITE, MLOCK, STG, PTRACE_POKE, GUEST_STG, GUEST_POKE -> true;
            case MPROTECT -> vma.has(Flag.LOCKED);
            case INSPECT -> call.is(Arg.WALK, "futex");
            default -> call.type().takes(Arg.VA) && call.type().takes(Arg.DATA);
        };
    }

    /**
     * Whether {@code UFFDIO_WRITEPROTECT} skips the page if its PTE is empty, as it does for anonymous memory by
     * default.
     */
    private static boolean skipsEmpty(Memory memory, Page page) {
        return page.vma().anonymous() && !memory.setup().has(Arg.TRACKING);
    }

    /**
     * Sets or clears the protection. If empty PTEs are skipped and the page may have one, it may also stay unprotected.
     */
    private static Page protect(Page page, boolean on, boolean skipsEmpty) {
        Page changed =
                page.withAlternatives(page.valuesAfterPossibleReclaim()).map(value -> value.withWriteProtection(on));
        boolean mayBeEmpty = Sets.any(
                page.valuesAfterPossibleReclaim(), value -> !value.writeProtected() && value.hasNoPrivateData());
        return skipsEmpty && mayBeEmpty ? changed.withAlternatives(Set.of(PageValue.fresh(page.vma()))) : changed;
    }

    /**
     * Checks the number of protected pages. For some pages the specification allows both states. If the kernel reports
     * the least possible number, all these pages must be unprotected. If it reports the greatest, they must all be
     * protected. In both cases the returned memory keeps only that state.
     */
    private static Memory judgeCount(Memory memory, Call call, Observation seen) throws Violation {
        long min = call.len() - pagesThatMayBe(/* writeProtected= */ false, memory, call.range());
        long max = pagesThatMayBe(/* writeProtected= */ true, memory, call.range());
        long found = seen.result();
        boolean leavesPagesUndecided = min < found && found < max;
        if (seen.mayFail() || leavesPagesUndecided) {
            return memory;
        }
        if (found != min && found != max) {
            List<Long> allowed = LongStream.rangeClosed(min, max).boxed().toList();
            throw new Violation(
                    new Violation.Mismatch(
                            Violation.Kind.WRONG_RESULT, /* page= */ 0, /* granule= */ 0, found, allowed),
                    "write-protected pages: found " + Errno.text(found) + ", expected " + min
                            + (min < max ? " to " + max : ""));
        }
        boolean allProtected = found == max;
        return memory.withEachPageChanged(call.range(), page -> {
            Set<PageValue> remaining =
                    Sets.filter(page.valuesAfterPossibleReclaim(), value -> value.writeProtected() == allProtected);
            return remaining.isEmpty() ? page : new Page(page.vma(), remaining);
        });
    }

    /**
     * Checks that a scan has found at least the pages that were certainly written: unprotected private pages that are
     * not all zeros.
     */
    private static Memory judgeScan(Memory memory, Call call, Observation seen) throws Violation {
        long written = IntStream.range(0, call.len())
                .mapToObj(i -> memory.page(call.range().page(i)).valuesAfterPossibleReclaim())
                .filter(WriteProtection::wasCertainlyWritten)
                .count();
        long leastResult = seen.mayFail() ? 0 : written;
        if (seen.result() < leastResult) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), written);
        }
        return memory;
    }

    private static boolean wasCertainlyWritten(Set<PageValue> values) {
        return !Sets.any(values, value -> value.writeProtected() || value.hasNoPrivateData());
    }

    private static long pagesThatMayBe(boolean writeProtected, Memory memory, Range range) {
        return IntStream.range(0, range.len())
                .filter(i -> Sets.any(
                        memory.page(range.page(i)).valuesAfterPossibleReclaim(),
                        value -> value.writeProtected() == writeProtected))
                .count();
    }
}
