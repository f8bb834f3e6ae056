package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The smallest failing case that a {@link Shrinker} has found so far. A case is a failing test program, its failure,
 * and any earlier programs that must run before it in the same boot. A {@link Finding} holds these three things.
 *
 * <p>The {@code try} methods take an edited case, called a candidate, and run it on the kernel. If the candidate has
 * the same failure, it is adopted as the current case and the method returns true. Once the budget is spent, candidates
 * are refused without a run.
 */
final class ShrinkingCase {
    /** The budget for one failure. Budgets are in the unit of {@link Runner#cost()}, the cost of an average call. */
    private static final long BUDGET = 50_000;

    /** The budget for a failure that looks like a known bug. */
    private static final long BUDGET_IF_KNOWN = 2500;

    /**
     * The budget for a failure in which the kernel hangs. Each run then lasts until the watchdog ends it, which is
     * slow. The budget is enough for two runs.
     */
    private static final long BUDGET_IF_STALL = 12_000;

    /** A candidate with this many calls or more is not retried with other delays in its race. */
    private static final int MAX_RETIMED_CALLS = 40;

    /**
     * The amounts by which a race's delay is shifted for a retry. The delay is the number of instructions until the
     * second thread starts. After an edit, the delay that hits the race tends to differ by about this much.
     */
    private static final List<Integer> RACE_SHIFTS = List.of(-250, 250, -700, 700, 1800);

    private final Runner runner;
    private final Capabilities kernel;
    private final Stop stop;
    private final Finding start;

    /** Runs a candidate. Returns it with the failure of that run, or null if the run does not have the same failure. */
    private final Function<Finding, @Nullable Finding> runCandidate;

    private final Predicate<Finding> looksKnown;
    private final long costAtStart;

    /** The candidates that have run, each as its list of programs, so that none runs twice. */
    private final Set<List<Program>> tried = new HashSet<>();

    /** The candidates that have failed, the smallest first. */
    private final Deque<Finding> failingCandidates = new ArrayDeque<>();

    private List<Program> earlier;
    private Program program;
    private Failure failure;

    ShrinkingCase(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Function<Finding, @Nullable Finding> runCandidate,
            Predicate<Finding> looksKnown) {
        this.runner = runner;
        this.kernel = kernel;
        this.stop = stop;
        this.start = start;
        this.runCandidate = runCandidate;
        this.looksKnown = looksKnown;
        this.costAtStart = runner.cost();
        this.earlier = start.earlier();
        this.program = start.program();
        this.failure = start.failure();
    }

    List<Program> earlierPrograms() {
        return earlier;
    }

    Program program() {
        return program;
    }

    Failure failure() {
        return failure;
    }

    /** Whether the failure belongs to one call. A leak, for example, does not. Calls are numbered from 1. */
    boolean hasFailingCall() {
        return failure.call() > 0;
    }

    /**
     * The number of calls in all programs. Each earlier program counts as one extra call, so that dropping an empty
     * program also reduces the size.
     */
    int size() {
        return earlier.stream().mapToInt(before -> 1 + before.calls().size()).sum()
                + program.calls().size();
    }

    void tryDroppingCallsAfterFailure() {
        if (hasFailingCall()) {
            tryProgram(ProgramSlice.through(program, failure.call()));
        }
    }

    /** Tries the failing program with these steps in place of its own. A step is one call, or calls that race. */
    boolean trySteps(List<Step> steps) {
        return tryProgram(Program.of(program.setup(), steps));
    }

    /** Tries an edit of the failing program, after the same earlier programs. */
    boolean tryProgram(Program edited) {
        return tryPrograms(earlier, edited);
    }

    /** Tries a candidate in which the earlier programs may be edited too. */
    boolean tryPrograms(List<Program> editedEarlier, Program edited) {
        return !isOutOfBudget() && tryProgramsIgnoringBudget(editedEarlier, edited);
    }

    /** Like {@link #tryPrograms}, but also when the budget is spent. */
    boolean tryProgramsIgnoringBudget(List<Program> editedEarlier, Program edited) {
        // An edit may leave calls whose behaviour is undefined, such as a load from a page that is no longer mapped.
        Finding candidate = new Finding(editedEarlier, edited.withoutUndefinedCalls(), failure);
        boolean isUnchanged =
                editedEarlier.equals(earlier) && candidate.program().equals(program);
        if (isUnchanged || !canRun(candidate)) {
            return false;
        }
        boolean isFirstTry = tried.add(candidate.programs());
        return isFirstTry && (adoptIfFailing(candidate) || adoptWithShiftedRace(candidate));
    }

