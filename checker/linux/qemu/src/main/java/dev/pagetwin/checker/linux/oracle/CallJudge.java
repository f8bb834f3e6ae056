package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges one run, a call or a race at a time, up to the first failure: {@link SyscallOracle} checks what the calls
 * observed, and then {@link PageTables} and {@link PagingRules} check the pages. The search continues a paused program
 * in many ways, so the judgement of its first steps is cached as a {@link Prefix}.
 */
final class CallJudge {

    private static final int SETUP_CALL = 0;

    private static final int SIGKILL = 9;

    private static final long EIO = -5;
    private static final long ENOMEM = -12;
    private static final long EFAULT = -14;

    /** The errors that a call may rightly return if the program has asked for a memory limit or for I/O errors. */
    private static final Set<Long> SHORTAGE_ERRORS = Set.of(EIO, ENOMEM, EFAULT);

    private final Program program;
    private final Trace trace;
    private final int pageSize;
    private final boolean checksPageTables;

    private final Map<Trace, Prefix> prefixByPausedTrace;

    private final Map<String, Long> checksMade = new HashMap<>();

    private Prefix passed;

    /**
     * The judgement of the first steps of a program, all of which have passed.
     *
     * @param pagesBeforeNextStep the PTEs and VMAs after them; null if either are not known
     */
    record Prefix(
            int steps,
            int calls,
            SyscallOracle oracle,
            @Nullable ReadInvariants pagesBeforeNextStep) {}

    /** @param cache gets this trace's judgement if it is paused and passes */
    CallJudge(Program program, Trace trace, int pageSize, Map<Trace, Prefix> cache, boolean checksPageTables) {
        this.checksPageTables = checksPageTables;
        this.program = program;
        this.trace = trace;
        this.pageSize = pageSize;
        this.prefixByPausedTrace = cache;
        Trace earlier = trace.beforePause();
        Prefix cached = earlier == null ? null : cache.get(earlier);
        if (cached != null && cached.oracle().memory().setup().equals(program.setup())) {
            this.passed = cached;
        } else {
            SyscallOracle initial = SyscallOracle.initial(program.setup());
            this.passed = new Prefix(/* steps= */ 0, /* calls= */ 0, initial, /* pagesBeforeNextStep= */ null);
        }
    }

    /** How often each invariant was checked since the last pause, by name. */
    Map<String, Long> checksMade() {
        return checksMade;
    }

    Outcome judge() {
        String setupProblem = excuseForSetup();
        if (setupProblem != null) {
            return abandoned(setupProblem);
        }
        List<Step> steps = program.steps();
        for (Step step : steps.subList(passed.steps(), steps.size())) {
            Outcome earlyEnd = judgeStep(step);
            if (earlyEnd != null) {
                return earlyEnd;
            }
        }
        String executorError = excuseForExecutorError();
        if (executorError != null) {
            return abandoned(executorError);
        }
        if (trace.end() == Trace.End.PAUSED) {
            prefixByPausedTrace.put(trace, passed);
        }
        return new Outcome(program, trace, passed.calls(), /* failures= */ List.of(), /* whyAbandoned= */ null);
    }

    /** Returns the outcome if the judgement ends at this step, or null if the step has passed. */
    private @Nullable Outcome judgeStep(Step step) {
        String failedFork = excuseForFailedFork(step, nextCallNumber());
        if (failedFork != null) {
            return abandoned(failedFork);
        }
        List<Observation> observations = new ArrayList<>();
        int callNumber = nextCallNumber();
        for (Call call : step.calls()) {
            Trace.Completion completion = trace.completion(callNumber);
            if (completion == null) {
                return outcomeOfMissingResult();
            }
            // A memory access reports each of its pages unless it gets SIGKILL. If some are missing, the executor could
            // not make the access.
            boolean reportsEachPage = call.type().isMemoryAccess() && !call.has(Arg.KILL);
            if (reportsEachPage && completion.seen().pages().size() != call.len()) {
                return abandoned("the executor could not prepare " + call.type().text());
            }
            observations.add(completion.seen());
            callNumber++;
        }
        try {
            SyscallOracle oracleAfterStep = passed.oracle().after(step, observations);
            countInvariantsTestedBy(step);
            Failure wrongPages = checkPages(step, oracleAfterStep.memory());
            if (wrongPages != null) {
                return failed(wrongPages);
            }
            markPassed(step, oracleAfterStep);
            return null;
        } catch (Violation violation) {
            return outcomeOfViolation(step, violation);
        }
    }

    private @Nullable Failure checkPages(Step step, Memory memory) {
        long[] ptes = ptesAfterStep();
        if (ptes != null) {
            PageTables tables = new PageTables(ptes, memory, reportingProcess(step), pageSize);
            Failure failure = tables.check(nextCallNumber(), this::countCheck);
            if (failure != null) {
                return failure;
            }
        }
        return PagingRules.check(program, trace, nextCallNumber(), memory);
    }

