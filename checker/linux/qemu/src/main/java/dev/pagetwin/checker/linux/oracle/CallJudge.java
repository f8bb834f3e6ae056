package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.abstraction.ReadInvariants;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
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
 * <p>If {@link AbandonReasons} has an innocent explanation for what went wrong, such as the OOM killer, the run is
 * <i>abandoned</i>: it neither passes nor fails.
 *
 * <p>The search for bugs pauses a program after some calls, and then tries many different continuations. To avoid
 * judging the same first steps each time, their judgement is cached as a {@link Prefix}.
 */
final class CallJudge {
    private final Program program;
    private final Trace trace;
    private final int pageSize;
    private final boolean checksPageTables;
    private final AbandonReasons abandonReasons;

    /** A cache: for each paused trace that has passed, the judgement of its steps. */
    private final Map<Trace, Prefix> prefixByPausedTrace;

    private final Map<String, Long> checksMade = new HashMap<>();

    /** The first steps of the program that have passed so far. It grows with each step. */
    private Prefix passed;

    /**
     * The judgement of the first steps of a program, all of which have passed.
     *
     * @param steps the number of these steps
     * @param calls the number of calls in them
     * @param oracle the specification's state after them
     * @param pagesBeforeNextStep the PTEs and VMAs that these steps have left; null if either are not known. They tell
     *     which invariant the next step tests if it reads a page: {@code NoLostTags}, say, for a swapped page's tags
     */
    record Prefix(
            int steps,
            int calls,
            SyscallOracle oracle,
            @Nullable ReadInvariants pagesBeforeNextStep) {}

    /** @param cache the judgements of paused traces. If this trace is paused and passes, it is added */
    CallJudge(Program program, Trace trace, int pageSize, Map<Trace, Prefix> cache, boolean checksPageTables) {
        this.checksPageTables = checksPageTables;
        this.program = program;
        this.trace = trace;
        this.pageSize = pageSize;
        this.prefixByPausedTrace = cache;
        this.abandonReasons = new AbandonReasons(program, trace);
        // If this trace continues a paused trace with the same setup, start from the cached judgement of the paused
        // trace.
        Trace earlier = trace.beforePause();
        Prefix cached = earlier == null ? null : cache.get(earlier);
        if (cached != null && cached.oracle().memory().setup().equals(program.setup())) {
            this.passed = cached;
        } else {
            SyscallOracle initial = SyscallOracle.initial(program.setup());
            this.passed = new Prefix(/* steps= */ 0, /* calls= */ 0, initial, /* pagesBeforeNextStep= */ null);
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
        String setupProblem = abandonReasons.forSetup();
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
        String executorError = abandonReasons.forExecutorError();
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
        String failedFork = abandonReasons.forFailedFork(step, nextCallNumber());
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
            // A call that accesses memory reports what it has seen in each of its pages, unless SIGKILL is sent during
            // the call. If pages are missing, the executor has not been able to make the access.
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

    /** Checks the page tables after a step, and then the paging rules. Returns the first failure, or null. */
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

    /** Adds a step to {@link #passed}. */
    private void markPassed(Step step, SyscallOracle oracle) {
        long[] ptes = ptesAfterStep();
        // The setting UNCHECKED allows calls that the specification does not define, so the VMAs are not known.
        ReadInvariants pages = ptes == null || program.setup().has(Arg.UNCHECKED)
                ? null
                : new ReadInvariants(ptes, oracle.memory(), reportingProcess(step), pageSize);
        passed = new Prefix(passed.steps() + 1, passed.calls() + step.calls().size(), oracle, pages);
    }

    /** The number of the process whose PTEs the trace has after a step. That process makes the step's first call. */
    private static int reportingProcess(Step step) {
        return step.first().mm();
    }

    /**
     * The raw PTEs of the {@link #reportingProcess}, after the step that is being judged. Null if they are not to be
     * checked, or were not reported.
     */
    private long @Nullable [] ptesAfterStep() {
        return checksPageTables ? trace.pageTables(nextCallNumber()) : null;
    }

    /** The number of the first call of the step that is being judged. Calls count from 1. */
    private int nextCallNumber() {
        return passed.calls() + 1;
    }

    /** For the statistics: if the step reads pages, counts the invariants that it has tested. */
    private void countInvariantsTestedBy(Step step) {
        ReadInvariants pages = passed.pagesBeforeNextStep();
        if (pages != null) {
            pages.countInvariantsTestedBy(step.first(), this::countCheck);
        }
    }

    /** Counts one check of an invariant. */
    private void countCheck(String invariant) {
        // Without a cached judgement, the steps before the pause are judged again. They must not count twice.
        boolean isAfterLastPause = nextCallNumber() >= trace.firstCall();
        if (isAfterLastPause) {
            checksMade.merge(invariant, 1L, Long::sum);
        }
    }

    /** Returns the outcome for an observation that the specification does not allow. */
    private Outcome outcomeOfViolation(Step step, Violation violation) {
        // violation.call() is the index of the call within the step.
        Call call = step.calls().get(violation.call());
        int number = nextCallNumber() + violation.call();
        String innocentExplanation = abandonReasons.forWrongResult(call, violation.mismatch());
        if (innocentExplanation != null) {
            return abandoned(innocentExplanation);
        }
        // Some calls exist only to test a "promise", which is one documented guarantee of the kernel.
        Promise promise = Promise.testedBy(call);
        if (promise != null) {
            String message = violation.getMessage() + ". The promise: " + promise.text();
            return failed(Failure.ofWrongValue(
                    Failure.Kind.BROKEN_PROMISE, promise.name(), number, message, violation.mismatch()));
        }
        ReadInvariants pages = passed.pagesBeforeNextStep();
        // For a wrong read, the remark tells the state of the PTE before the read.
        String remark = pages == null ? "" : pages.remarkOnWrongRead(step.first(), violation.mismatch());
        // Each Violation.Kind has a Failure.Kind of the same name.
        Failure.Kind kind = Failure.Kind.valueOf(violation.mismatch().kind().name());
        String message = violation.getMessage() + remark;
        return failed(Failure.ofWrongValue(kind, /* subject= */ "", number, message, violation.mismatch()));
    }

    /** Returns the outcome for a call that has never reported a result. */
    private Outcome outcomeOfMissingResult() {
        String reason = abandonReasons.forMissingResult();
        if (reason != null) {
            return abandoned(reason);
        }
        return failed(Failure.of(
                Failure.Kind.PROCESS_DIED, nextCallNumber(), "a process " + Signals.ending(trace.waitStatus())));
    }

    private Outcome failed(Failure failure) {
        return new Outcome(program, trace, passed.calls(), List.of(failure), /* whyAbandoned= */ null);
    }

    /** The outcome of a run that neither passes nor fails. */
    private Outcome abandoned(String reason) {
        return new Outcome(program, trace, passed.calls(), /* failures= */ List.of(), reason);
    }
}
