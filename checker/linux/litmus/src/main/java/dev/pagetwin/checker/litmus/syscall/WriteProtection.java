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
 * The {@link Rule}s of userfaultfd's write protection ({@code userfaultfd.rst}). In asynchronous mode a write takes
 * place, and ends the protection. The kernel must not lose it while the page keeps its contents, even in swap or as
 * zeros. Some calls skip empty PTEs, so a page may have a protected and an unprotected value.
 */
final class WriteProtection {
    private static final BiPredicate<Memory, Call> REGISTERED = Rule.everyVma(vma -> vma.has(Flag.UFFD_WP));

    /** {@code UFFDIO_WRITEPROTECT} sets or clears the protection ({@code mwriteprotect_range}). */
    static final Rule PROTECT = Rule.succeedingWithEffect(REGISTERED, WriteProtection::afterWriteProtectCall);

    /** {@code PM_SCAN_WP_MATCHING} protects the written pages again, and counts them. Releases differ on empty PTEs. */
    static final Rule SCAN = new Rule(
            /* precondition= */ REGISTERED.and((memory, _) -> isAsync(memory)),
            /* specificationCovers= */ Rule.ALWAYS,
            /* judge= */ WriteProtection::judgeScan,
            /* effect= */ Rule.changingEachPage(page -> withProtectionSkippingEmptyPte(page, /* protect= */ true)));

    /** Counts the pages with the uffd-wp bit in pagemap, which can settle whether a page is protected. */
    static final Rule COUNT =
            Rule.checkingObservation(REGISTERED, WriteProtection::judgeCount).definedOnlyIf(Rule::hasNoInjectedFailure);

    private WriteProtection() {}

    static boolean isAsync(Memory memory) {
        return memory.setup().is(Arg.TRACKING, "async");
    }

    // ---- PROTECT

    private static Memory afterWriteProtectCall(Memory memory, Call call) {
        boolean protect = call.has(Arg.WP);
        return memory.withEachPageChanged(
                call.range(),
                page -> skipsEmptyPte(memory, page)
                        ? withProtectionSkippingEmptyPte(page, protect)
                        : withProtection(page, protect));
    }

    /**
     * {@code UFFDIO_WRITEPROTECT} skips an empty anonymous PTE, except with {@code UFFD_FEATURE_WP_UNPOPULATED} or
     * async mode.
     */
    private static boolean skipsEmptyPte(Memory memory, Page page) {
        return page.vma().anonymous() && !memory.setup().has(Arg.TRACKING);
    }

    private static Page withProtection(Page page, boolean protect) {
        return page.withAlternatives(page.valuesAfterPossibleReclaim())
                .map(value -> value.withWriteProtection(protect));
    }

    /** If the page's PTE may be empty, the call may or may not have changed it. */
    private static Page withProtectionSkippingEmptyPte(Page page, boolean protect) {
        Page changed = withProtection(page, protect);
        if (!Sets.any(page.valuesAfterPossibleReclaim(), WriteProtection::mayHaveEmptyPte)) {
            return changed;
        }
        PageValue stillEmpty = PageValue.fresh(page.vma());
        return changed.withAlternatives(Set.of(stillEmpty));
    }

    private static boolean mayHaveEmptyPte(PageValue value) {
        return !value.writeProtected() && value.hasNoPrivateData();
    }

    // ---- SCAN

    /**
     * Checks that a scan has found at least the pages that were certainly written: unprotected private pages that are
     * not all zeros.
     */
    private static Memory judgeScan(Memory memory, Call call, Observation seen) throws Violation {
        long written = IntStream.range(0, call.len())
                .mapToObj(i -> memory.firstPageOf(call.range().page(i)).valuesAfterPossibleReclaim())
                .filter(WriteProtection::wasCertainlyWritten)
                .count();
        // After an injected failure, for example, the scan need not find every page.
        long leastResult = seen.mayFail() ? 0 : written;
        if (seen.result() < leastResult) {
            throw Violation.result(Violation.Kind.WRONG_RESULT, seen.result(), written);
        }
        return memory;
    }

    private static boolean wasCertainlyWritten(Set<PageValue> values) {
        return !Sets.any(values, value -> value.writeProtected() || value.hasNoPrivateData());
    }

    // ---- COUNT

    /** With 2 protected and 3 undecided pages, the kernel must report 2 to 5. Either extreme decides all three. */
    private static Memory judgeCount(Memory memory, Call call, Observation seen) throws Violation {
        long mayBeUnprotected = pagesThatMayBe(/* writeProtected= */ false, memory, call.range());
        long min = call.len() - mayBeUnprotected;
        long max = pagesThatMayBe(/* writeProtected= */ true, memory, call.range());
        long found = seen.result();
        if (seen.mayFail()) {
            // Under a memory limit, for example, the count proves nothing.
            return memory;
        }
        if (found == max) {
            return memory.withEachPageChanged(call.range(), page -> decide(page, /* isProtected= */ true));
        }
        if (found == min) {
            return memory.withEachPageChanged(call.range(), page -> decide(page, /* isProtected= */ false));
        }
        if (min < found && found < max) {
            return memory;
        }
        throw wrongCount(found, min, max);
    }

    private static Page decide(Page page, boolean isProtected) {
        Set<PageValue> remaining =
                Sets.filter(page.valuesAfterPossibleReclaim(), value -> value.writeProtected() == isProtected);
        return remaining.isEmpty() ? page : new Page(page.vma(), remaining);
    }

    private static long pagesThatMayBe(boolean writeProtected, Memory memory, Range range) {
        return IntStream.range(0, range.len())
                .filter(i -> Sets.any(
                        memory.firstPageOf(range.page(i)).valuesAfterPossibleReclaim(),
                        value -> value.writeProtected() == writeProtected))
                .count();
    }

    private static Violation wrongCount(long found, long min, long max) {
        List<Long> allowed = LongStream.rangeClosed(min, max).boxed().toList();
        return new Violation(
                new Violation.Mismatch(Violation.Kind.WRONG_RESULT, /* page= */ 0, /* granule= */ 0, found, allowed),
                "write-protected pages: found " + Errno.text(found) + ", expected " + min
                        + (min < max ? " to " + max : ""));
    }

    // ---- What the protection means for other calls, which write to a page.

    /** A write gets through only to an unprotected page, or in asynchronous mode, where it ends the protection. */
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
            // mprotect populates a locked VMA.
            case MPROTECT -> vma.has(Flag.LOCKED);
            // A futex operation looks its page up for writing.
            case INSPECT -> call.is(Arg.WALK, "futex");
            default -> call.type().takes(Arg.VA) && call.type().takes(Arg.DATA);
        };
    }
}
