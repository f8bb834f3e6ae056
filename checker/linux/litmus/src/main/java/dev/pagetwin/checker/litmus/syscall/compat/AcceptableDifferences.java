package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.List;

/**
 * Tells {@link Compatibility} whether a call may behave differently on a patched kernel than on the unpatched kernel,
 * the <em>base</em>. A difference is acceptable if it comes from a free choice of the kernel. For example, the kernel
 * may or may not populate a page of zeros. If that page is registered with userfaultfd, the choice decides whether an
 * access raises a userfault.
 *
 * <p>A test program sees a userfault as SIGBUS, unless it has the setting {@code handler=}. That setting starts a
 * thread, the <em>handler</em>, which resolves userfaults. In all methods, {@code program} ends with the call in which
 * the kernels differ, and {@code difference.found()} is the value on the patched kernel.
 */
final class AcceptableDifferences {
    private enum SpecificationAnswer {
        ALLOWS_RUN,
        REJECTS_LAST_CALL,
        /** The specification cannot predict one of the calls, or it rejects a call before the last. */
        CANNOT_JUDGE
    }

    private AcceptableDifferences() {}

    /**
     * Whether the difference in the program's last call is acceptable.
     *
     * @param lastOnBase what that call has observed on the base
     * @param patched what each call has observed on the patched kernel
     */
    static boolean isAcceptable(
            Program program, Observation lastOnBase, List<Observation> patched, Mismatch difference) {
        if (difference.kind() == Kind.WRONG_RESULT) {
            return allowsResult(program, lastCall(program), difference);
        }
        return allowsAccess(program, patched, lastOnBase.pages().get(difference.page()), difference);
    }

    private static Call lastCall(Program program) {
        return program.calls().get(program.calls().size() - 1);
    }

    /**
     * Whether a different result is acceptable. There are three cases:
     *
     * <ul>
     *   <li>The call has failed on the base: any result is acceptable.
     *   <li>The call has succeeded on both kernels: any result is acceptable, except a short read of pagemap.
     *   <li>The call fails only on the patched kernel: the error must come from a free choice of the kernel. For
     *       example, userfaultfd returns EEXIST if the kernel has chosen to populate a page of zeros.
     * </ul>
     */
    private static boolean allowsResult(Program program, Call call, Mismatch difference) {
        boolean isNewError = Compatibility.baseValue(difference) >= 0 && difference.found() < 0;
        if (!isNewError) {
            return !Compatibility.isShortRead(call, difference);
        }
        return acceptableErrors(program, call).contains(Errno.text(difference.found()));
    }

    /** The errors that a call may return on the patched kernel although it has succeeded on the base. */
    private static List<String> acceptableErrors(Program program, Call call) {
        return switch (call.type()) {
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON -> List.of("EEXIST", "EAGAIN");
            // A child process (mm is not 0) inherits its parent's registration, and gets EBUSY if it registers again.
            // The handler may end the inherited registration when a page faults, and which pages fault is the kernel's
            // choice. So the child may get EBUSY on only one of the kernels.
            case UFFD_REGISTER -> program.setup().has(Arg.HANDLER) && call.mm() != 0 ? List.of("EBUSY") : List.of();
            case UFFD_MOVE -> List.of("EEXIST", "EAGAIN", "EBUSY");
            case UFFD_CONTINUE -> List.of("EEXIST", "EAGAIN", "EFAULT");
            case HWPOISON -> List.of("EFAULT", "EBUSY", "EHWPOISON");
            // In these calls and in mlock the kernel accesses the pages itself. A userfault then becomes an error.
            case POPULATE_READ, POPULATE_WRITE, VMSPLICE, PIN, INSPECT ->
                AffectedPages.mayBeRegistered(program, call.range()) ? List.of("EFAULT") : List.of();
            case MLOCK ->
                AffectedPages.mayBeRegistered(program, call.range()) || MemoryFailure.isPoisoned(program, call.range())
                        ? List.of("ENOMEM")
                        : List.of();
            default -> List.of();
        };
    }

