package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;

/**
 * Judges whether a memory access was right to succeed or to fail, as {@code do_page_fault} and {@code handle_userfault}
 * decide it. The rules of all reads and writes use this class.
 */
final class Faults {
    private Faults() {}

    /**
     * Returns whether the access to the i-th page of a call took place.
     *
     * @throws Violation if the observed fault, or its absence, is not allowed
     */
    static boolean judgeAccessTookPlace(Memory memory, Call call, int i, Flag access, Observation seen)
            throws Violation {
        Page page = memory.page(call.range().page(i));
        Fault fault = seen.pages().get(i).fault();
        // ptrace uses FOLL_FORCE, so it writes to read-only private pages too.
        boolean permitted = page.vma().permits(call.type() == CallType.PTRACE_POKE ? Flag.READ : access);
        boolean mayFail = seen.mayFail() || mayUserfault(memory, page, access);
        boolean allowed = switch (fault) {
            case NONE -> permitted;
            case TAG_CHECK -> permitted && call.type() == CallType.CHECKED_LOAD;
            case SIGSEGV -> !permitted;
            case SIGBUS -> permitted && mayFail;
            case ERROR -> !permitted || mayFail;
        };
        if (!allowed) {
            throw Violation.fault(call, i, fault, permitted ? Fault.NONE : Fault.SIGSEGV);
        }
        return fault == Fault.NONE || fault == Fault.TAG_CHECK;
    }

    /**
     * Whether the access may raise a userfault. Programs ask for {@code UFFD_FEATURE_SIGBUS}, so that shows as a
     * SIGBUS.
     */
    private static boolean mayUserfault(Memory memory, Page page, Flag access) {
        Vma vma = page.vma();
        if (vma.has(Flag.UFFD_MINOR) || (vma.has(Flag.UFFD_MISSING) && mayBeMissing(memory, page))) {
            return true;
        }
        return access == Flag.WRITE
                && !WriteProtection.isAsync(memory)
                && Sets.any(page.values(), PageValue::writeProtected);
    }

    /**
     * Whether the page may be unpopulated. That is the kernel's choice for a page of zeros. Any other page must exist.
     */
    static boolean mayBeMissing(Memory memory, Page page) {
        return Sets.any(
                page.valuesAfterPossibleReclaim(),
                value -> memory.possibleContents(page.vma(), value).contains(Content.ZERO));
    }
}
