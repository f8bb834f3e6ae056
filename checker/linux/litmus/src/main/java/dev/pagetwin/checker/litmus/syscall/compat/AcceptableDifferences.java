package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.List;

/**
 * Tells {@link Compatibility} whether a call may behave differently on a patched kernel than on the unpatched kernel,
 * the <em>base</em>. A difference is acceptable if it comes from a free choice of the kernel. For example, the kernel
 * may or may not populate a page of zeros, and {@code UFFDIO_COPY} fails with EEXIST only if it has.
 *
 * <p>For a call's result, this class lists the errors that such a choice can cause. For a memory access, it asks the
 * specification, and falls back on {@link FreeChoices} where the specification cannot judge.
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
     * Whether a difference is acceptable.
     *
     * @param program ends with the call in which the kernels differ
     * @param lastOnBase what that call has observed on the base
     * @param patched what each call has observed on the patched kernel
     */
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

    /** The errors that a call may return on the patched kernel although it has succeeded on the base. */
    private static List<String> acceptableErrors(Program program, Call call) {
        return switch (call.type()) {
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON -> List.of("EEXIST", "EAGAIN");
            // A child process (mm is not 0) inherits its parent's registration, and gets EBUSY if it registers again.
            // A thread that handles userfaults (handler=) may end the inherited registration when a page faults. Which
            // pages fault is the kernel's choice, so the child may get EBUSY on only one of the kernels.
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

    /** Whether a different fault, data byte or tag is acceptable. */
    private static boolean allowsAccess(
            CallDifference difference, Program program, Observation.Access onBase, List<Observation> patched) {
        // What has not worked on the base cannot break.
        if (onBase.fault() != Fault.NONE) {
            return true;
        }
        // With handler=, a thread of the program resolves userfaults. The specification knows no such thread, and
        // expects SIGBUS instead. So it cannot judge the faults, nor the data that the thread fills in.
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
}
