package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds innocent reasons why a run went wrong, such as the OOM killer. Such a run is abandoned: it neither passes nor
 * fails. Each method returns null if it finds none.
 */
final class AbandonReasons {
    private static final int SETUP_CALL = 0;

    private static final int SIGKILL = 9;

    private static final long EIO = -5;
    private static final long ENOMEM = -12;
    private static final long EFAULT = -14;

    /** The errors that a call may rightly return if the program has asked for a memory limit or for I/O errors. */
    private static final Set<Long> SHORTAGE_ERRORS = Set.of(EIO, ENOMEM, EFAULT);

    private final Program program;
    private final Trace trace;

    AbandonReasons(Program program, Trace trace) {
        this.program = program;
        this.trace = trace;
    }

    /** After an error in the executor's own work, calls may not be made as written. */
    @Nullable
    String forExecutorError() {
        return trace.executorErrors().isEmpty()
                ? null
                : trace.executorErrors().get(0).toString();
    }

    @Nullable
    String forSetup() {
        Trace.Completion setup = trace.completion(SETUP_CALL);
        if (setup != null && setup.seen().result() == 0) {
            return null;
        }
        String executorError = forExecutorError();
        if (executorError != null) {
            return executorError;
        }
        // A common cause: the program asks for the largest hugetlb pages, but not for more RAM.
        boolean needsRam = program.setup().get(Arg.HUGETLB) == Arg.HUGETLB.max() && !program.uses(Arg.RAM);
        String error = setup == null ? "" : " (" + Errno.text(setup.seen().result()) + ")";
        return "the kernel refused the setup" + error + (needsRam ? "; it needs ram=gigantic" : "");
    }

    /** An unchecked program's results are not judged, but its later calls need the child. */
    @Nullable
    String forFailedFork(Step step, int firstCall) {
        if (!program.setup().has(Arg.UNCHECKED)) {
            return null;
        }
        // Look past a call without a result: a failed fork ends its process, and so may be the reason.
        for (int i = 0; i < step.calls().size(); i++) {
            Trace.Completion completion = trace.completion(firstCall + i);
            boolean hasFailed = completion != null && completion.seen().result() < 0;
            if (step.calls().get(i).type() == CallType.FORK && hasFailed) {
                return "fork failed";
            }
        }
        return null;
    }

    @Nullable
    String forWrongResult(Call call, Violation.Mismatch mismatch) {
        if (mismatch.kind() != Violation.Kind.WRONG_RESULT || !SHORTAGE_ERRORS.contains(mismatch.found())) {
            return null;
        }
        // Released kernels leak hugetlb reservations, which the leak check reports separately.
        if (program.uses(Arg.HUGETLB) && call.type() == CallType.MMAP && mismatch.found() == ENOMEM) {
            return "the hugetlb pool ran out";
        }
        // LIMIT is a cgroup's memory limit, and IO_ERRORS lets fail-nth make swap I/O fail.
        if (program.uses(Arg.LIMIT) || program.uses(Arg.IO_ERRORS)) {
            return "a call failed for good after an injected failure";
        }
        return null;
    }

    /** Returns null only if a process has died for no good reason. */
    @Nullable
    String forMissingResult() {
        // The executor's exit after its own error is no kernel bug. A wait status has the code in its second byte.
        boolean exitedAfterError = trace.waitStatus() == (Protocol.EXIT_AFTER_ERROR << Byte.SIZE);
        boolean diedUnexpectedly = trace.end() == Trace.End.DIED && !exitedAfterError;
        String executorError = forExecutorError();
        if (executorError != null && !diedUnexpectedly) {
            return executorError;
        }
        if (trace.end() != Trace.End.DIED) {
            return "the program did not run to its end";
        }
        // The wait status of a killed process is the number of the signal.
        boolean wasKilled = trace.waitStatus() == SIGKILL;
        if (wasKilled && (program.uses(Arg.LIMIT) || trace.console().contains("Out of memory"))) {
            return "the OOM killer ended a process";
        }
        return null;
    }
}
