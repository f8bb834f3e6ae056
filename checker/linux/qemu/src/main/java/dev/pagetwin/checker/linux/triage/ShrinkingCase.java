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
 * are refused without a run, except by {@link #tryProgramsIgnoringBudget}.
 */
final class ShrinkingCase {
    /** A candidate with this many calls or more is not retried with other delays in its race. */
    private static final int MAX_CALLS_FOR_RETRY = 40;

    /**
     * The amounts by which a race's delay is shifted for a retry. The delay is the number of instructions until the
     * second thread starts. After an edit, the delay that hits the race tends to differ by about this much.
     */
    private static final List<Integer> RACE_SHIFTS = List.of(-250, 250, -700, 700, 1800);

    private final Runner runner;
    private final Capabilities kernel;
    private final ShrinkingBudget budget;
    private final Finding start;

    /** Runs a candidate. Returns it with the failure of that run, or null if the run does not have the same failure. */
    private final Function<Finding, @Nullable Finding> runCandidate;

    /** The candidates that have run, each as its list of programs, so that none runs twice. */
    private final Set<List<Program>> tried = new HashSet<>();

    /** The candidates that have failed, the smallest first. */
    private final Deque<Finding> failingCandidates = new ArrayDeque<>();

    /** The smallest failing case so far. */
    private Finding current;

    /**
     * Begins with the case {@code start}.
     *
     * @param looksKnown whether a case looks like a known bug, for which the budget is much smaller
     */
    ShrinkingCase(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Function<Finding, @Nullable Finding> runCandidate,
            Predicate<Finding> looksKnown) {
        this.runner = runner;
        this.kernel = kernel;
        this.budget = new ShrinkingBudget(runner, stop, looksKnown);
        this.start = start;
        this.runCandidate = runCandidate;
        this.current = start;
    }

    List<Program> earlierPrograms() {
        return current.earlier();
    }

    Program program() {
        return current.program();
    }

    Failure failure() {
        return current.failure();
    }

    /** Whether the failure belongs to one call. A leak, for example, does not. Calls are numbered from 1. */
    boolean hasFailingCall() {
        return failure().call() > 0;
    }

    /**
     * The number of calls in all programs. Each earlier program counts as one extra call, so that dropping an empty
     * program also reduces the size.
     */
    int size() {
        int earlierCalls = current.earlier().stream()
                .mapToInt(before -> before.calls().size())
                .sum();
        return program().calls().size() + earlierCalls + current.earlier().size();
    }

    void tryDroppingCallsAfterFailure() {
        if (hasFailingCall()) {
            tryProgram(ProgramSlice.through(program(), failure().call()));
        }
    }

    /** Tries the failing program with these steps in place of its own. A step is one call, or calls that race. */
    boolean trySteps(List<Step> steps) {
        return tryProgram(Program.of(program().setup(), steps));
    }

    /** Tries an edit of the failing program, after the same earlier programs. */
    boolean tryProgram(Program edited) {
        return tryPrograms(current.earlier(), edited);
    }

    /** Tries a candidate in which the earlier programs may be edited too. */
    boolean tryPrograms(List<Program> editedEarlier, Program edited) {
        return !budget.isSpentFor(current) && tryProgramsIgnoringBudget(editedEarlier, edited);
    }

    /** Like {@link #tryPrograms}, but also when the budget is spent. */
    boolean tryProgramsIgnoringBudget(List<Program> editedEarlier, Program edited) {
        // An edit may leave calls whose behaviour is undefined, such as a load from a page that is no longer mapped.
        Finding candidate = new Finding(editedEarlier, edited.withoutUndefinedCalls(), failure());
        boolean isUnchanged = candidate.programs().equals(current.programs());
        if (isUnchanged || !canRun(candidate)) {
            return false;
        }
        boolean isFirstTry = tried.add(candidate.programs());
        return isFirstTry && (adoptIfFailing(candidate) || adoptWithShiftedRace(candidate));
    }

    /** Whether shrinking is interrupted, or the failure looks like a known bug and has used up its small budget. */
    boolean shouldGiveUp() {
        return budget.shouldGiveUpOn(current);
    }

    /** Whether a candidate has calls, the kernel supports them, and all its programs can run in one boot. */
    private boolean canRun(Finding candidate) {
        Program last = candidate.program();
        if (last.calls().isEmpty() || kernel.missingFeatureFor(last) != null) {
            return false;
        }
        Call bootSettings = Runner.bootSetup(last.setup());
        return candidate.earlier().stream()
                .allMatch(before -> Runner.bootSetup(before.setup()).equals(bootSettings));
    }

    /** Runs a candidate, and makes it the current case if it has the same failure. */
    private boolean adoptIfFailing(Finding candidate) {
        Finding found = runCandidate.apply(candidate);
        if (found == null || !wrongErrorCode(found.failure()).equals(wrongErrorCode(failure()))) {
            return false;
        }
        failingCandidates.push(found);
        current = found;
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
     * little, so the old delay may now miss it. Returns whether a retry was adopted.
     */
    private boolean adoptWithShiftedRace(Finding candidate) {
        List<Call> calls = candidate.program().calls();
        OptionalInt lastRace = IntStream.range(0, calls.size())
                .filter(i -> calls.get(i).has(Arg.RACE))
                .max();
        if (lastRace.isEmpty() || !isWorthRetrying(candidate)) {
            return false;
        }
        int lastRaceIndex = lastRace.getAsInt();
        for (int shift : RACE_SHIFTS) {
            int shiftedDelay = calls.get(lastRaceIndex).get(Arg.DELAY) + shift;
            int delay = Math.clamp(shiftedDelay, 0, Arg.DELAY.max());
            Program shifted = candidate.program().with(lastRaceIndex, call -> call.with(Arg.DELAY, delay));
            if (adoptIfFailing(candidate.withLastProgram(shifted))) {
                return true;
            }
        }
        return false;
    }

    /** Retries take time, so only a small candidate gets them, and only if it is shorter than the current case. */
    private boolean isWorthRetrying(Finding candidate) {
        int calls = candidate.program().calls().size();
        boolean hasFewerCalls = calls < program().calls().size();
        boolean hasFewerPrograms =
                candidate.earlier().size() < current.earlier().size();
        return calls < MAX_CALLS_FOR_RETRY && (hasFewerCalls || hasFewerPrograms);
    }

    /**
     * Runs the failing candidates again, the smallest first, and returns the first that still fails. If none does,
     * returns the case with which shrinking began.
     *
     * <p>This second run matters for leaks. To save time, a candidate's first run has only a short leak check, in which
     * a cache that is still filling looks like a leak. A stall, in which the kernel hangs, is too slow to run again.
     */
    Finding confirmSmallest() {
        boolean isStall = failure().kind() == Failure.Kind.STALL;
        for (Finding candidate : failingCandidates) {
            Finding confirmed = isStall ? candidate : candidate.reproduceOn(runner);
            if (confirmed != null) {
                return confirmed;
            }
        }
        return start;
    }
}
