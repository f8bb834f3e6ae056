package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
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
 * Judges what a real kernel has done in one run of a test program, up to the first failure. The program has a
 * <i>setup</i>, which applies its settings, and then calls, such as mmap or a store. The <i>executor</i>, our program
 * in the guest, makes the calls, and a {@link Trace} holds their results.
 *
 * <p>The calls are judged step by step. A step is one call, or several calls that race. For each step:
 *
 * <ol>
 *   <li>{@link SyscallOracle}, the specification of the system calls, checks the results, data, MTE tags and signals
 *       that the calls have observed. It throws a {@link Violation} for a value that it does not allow.
 *   <li>{@link PageTables} checks the page tables after the step.
 *   <li>{@link PagingRules} checks which pages are resident and mlocked.
 * </ol>
 *
 * <p>If a step cannot be judged, for example because the OOM killer has ended a process, the run is <i>abandoned</i>:
 * it neither passes nor fails.
 *
 * <p>The search for bugs pauses a program after some calls, and then tries many different continuations. To avoid
 * judging the same first steps each time, their judgement is cached as a {@link Prefix}.
 */
final class CallJudge {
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
    private final int pageSize;
    private final boolean checksPageTables;

    /** The cached judgement of each paused trace. */
    private final Map<Trace, Prefix> prefixes;

    private final Map<String, Long> checksMade = new HashMap<>();

    /** The first steps of the program that have passed so far. It grows with each step. */
    private Prefix passed;

    /**
     * The judgement of the first steps of a program, all of which have passed.
     *
     * @param steps the number of these steps
     * @param calls the number of calls in them
     * @param oracle the specification's state after them
     * @param tables the page tables after the last of the steps; null if the page tables or the VMAs are not known
     */
    record Prefix(
            int steps,
            int calls,
            SyscallOracle oracle,
            @Nullable PageTables tables) {}

    /** @param prefixes the cached judgements of paused traces. If this trace is paused and passes, it is added */
    CallJudge(Program program, Trace trace, int pageSize, Map<Trace, Prefix> prefixes, boolean checksPageTables) {
        this.checksPageTables = checksPageTables;
        this.program = program;
        this.trace = trace;
        this.pageSize = pageSize;
        this.prefixes = prefixes;
        // If this trace continues a paused trace with the same setup, start from the cached judgement of the paused
        // trace.
        Trace earlier = trace.beforePause();
        Prefix cached = earlier == null ? null : prefixes.get(earlier);
        if (cached != null && cached.oracle().memory().setup().equals(program.setup())) {
            this.passed = cached;
        } else {
            this.passed = new Prefix(
                    /* steps= */ 0, /* calls= */ 0, SyscallOracle.initial(program.setup()), /* tables= */ null);
        }
    }

    /**
     * For the statistics of the report: how often {@link #judge} has checked each invariant of the specification since
     * the trace's last pause. The key is the name of the invariant.
     */
    Map<String, Long> checksMade() {
        return checksMade;
    }

    /** Judges the setup, and then each step that has not passed yet. */
    Outcome judge() {
        Trace.Completion setup = trace.completion(SETUP_CALL);
        // The setup has not returned, or has failed.
        if (setup == null || setup.seen().result() != 0) {
            if (!trace.executorErrors().isEmpty()) {
                return abandonedByExecutor();
            }
            // Add a hint for a common cause: the program asks for the largest hugetlb pages, but not for more RAM.
            boolean needsRam = program.setup().get(Arg.HUGETLB) == Arg.HUGETLB.max() && !program.uses(Arg.RAM);
            String error = setup == null ? "" : " (" + Errno.text(setup.seen().result()) + ")";
            return abandoned("the kernel refused the setup" + error + (needsRam ? "; it needs ram=gigantic" : ""));
        }
        List<Step> steps = program.steps();
        for (Step step : steps.subList(passed.steps(), steps.size())) {
            Outcome earlyEnd = judgeStep(step);
            if (earlyEnd != null) {
                return earlyEnd;
            }
        }
        if (!trace.executorErrors().isEmpty()) {
            return abandonedByExecutor();
        }
        if (trace.end() == Trace.End.PAUSED) {
            prefixes.put(trace, passed);
        }
        return new Outcome(program, trace, passed.calls(), /* failures= */ List.of(), /* whyAbandoned= */ null);
    }

