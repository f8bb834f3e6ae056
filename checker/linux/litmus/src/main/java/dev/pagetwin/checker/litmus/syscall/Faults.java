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
 * decide it.
 */
final class Faults {
    private Faults() {}

    /**
     * Returns whether the access has reached the call's i-th page, as one that fails only its tag check has.
     *
     * @throws Violation if the observed fault, or its absence, is not allowed
     */
    static boolean judgeAccessTookPlace(Memory memory, Call call, int i, Flag access, Observation seen)
            throws Violation {
        Page page = memory.firstPageOf(call.range().page(i));
        Fault fault = seen.pages().get(i).fault();
        // ptrace writes with FOLL_FORCE, so the page need only be readable.
        Flag neededPermission = call.type() == CallType.PTRACE_POKE ? Flag.READ : access;
        boolean permitted = page.vma().permits(neededPermission);
        // Even a permitted access may fail: after an injected allocation failure, for example, or with a userfault.
        boolean mayFail = seen.mayFail() || mayUserfault(memory, page, access);
        boolean allowed = switch (fault) {
            case NONE -> permitted;
            case TAG_CHECK -> permitted && call.type() == CallType.CHECKED_LOAD;
            case SIGSEGV -> !permitted;
            case SIGBUS -> permitted && mayFail;
            // The kernel made the access for the process, and returned an error in place of either signal.
            case ERROR -> !permitted || mayFail;
        };
        if (!allowed) {
            Fault expected = permitted ? Fault.NONE : Fault.SIGSEGV;
            throw Violation.fault(call, i, fault, expected);
        }
        return fault == Fault.NONE || fault == Fault.TAG_CHECK;
    }

    /** Programs without {@code handler=} enable {@code UFFD_FEATURE_SIGBUS}, so they see a userfault as a SIGBUS. */
    private static boolean mayUserfault(Memory memory, Page page, Flag access) {
        Vma vma = page.vma();
        if (vma.has(Flag.UFFD_MINOR) || (vma.has(Flag.UFFD_MISSING) && mayBeMissing(memory, page))) {
            return true;
        }
        return access == Flag.WRITE
                && !WriteProtection.isAsync(memory)
                && Sets.any(page.values(), PageValue::writeProtected);
    }

    /** If a page may be all zeros, the kernel is free to leave it unpopulated. Any other page must exist. */
    static boolean mayBeMissing(Memory memory, Page page) {
        return Sets.any(
                page.valuesAfterPossibleReclaim(),
                value -> memory.possibleContents(page.vma(), value).contains(Content.ZERO));
    }
}
