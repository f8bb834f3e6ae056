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
 * <p>A write to a protected page raises a userfault. In asynchronous mode the write takes place instead, and ends the
 * protection. The kernel must not lose the protection while the page keeps its contents, even if the page is swapped
 * out or holds only zeros.
 *
 * <p>The specification does not always know whether a page is protected. A page of zeros, for example, may have an
 * empty PTE, and some calls skip empty PTEs. So a {@link Page} has a set of possible <em>values</em>, each with a
 * content and a write-protect bit. After such a call, that page has two values: protected zeros and unprotected zeros.
 */
final class WriteProtection {
    private static final BiPredicate<Memory, Call> REGISTERED = Rule.everyVma(vma -> vma.has(Flag.UFFD_WP));

    /** {@code UFFDIO_WRITEPROTECT} sets or clears the protection ({@code mwriteprotect_range}). */
    static final Rule PROTECT = Rule.succeedingWithEffect(REGISTERED, WriteProtection::afterWriteProtectCall);

    /**
     * {@code PM_SCAN_WP_MATCHING}, which protects the written pages again and returns their number. Kernel releases
     * differ in whether an empty PTE counts as a written page.
     */
    static final Rule SCAN = new Rule(
            /* precondition= */ REGISTERED.and((memory, _) -> isAsync(memory)),
            /* specificationCovers= */ Rule.ALWAYS,
            /* judge= */ WriteProtection::judgeScan,
            /* effect= */ Rule.changingEachPage(page -> withProtectionSkippingEmptyPte(page, /* protect= */ true)));

    /**
     * Counts the pages that have the uffd-wp bit in pagemap. Where the specification does not know whether a page is
     * protected, the count can settle that.
     */
    static final Rule COUNT =
            Rule.checkingObservation(REGISTERED, WriteProtection::judgeCount).definedOnlyIf(Rule::hasNoInjectedFailure);

    private WriteProtection() {}

    /** Whether the program uses asynchronous write protection. */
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
     * Whether {@code UFFDIO_WRITEPROTECT} skips the page if its PTE is empty. It does so for anonymous memory, unless
     * the setting {@code tracking=} enables {@code UFFD_FEATURE_WP_UNPOPULATED} or asynchronous mode.
     */
    private static boolean skipsEmptyPte(Memory memory, Page page) {
        return page.vma().anonymous() && !memory.setup().has(Arg.TRACKING);
    }

    /** The page with its protection set or cleared. */
    private static Page withProtection(Page page, boolean protect) {
        return page.withAlternatives(page.valuesAfterPossibleReclaim())
                .map(value -> value.withWriteProtection(protect));
    }

    /** The page after a call that skips empty PTEs. If its PTE may be empty, it may or may not have been changed. */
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

    /**
     * Checks the number of protected pages. Some pages are undecided: they may or may not be protected. For example,
     * with 2 protected and 3 undecided pages, the kernel must report 2 to 5. If it reports 2, the undecided pages are
     * all unprotected, and if it reports 5, they are all protected. The returned state records that. A report of 3 or 4
     * leaves them undecided.
     */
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

    /** Settles whether an undecided page is protected. A page that is known to be in the other state stays as it is. */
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

    /**
     * The values that a page may have, given that a write to it gets through. Normally the page cannot have been
     * protected then. In asynchronous mode it may have been, but the write fault ends the protection.
     */
    static Set<PageValue> valuesAllowingWrite(Memory memory, Page page) {
        return isAsync(memory)
                ? Sets.map(page.valuesAfterPossibleReclaim(), value -> value.withWriteProtection(false))
                : Sets.filter(page.valuesAfterPossibleReclaim(), value -> !value.writeProtected());
    }

    /**
     * The state after the write faults that a call may have caused. In asynchronous mode a write fault ends the
     * protection, even if no write follows. So each page that may have faulted may now be unprotected.
     */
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
            // Any call that writes data to an address.
            default -> call.type().takes(Arg.VA) && call.type().takes(Arg.DATA);
        };
    }
}