    /** Returns the outcome if the judgement ends at this step, or null if the step has passed. */
    private @Nullable Outcome judgeStep(Step step) {
        // The setting UNCHECKED lets a program make calls that the specification does not define, so their results are
        // not judged. But a failed fork must still end the run, since later calls need the child.
        if (program.setup().has(Arg.UNCHECKED) && hasFailedFork(step)) {
            return abandoned("fork failed");
        }
        List<Observation> observations = new ArrayList<>();
        for (Call call : step.calls()) {
            Trace.Completion completion = trace.completion(nextCallNumber() + observations.size());
            if (completion == null) {
                return judgeMissingResult();
            }
            // A call that accesses memory reports what it has seen in each of its pages, unless SIGKILL is sent during
            // the call. If pages are missing, the executor has not been able to make the access.
            boolean reportsEachPage = call.type().isMemoryAccess() && !call.has(Arg.KILL);
            if (reportsEachPage && completion.seen().pages().size() != call.len()) {
                return abandoned("the executor could not prepare " + call.type().text());
            }
            observations.add(completion.seen());
        }
        try {
            SyscallOracle oracleAfterStep = passed.oracle().after(step, observations);
            return judgePageTables(step, oracleAfterStep);
        } catch (Violation violation) {
            return outcomeOfViolation(step, violation);
        }
    }

    /**
     * Returns the outcome if the page tables or pages after a step are wrong. Otherwise records that the step has
     * passed, and returns null.
     */
    private @Nullable Outcome judgePageTables(Step step, SyscallOracle oracle) {
        PageTables before = passed.tables();
        if (before != null) {
            // For the statistics only. Which invariant a read tests depends on the state of the PTE before the read.
            before.countInvariantsTestedBy(step.first(), this::countCheck);
        }
        // The raw page table entries of the process that has made the step's first call; null if they are not to be
        // checked, or were not reported.
        long[] descriptors = checksPageTables ? trace.pageTables(nextCallNumber()) : null;
        PageTables after = null;
        if (descriptors != null) {
            after = new PageTables(descriptors, oracle.memory(), step.first().mm(), pageSize);
            Failure failure = after.check(nextCallNumber(), this::countCheck);
            if (failure != null) {
                return failed(failure);
            }
        }
        Failure paging = PagingRules.check(program, trace, nextCallNumber(), oracle.memory());
        if (paging != null) {
            return failed(paging);
        }
        int calls = passed.calls() + step.calls().size();
        // The specification does not know the VMAs of an UNCHECKED program. Without VMAs, the page tables are of no use
        // for the next step.
        boolean knowsVmas = !program.setup().has(Arg.UNCHECKED);
        passed = new Prefix(passed.steps() + 1, calls, oracle, knowsVmas ? after : null);
        return null;
    }

    /** The number of the first call that has not passed yet, from 1. */
    private int nextCallNumber() {
        return passed.calls() + 1;
    }

    /** Counts one check of an invariant. Calls before the last pause are left out, since they were counted already. */
    private void countCheck(String invariant) {
        if (nextCallNumber() >= trace.firstCall()) {
            checksMade.merge(invariant, 1L, Long::sum);
        }
    }

    /**
     * Whether a fork in this step has failed. A call without a result does not end the search for such a fork: a failed
     * fork ends the calling process, which may be the very reason why a racing call has no result.
     */
    private boolean hasFailedFork(Step step) {
        for (int i = 0; i < step.calls().size(); i++) {
            Trace.Completion completion = trace.completion(nextCallNumber() + i);
            boolean hasFailed = completion != null && completion.seen().result() < 0;
            if (step.calls().get(i).type() == CallType.FORK && hasFailed) {
                return true;
            }
        }
        return false;
    }

