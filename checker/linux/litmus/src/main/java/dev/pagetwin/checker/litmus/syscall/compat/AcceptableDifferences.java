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
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.List;

/**
 * Tells whether a difference from the base comes from a free choice of the kernel. For a result, it lists the errors
 * that such a choice can cause. For an access, it asks the specification, or else {@link FreeChoices}.
 */
final class AcceptableDifferences {
    private enum SpecificationAnswer {
        ALLOWS_RUN,
        REJECTS_LAST_CALL,
        /** The specification cannot predict one of the calls, or it rejects a call before the last. */
        CANNOT_JUDGE
    }

    private AcceptableDifferences() {}

    /** {@code program} ends with the call in which the kernels differ. */
    static boolean isAcceptable(
            CallDifference difference, Program program, Observation lastOnBase, List<Observation> patched) {
        if (difference.isInResult()) {
            return allowsResult(difference, program);
        }
        Observation.Access onBase = lastOnBase.pages().get(difference.mismatch().page());
        return allowsAccess(difference, program, onBase, patched);
    }

    /**
     * A different result is acceptable, except a short read of pagemap and most errors where the base has succeeded.
     */
    private static boolean allowsResult(CallDifference difference, Program program) {
        if (difference.isNewError()) {
            return acceptableErrors(program, difference.call()).contains(Errno.text(difference.onPatched()));
        }
        return !difference.isShortRead();
    }

    private static List<String> acceptableErrors(Program program, Call call) {
        return switch (call.type()) {
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON -> List.of("EEXIST", "EAGAIN");
            // A child inherits its parent's registration, and gets EBUSY if it registers again, unless a handler has
            // ended it at a fault. Which pages fault is the kernel's choice.
            case UFFD_REGISTER -> program.setup().has(Arg.HANDLER) && call.mm() != 0 ? List.of("EBUSY") : List.of();
            case UFFD_MOVE -> List.of("EEXIST", "EAGAIN", "EBUSY");
            case UFFD_CONTINUE -> List.of("EEXIST", "EAGAIN", "EFAULT");
            case HWPOISON -> List.of("EFAULT", "EBUSY", "EHWPOISON");
            // In these calls and in mlock the kernel accesses the pages itself, so a userfault becomes an error.
            case POPULATE_READ, POPULATE_WRITE, VMSPLICE, PIN, INSPECT ->
                AffectedPages.mayBeRegistered(program, call.range()) ? List.of("EFAULT") : List.of();
            case MLOCK ->
                AffectedPages.mayBeRegistered(program, call.range()) || MemoryFailure.isPoisoned(program, call.range())
                        ? List.of("ENOMEM")
                        : List.of();
            default -> List.of();
        };
    }

    private static boolean allowsAccess(
            CallDifference difference, Program program, Observation.Access onBase, List<Observation> patched) {
        // What has not worked on the base cannot break.
        if (onBase.fault() != Fault.NONE) {
            return true;
        }
        // The specification knows no handler thread, so it cannot judge the faults, nor the data filled in.
        if (program.setup().has(Arg.HANDLER)) {
            if (FreeChoices.explain(difference, program, onBase)) {
                return true;
            }
            if (difference.isInFault()) {
                return false;
            }
        }
        return switch (replayOnSpecification(program, patched)) {
            case ALLOWS_RUN -> true;
            case REJECTS_LAST_CALL -> false;
            case CANNOT_JUDGE -> FreeChoices.explain(difference, program, onBase);
        };
    }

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
     * Whether one of two free choices explains an access that differs from the base. A kernel may discard a page after
     * {@code MADV_FREE}, or in a droppable mapping. And it may populate a page with zeros or not, which decides whether
     * an access raises a userfault.
     */
    private static final class FreeChoices {
        private FreeChoices() {}

        static boolean explain(CallDifference difference, Program program, Observation.Access onBase) {
            Call last = difference.call();
            // A call without an address has no page to look at.
            if (!last.type().takes(Arg.VA)) {
                return false;
            }
            Range page = last.range().page(difference.mismatch().page());
            boolean mayBeDiscarded = AffectedPages.mayHaveAffected(
                    program, page, call -> call.type() == CallType.FREE || call.is(Arg.MAP, "droppable"));
            if (difference.isInFault()) {
                return explainsNewFault(
                        program, page, onBase, difference.mismatch().foundFault(), mayBeDiscarded);
            }
            return explainsOtherContent(program, difference, mayBeDiscarded);
        }

        private static boolean explainsNewFault(
                Program program, Range page, Observation.Access onBase, Fault fault, boolean mayBeDiscarded) {
            // The kernel may have been free to leave the page unmapped, as it is for any page with minor faults.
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

        private static boolean explainsOtherContent(
                Program program, CallDifference difference, boolean mayBeDiscarded) {
            List<Long> valuesRead = List.of(difference.onPatched(), difference.onBase());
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
}