    private boolean isOutOfBudget() {
        return shouldGiveUp() || costSoFar() > (isStall() ? BUDGET_IF_STALL : BUDGET);
    }

    /** Whether shrinking is interrupted, or the failure looks like a known bug and has used up its small budget. */
    boolean shouldGiveUp() {
        if (stop.shouldStop()) {
            return true;
        }
        return costSoFar() > BUDGET_IF_KNOWN && looksKnown.test(new Finding(earlier, program, failure));
    }

    /** The cost of all runs since shrinking began. */
    private long costSoFar() {
        return runner.cost() - costAtStart;
    }

    private boolean isStall() {
        return failure.kind() == Failure.Kind.STALL;
    }

    /** Whether a candidate has calls, the kernel supports them, and all its programs can run in one boot. */
    private boolean canRun(Finding candidate) {
        Program last = candidate.program();
        Call bootSettings = Runner.bootSettings(last.setup());
        return !last.calls().isEmpty()
                && kernelSupports(last)
                && candidate.earlier().stream()
                        .allMatch(before -> Runner.bootSettings(before.setup()).equals(bootSettings));
    }

    private boolean kernelSupports(Program candidate) {
        return kernel.missingFeatureFor(candidate) == null;
    }

    /** Runs a candidate, and makes it the current case if it has the same failure. */
    private boolean adoptIfFailing(Finding candidate) {
        Finding found = runCandidate.apply(candidate);
        if (found == null || !wrongErrorCode(found.failure()).equals(wrongErrorCode(failure))) {
            return false;
        }
        failingCandidates.push(found);
        earlier = found.earlier();
        program = found.program();
        failure = found.failure();
        tryDroppingCallsAfterFailure();
        return true;
    }

    /**
     * The errno or the fault with which a call has wrongly failed; empty for any other failure. Shrinking must keep
     * this code, since a wrong EINVAL and a wrong ENOMEM would otherwise count as the same failure, although they are
     * different bugs.
     */
    private static OptionalLong wrongErrorCode(Failure failure) {
        Violation.Mismatch mismatch = failure.mismatch();
        if (mismatch == null) {
            return OptionalLong.empty();
        }
        boolean isErrno = mismatch.kind() == Violation.Kind.WRONG_RESULT && mismatch.found() < 0;
        boolean isFault = mismatch.kind() == Violation.Kind.WRONG_FAULT;
        return isErrno || isFault ? OptionalLong.of(mismatch.found()) : OptionalLong.empty();
    }

    /**
     * Retries a candidate that did not fail, with other delays in its last race. An edit shifts the race's window a
     * little, so the old delay may now miss it. To save time, the candidate is retried only if it is shorter than the
     * current case, and has fewer than {@link #MAX_RETIMED_CALLS} calls. Returns whether a retry was adopted.
     */
    private boolean adoptWithShiftedRace(Finding candidate) {
        List<Call> calls = candidate.program().calls();
        OptionalInt lastRace = IntStream.range(0, calls.size())
                .filter(i -> calls.get(i).has(Arg.RACE))
                .max();
        boolean isShorter =
                calls.size() < program.calls().size() || candidate.earlier().size() < earlier.size();
        if (lastRace.isEmpty() || calls.size() >= MAX_RETIMED_CALLS || !isShorter) {
            return false;
        }
        int lastRaceIndex = lastRace.getAsInt();
        for (int shift : RACE_SHIFTS) {
            int shiftedDelay = calls.get(lastRaceIndex).get(Arg.DELAY) + shift;
            int delay = Math.max(0, Math.min(Arg.DELAY.max(), shiftedDelay));
            Program shifted = candidate.program().with(lastRaceIndex, call -> call.with(Arg.DELAY, delay));
            if (adoptIfFailing(candidate.withLastProgram(shifted))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Runs the failing candidates again, the smallest first, and returns the first that still fails. If none does,
     * returns the case with which shrinking began.
     *
     * <p>This second run matters for leaks. To save time, a candidate's first run has only a short leak check, in which
     * a cache that is still filling looks like a leak. A stall is not run again, since that is slow.
     */
    Finding confirmSmallest() {
        for (Finding candidate : failingCandidates) {
            Finding confirmed = isStall() ? candidate : candidate.reproduceOn(runner);
            if (confirmed != null) {
                return confirmed;
            }
        }
        return start;
    }
}