    /**
     * Whether a different fault, data or tag in the program's last call is acceptable. It is if the access has failed
     * on the base, or if the specification allows the patched kernel's whole run. Where the specification cannot judge
     * the run, the difference is acceptable only if {@link #isExplainedByFreeChoice} says so.
     */
    private static boolean allowsAccess(
            Program program, List<Observation> patched, Observation.Access onBase, Mismatch difference) {
        if (onBase.fault() != Fault.NONE) {
            return true;
        }
        // The specification knows no handler, and expects SIGBUS instead. So it cannot judge the faults of a program
        // with a handler, nor the data that the handler fills in.
        if (program.setup().has(Arg.HANDLER)) {
            if (isExplainedByFreeChoice(program, onBase, difference)) {
                return true;
            }
            if (difference.kind() == Kind.WRONG_FAULT) {
                return false;
            }
        }
        return switch (replayOnSpecification(program, patched)) {
            case ALLOWS_RUN -> true;
            case REJECTS_LAST_CALL -> false;
            case CANNOT_JUDGE -> isExplainedByFreeChoice(program, onBase, difference);
        };
    }

    /** Lets the specification judge the patched kernel's run. */
    private static SpecificationAnswer replayOnSpecification(Program program, List<Observation> patched) {
        // Turn off the settings that the specification does not model.
        Call checkedSetup =
                program.setup().with(Arg.UNCHECKED, false).with(Arg.POOL, 0).with(Arg.HANDLER, 0);
        SyscallOracle oracle = SyscallOracle.initial(checkedSetup);
        for (int i = 0; i < program.calls().size(); i++) {
            Step step = new Step(program.calls().get(i));
            boolean isDefined = step.predictVmas(oracle.memory()) != null;
            if (!isDefined) {
                return SpecificationAnswer.CANNOT_JUDGE;
            }
            try {
                oracle = oracle.after(step, List.of(patched.get(i)));
            } catch (Violation violation) {
                boolean isEarlierCall = i + 1 < program.calls().size();
                return isEarlierCall ? SpecificationAnswer.CANNOT_JUDGE : SpecificationAnswer.REJECTS_LAST_CALL;
            }
        }
        return SpecificationAnswer.ALLOWS_RUN;
    }

    /**
     * Whether one of two free choices explains the difference in the program's last call. A kernel may discard a page
     * after {@code MADV_FREE} or in a droppable mapping. A kernel may also populate a page with zeros where the other
     * kernel leaves the page unmapped.
     */
    private static boolean isExplainedByFreeChoice(Program program, Observation.Access onBase, Mismatch difference) {
        Call last = lastCall(program);
        // A call without an address has no page to look at.
        if (!last.type().takes(Arg.VA)) {
            return false;
        }
        Range page = last.range().page(difference.page());
        boolean mayBeDiscarded = AffectedPages.mayHaveAffected(
                program, page, call -> call.type() == CallType.FREE || call.is(Arg.MAP, "droppable"));
        if (difference.kind() == Kind.WRONG_FAULT) {
            return explainsNewFault(program, page, onBase, difference.foundFault(), mayBeDiscarded);
        }
        return explainsOtherContent(program, difference, mayBeDiscarded);
    }

    /** Whether a free choice explains that the patched kernel has faulted on a page that the base could access. */
    private static boolean explainsNewFault(
            Program program, Range page, Observation.Access onBase, Fault fault, boolean mayBeDiscarded) {
        // A userfault is acceptable if the kernel was free to leave the page unmapped. In a range that is registered
        // for minor faults, the kernel may leave any page of the file unmapped.
        boolean mayBeUnmapped = mayBeDiscarded
                || onBase.content().equals(Content.ZERO)
                || AffectedPages.mayHaveAffected(program, page, call -> call.is(Arg.MODE, "minor"));
        boolean mayBeUserfault = mayBeUnmapped && AffectedPages.mayBeRegistered(program, page);
        return switch (fault) {
            case SIGBUS -> mayBeUserfault && !program.setup().has(Arg.HANDLER);
            // If the kernel makes the access for the process, a userfault becomes an error.
            case ERROR -> mayBeUserfault;
            // A discarded page has lost its tags.
            case TAG_CHECK -> mayBeDiscarded;
            case NONE, SIGSEGV -> false;
        };
    }

    /** Whether a free choice explains that the two kernels have read different data or tags. */
    private static boolean explainsOtherContent(Program program, Mismatch difference, boolean mayBeDiscarded) {
        List<Long> valuesRead = List.of(difference.found(), Compatibility.baseValue(difference));
        // The handler fills a missing page with the byte Content.COPIED.
        boolean readsHandlersData = program.setup().has(Arg.HANDLER) && valuesRead.contains((long) Content.COPIED);
        boolean readsZero = valuesRead.contains(0L);
        if (mayBeDiscarded) {
            // One kernel has discarded the page, and reads zero or the handler's byte. The other may read anything.
            return readsHandlersData || readsZero;
        }
        // One kernel has populated a page of zeros, and the other has left it to the handler.
        return readsHandlersData && readsZero;
    }
}
