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
 * The smallest failing case that a {@link Shrinker} has found so far. A {@code try} method runs a candidate, and if it
 * has the same failure, adopts it and returns true. Once the budget is spent, candidates are refused without a run.
 */
final class ShrinkingCase {
    private static final int MAX_CALLS_FOR_RETRY = 40;

    /** In instructions. After an edit, the delay that hits a race tends to differ by about this much. */
    private static final List<Integer> RACE_SHIFTS = List.of(-250, 250, -700, 700, 1800);

    private final Runner runner;
    private final Capabilities kernel;
    private final ShrinkingBudget budget;
    private final Finding start;

    private final Function<Finding, @Nullable Finding> runCandidate;

    private final Set<List<Program>> tried = new HashSet<>();

    private final Deque<Finding> failingCandidates = new ArrayDeque<>();

    private Finding current;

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

    /** Calls are numbered from 1. A leak, for example, belongs to none. */
    boolean hasFailingCall() {
        return failure().call() > 0;
    }

    /** Each earlier program counts as one extra call, so that dropping an empty one also reduces the size. */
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

    boolean trySteps(List<Step> steps) {
        return tryProgram(Program.of(program().setup(), steps));
    }

    boolean tryProgram(Program edited) {
        return tryPrograms(current.earlier(), edited);
    }

    boolean tryPrograms(List<Program> editedEarlier, Program edited) {
        return !budget.isSpentFor(current) && tryProgramsIgnoringBudget(editedEarlier, edited);
    }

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

    boolean shouldGiveUp() {
        return budget.shouldGiveUpOn(current);
    }

    private boolean canRun(Finding candidate) {
        Program last = candidate.program();
        if (last.calls().isEmpty() || kernel.missingFeatureFor(last) != null) {
            return false;
        }
        Call bootSettings = Runner.bootSetup(last.setup());
        return candidate.earlier().stream()
                .allMatch(before -> Runner.bootSetup(before.setup()).equals(bootSettings));
    }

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

    /** Shrinking must keep the errno or fault: a wrong EINVAL and a wrong ENOMEM are different bugs. */
    private static OptionalLong wrongErrorCode(Failure failure) {
        Violation.Mismatch mismatch = failure.mismatch();
        if (mismatch == null) {
            return OptionalLong.empty();
        }
        boolean isErrno = mismatch.kind() == Violation.Kind.WRONG_RESULT && mismatch.found() < 0;
        boolean isFault = mismatch.kind() == Violation.Kind.WRONG_FAULT;
        return isErrno || isFault ? OptionalLong.of(mismatch.found()) : OptionalLong.empty();
    }

    /** An edit shifts the window of the last race a little, so the old delay may now miss it. */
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

    /** Retries take time, so only a small candidate that is shorter than the current case gets them. */
    private boolean isWorthRetrying(Finding candidate) {
        int calls = candidate.program().calls().size();
        boolean hasFewerCalls = calls < program().calls().size();
        boolean hasFewerPrograms =
                candidate.earlier().size() < current.earlier().size();
        return calls < MAX_CALLS_FOR_RETRY && (hasFewerCalls || hasFewerPrograms);
    }

    /**
     * A candidate's first run has only a short leak check, in which a filling cache looks like a leak. So this returns
     * the smallest that fails again, or else the first case. A stall is too slow to run again.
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

    /** Limits how long a {@link Shrinker} works on one failure, in the unit of {@link Runner#cost()}. */
    private static final class ShrinkingBudget {
        private static final long BUDGET = 50_000;

        private static final long BUDGET_IF_KNOWN = 2500;

        /** Enough for two runs, each of which lasts until the watchdog ends it. */
        private static final long BUDGET_IF_STALL = 12_000;

        private final Runner runner;
        private final Stop stop;
        private final Predicate<Finding> looksKnown;
        private final long costAtStart;

        ShrinkingBudget(Runner runner, Stop stop, Predicate<Finding> looksKnown) {
            this.runner = runner;
            this.stop = stop;
            this.looksKnown = looksKnown;
            this.costAtStart = runner.cost();
        }

        boolean isSpentFor(Finding finding) {
            long budget = finding.failure().kind() == Failure.Kind.STALL ? BUDGET_IF_STALL : BUDGET;
            return shouldGiveUpOn(finding) || costSoFar() > budget;
        }

        boolean shouldGiveUpOn(Finding finding) {
            return stop.shouldStop() || (costSoFar() > BUDGET_IF_KNOWN && looksKnown.test(finding));
        }

        private long costSoFar() {
            return runner.cost() - costAtStart;
        }
    }
}