    /** Returns the outcome for an observation that the specification does not allow. */
    private Outcome outcomeOfViolation(Step step, Violation violation) {
        // violation.call() is the index of the call within the step.
        Call call = step.calls().get(violation.call());
        int number = nextCallNumber() + violation.call();
        String shortage = whyShortageExcuses(call, violation.mismatch());
        if (shortage != null) {
            return abandoned(shortage);
        }
        // Some calls exist only to test a "promise", which is one documented guarantee of the kernel.
        Promise promise = Promise.testedBy(call);
        if (promise != null) {
            String message = violation.getMessage() + ". The promise: " + promise.text();
            return failed(Failure.ofWrongValue(
                    Failure.Kind.BROKEN_PROMISE, promise.name(), number, message, violation.mismatch()));
        }
        PageTables tables = passed.tables();
        // For a wrong read, the remark tells the state of the PTE before the read.
        String remark = tables == null ? "" : tables.remarkOnWrongRead(step.first(), violation.mismatch());
        // Each Violation.Kind has a Failure.Kind of the same name.
        Failure.Kind kind = Failure.Kind.valueOf(violation.mismatch().kind().name());
        String message = violation.getMessage() + remark;
        return failed(Failure.ofWrongValue(kind, /* subject= */ "", number, message, violation.mismatch()));
    }

    /**
     * If a lack of memory or an injected I/O error explains a call's unexpected error, returns the reason for
     * abandoning the run. Otherwise returns null.
     */
    private @Nullable String whyShortageExcuses(Call call, Violation.Mismatch mismatch) {
        if (mismatch.kind() != Violation.Kind.WRONG_RESULT || !SHORTAGE_ERRORS.contains(mismatch.found())) {
            return null;
        }
        // Released kernels leak hugetlb reservations, so the pool can run out. The leak check reports that bug
        // separately.
        if (program.uses(Arg.HUGETLB) && call.type() == CallType.MMAP && mismatch.found() == ENOMEM) {
            return "the hugetlb pool ran out";
        }
        // LIMIT is a cgroup's memory limit, and IO_ERRORS makes swap I/O fail.
        if (program.uses(Arg.LIMIT) || program.uses(Arg.IO_ERRORS)) {
            return "a call failed for good after an injected failure";
        }
        return null;
    }

    /**
     * Returns the outcome for a call that never reported a result. The run fails only if a process has died without an
     * explanation. In all other cases it is abandoned.
     */
    private Outcome judgeMissingResult() {
        // When the executor hits an error in its own work, its process exits with a special code. That death is no bug
        // of the kernel. A wait status has the exit code in its second byte.
        boolean exitedAfterError = trace.waitStatus() == (Protocol.EXIT_AFTER_ERROR << Byte.SIZE);
        boolean diedUnexpectedly = trace.end() == Trace.End.DIED && !exitedAfterError;
        boolean executorHadError = !trace.executorErrors().isEmpty();
        if (executorHadError && !diedUnexpectedly) {
            return abandonedByExecutor();
        }
        if (trace.end() != Trace.End.DIED) {
            return abandoned("the program did not run to its end");
        }
        // The wait status of a killed process is the number of the signal.
        boolean wasKilled = trace.waitStatus() == SIGKILL;
        if (wasKilled && (program.uses(Arg.LIMIT) || trace.console().contains("Out of memory"))) {
            return abandoned("the OOM killer ended a process");
        }
        return failed(Failure.of(
                Failure.Kind.PROCESS_DIED, nextCallNumber(), "a process " + Signals.ending(trace.waitStatus())));
    }

    private Outcome failed(Failure failure) {
        return new Outcome(program, trace, passed.calls(), List.of(failure), /* whyAbandoned= */ null);
    }

    /** Abandons the run because of an error in the executor's own work: the calls may not have been made as written. */
    private Outcome abandonedByExecutor() {
        return abandoned(trace.executorErrors().get(0).toString());
    }

    /** The outcome of a run that neither passes nor fails. */
    private Outcome abandoned(String reason) {
        return new Outcome(program, trace, passed.calls(), /* failures= */ List.of(), reason);
    }
}
