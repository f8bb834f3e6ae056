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
 * Explains a run of a test program that has gone wrong although the kernel may have no bug, for example because the OOM
 * killer has ended a process. {@link CallJudge} then <i>abandons</i> the run: it neither passes nor fails. Each method
 * returns the reason to print, or null if it finds none.
 *
 * <p>The <i>executor</i> is our program in the guest, which makes the test program's calls.
 */
final class AbandonReasons {
    /** The setup is call 0 in a trace. The program's calls are numbered from 1. */
    private static final int SETUP_CALL = 0;

    private static final int SIGKILL = 9;

    // The results of a system call that has failed with these errors.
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

    /** Returns the first error in the executor's own work. After such an error, calls may not be made as written. */
    @Nullable
    String forExecutorError() {
        return trace.executorErrors().isEmpty()
                ? null
                : trace.executorErrors().get(0).toString();
    }

    /** Returns a reason if the setup, which applies the program's settings, has failed or has not returned. */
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
        // Add a hint for a common cause: the program asks for the largest hugetlb pages, but not for more RAM.
        boolean needsRam = program.setup().get(Arg.HUGETLB) == Arg.HUGETLB.max() && !program.uses(Arg.RAM);
        String error = setup == null ? "" : " (" + Errno.text(setup.seen().result()) + ")";
        return "the kernel refused the setup" + error + (needsRam ? "; it needs ram=gigantic" : "");
    }

    /**
     * Returns a reason if a fork has failed in a program with the setting UNCHECKED. The results of such a program are
     * not checked against the specification, but its later calls need the child.
     *
     * @param step one call, or several calls that race
     * @param firstCall the number of the step's first call
     */
    @Nullable
    String forFailedFork(Step step, int firstCall) {
        if (!program.setup().has(Arg.UNCHECKED)) {
            return null;
        }
        // Look past a call without a result. A failed fork ends the calling process, which may be the very reason why a
        // racing call has no result.
        for (int i = 0; i < step.calls().size(); i++) {
            Trace.Completion completion = trace.completion(firstCall + i);
            boolean hasFailed = completion != null && completion.seen().result() < 0;
            if (step.calls().get(i).type() == CallType.FORK && hasFailed) {
                return "fork failed";
            }
        }
        return null;
    }

    /** Returns a reason if a lack of memory or an injected I/O error may explain a call's unexpected error. */
    @Nullable
    String forWrongResult(Call call, Violation.Mismatch mismatch) {
        if (mismatch.kind() != Violation.Kind.WRONG_RESULT || !SHORTAGE_ERRORS.contains(mismatch.found())) {
            return null;
        }
        // Released kernels leak hugetlb reservations, so the pool can run out. The leak check reports that bug
        // separately.
        if (program.uses(Arg.HUGETLB) && call.type() == CallType.MMAP && mismatch.found() == ENOMEM) {
            return "the hugetlb pool ran out";
        }
        // LIMIT is a cgroup's memory limit, and IO_ERRORS lets fail-nth make swap I/O fail.
        if (program.uses(Arg.LIMIT) || program.uses(Arg.IO_ERRORS)) {
            return "a call failed for good after an injected failure";
        }
        return null;
    }

    /** Explains why a call has never reported a result. Returns null only if a process has died for no good reason. */
    @Nullable
    String forMissingResult() {
        // When the executor hits an error in its own work, its process exits with a special code. That death is no bug
        // of the kernel. A wait status has the exit code in its second byte.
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