    private void markPassed(Step step, SyscallOracle oracle) {
        long[] ptes = ptesAfterStep();
        // The setting UNCHECKED allows calls that the specification does not define, so the VMAs are not known.
        ReadInvariants pages = ptes == null || program.setup().has(Arg.UNCHECKED)
                ? null
                : new ReadInvariants(ptes, oracle.memory(), reportingProcess(step), pageSize);
        passed = new Prefix(passed.steps() + 1, passed.calls() + step.calls().size(), oracle, pages);
    }

    /** The process whose PTEs the trace has after a step. */
    private static int reportingProcess(Step step) {
        return step.first().mm();
    }

    /** Null if they are not to be checked, or were not reported. */
    private long @Nullable [] ptesAfterStep() {
        return checksPageTables ? trace.pageTables(nextCallNumber()) : null;
    }

    private int nextCallNumber() {
        return passed.calls() + 1;
    }

    private void countInvariantsTestedBy(Step step) {
        ReadInvariants pages = passed.pagesBeforeNextStep();
        if (pages != null) {
            pages.countInvariantsTestedBy(step.first(), this::countCheck);
        }
    }

    private void countCheck(String invariant) {
        // Without a cached judgement, the steps before the pause are judged again, and must not count twice.
        boolean isAfterLastPause = nextCallNumber() >= trace.firstCall();
        if (isAfterLastPause) {
            checksMade.merge(invariant, 1L, Long::sum);
        }
    }

    private Outcome outcomeOfViolation(Step step, Violation violation) {
        // violation.call() is the index of the call within the step.
        Call call = step.calls().get(violation.call());
        int number = nextCallNumber() + violation.call();
        String innocentExplanation = excuseForWrongResult(call, violation.mismatch());
        if (innocentExplanation != null) {
            return abandoned(innocentExplanation);
        }
        Promise promise = Promise.testedBy(call);
        if (promise != null) {
            String message = violation.getMessage() + ". The promise: " + promise.text();
            return failed(Failure.ofWrongValue(
                    Failure.Kind.BROKEN_PROMISE, promise.name(), number, message, violation.mismatch()));
        }
        ReadInvariants pages = passed.pagesBeforeNextStep();
        String remark = pages == null ? "" : pages.remarkOnWrongRead(step.first(), violation.mismatch());
        // Each Violation.Kind has a Failure.Kind of the same name.
        Failure.Kind kind = Failure.Kind.valueOf(violation.mismatch().kind().name());
        String message = violation.getMessage() + remark;
        return failed(Failure.ofWrongValue(kind, /* subject= */ "", number, message, violation.mismatch()));
    }

    private Outcome outcomeOfMissingResult() {
        String reason = excuseForMissingResult();
        if (reason != null) {
            return abandoned(reason);
        }
        return failed(Failure.of(
                Failure.Kind.PROCESS_DIED, nextCallNumber(), "a process " + Signals.ending(trace.waitStatus())));
    }

    private Outcome failed(Failure failure) {
        return new Outcome(program, trace, passed.calls(), List.of(failure), /* whyAbandoned= */ null);
    }

    private Outcome abandoned(String reason) {
        return new Outcome(program, trace, passed.calls(), /* failures= */ List.of(), reason);
    }

    // The excuses are innocent reasons why a run went wrong, such as the OOM killer. Such a run is abandoned: it
    // neither passes nor fails. An excuse is null if there is none.

    /** After an error in the executor's own work, calls may not be made as written. */
    private @Nullable String excuseForExecutorError() {
        return trace.executorErrors().isEmpty()
                ? null
                : trace.executorErrors().get(0).toString();
    }

    private @Nullable String excuseForSetup() {
        Trace.Completion setup = trace.completion(SETUP_CALL);
        if (setup != null && setup.seen().result() == 0) {
            return null;
        }
        String executorError = excuseForExecutorError();
        if (executorError != null) {
            return executorError;
        }
        // A common cause: the program asks for the largest hugetlb pages, but not for more RAM.
        boolean needsRam = program.setup().get(Arg.HUGETLB) == Arg.HUGETLB.max() && !program.uses(Arg.RAM);
        String error = setup == null ? "" : " (" + Errno.text(setup.seen().result()) + ")";
        return "the kernel refused the setup" + error + (needsRam ? "; it needs ram=gigantic" : "");
    }

    /** An unchecked program's results are not judged, but its later calls need the child. */
    private @Nullable String excuseForFailedFork(Step step, int firstCall) {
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

    private @Nullable String excuseForWrongResult(Call call, Violation.Mismatch mismatch) {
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
    private @Nullable String excuseForMissingResult() {
        // The executor's exit after its own error is no kernel bug. A wait status has the code in its second byte.
        boolean exitedAfterError = trace.waitStatus() == (Protocol.EXIT_AFTER_ERROR << Byte.SIZE);
        boolean diedUnexpectedly = trace.end() == Trace.End.DIED && !exitedAfterError;
        String executorError = excuseForExecutorError();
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
