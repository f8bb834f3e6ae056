package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrinks a failing program by delta debugging: it tries an edit, runs the result, and keeps the edit if the kernel
 * still has the same failure. {@link #smallest} lists the edits in their order. Coarse edits come first, such as
 * dropping all calls on other pages. Then the shrinker drops steps and simplifies arguments for as long as the program
 * gets smaller.
 *
 * <p>A failure may need <i>earlier</i> programs, which run before the failing program in the same boot. The earlier
 * programs are shrunk too. A <i>step</i> is one call, or calls that race. An <i>injection</i> makes the n-th allocation
 * of a call fail. A program's <i>setup</i> holds its settings, such as the swap device. A {@link Finding} is a failure
 * with its programs, and a <i>candidate</i> is an edited finding. After an edit, {@link Program#defined} drops the
 * calls that the specification no longer defines.
 *
 * <p>A <i>leak check</i> repeats the programs, and reads the kernel's counters in between. The more <i>readings</i> it
 * takes, the slower and the more reliable it is. Budgets limit the work on the kernel, which {@link Runner#cost()}
 * counts in average calls.
 */
public final class Shrinker {
    /** The budget for one failure. */
    private static final long BUDGET = 50_000;

    /** The budget for a failure that looks like a known bug. */
    private static final long BUDGET_IF_KNOWN = 2500;

    /**
     * The budget for a failure in which the kernel hangs. Each run then lasts until the watchdog ends it, which is
     * slow. The budget is enough for two runs.
     */
    private static final long BUDGET_IF_STALL = 12_000;

    /**
     * {@link #adoptWithShiftedRace} retries only programs with fewer calls than this.
     */
    private static final int MAX_RETIMED_CALLS = 40;

    /**
     * The amounts that {@link #adoptWithShiftedRace} adds to a race's delay, which is the number of instructions until
     * the second thread starts. An edit tends to move the window of a race by about this much.
     */
    private static final List<Integer> RACE_SHIFTS = List.of(-250, 250, -700, 700, 1800);

    /** Only a program with more steps than this is worth {@link #dropWholeCallTypes}. */
    private static final int MANY_STEPS = 24;

    /**
     * The arguments that say where or when a call acts: its delay, its first page, the page to which it moves memory,
     * and the child that it forks. Resetting them would change the call's meaning, and not simplify it.
     */
    private static final Set<Arg> WHERE_AND_WHEN = Set.of(Arg.DELAY, Arg.VA, Arg.TO, Arg.CHILD);

    private final Runner runner;

    /** The features of the kernel. A candidate that needs a missing feature is not run. */
    private final Capabilities kernel;

    private final Stop stop;
    /** Runs a candidate, and returns its failure or null. */
    private final Function<Finding, @Nullable Finding> runCandidate;

    /** Whether a finding looks like a known bug. */
    private final Predicate<Finding> looksKnown;

    /** The runner's cost when shrinking began. */
    private final long costAtStart;

    /** The candidates that have run, each as its list of programs, so that none runs twice. */
    private final Set<List<Program>> tried = new HashSet<>();

    /** The candidates that have failed, the smallest first. */
    private final Deque<Finding> failingCandidates = new ArrayDeque<>();

    // The smallest failing case so far.
    private List<Program> earlier;
    private Program program;
    private Failure failure;

    private Shrinker(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Function<Finding, @Nullable Finding> runCandidate,
            Predicate<Finding> looksKnown) {
        this.runner = runner;
        this.kernel = kernel;
        this.stop = stop;
        this.runCandidate = runCandidate;
        this.looksKnown = looksKnown;
        this.costAtStart = runner.cost();
        this.earlier = start.earlier();
        this.program = start.program();
        this.failure = start.failure();
    }

    /**
     * Returns the smallest finding that still fails. Shrinking ends early if the budget is spent, or if {@code stop}
     * signals an interrupt.
     *
     * @param start a finding that repeats
     * @param wanted the caller's veto: a smaller finding that fails is kept only if this predicate accepts it
     * @param looksKnown whether a finding looks like a known bug, which deserves much less work
     */
    public static Finding shrink(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Predicate<Finding> wanted,
            Predicate<Finding> looksKnown) {
        int leakReadings = start.leakReadingsNeededOn(runner);
        Function<Finding, @Nullable Finding> runCandidate = candidate -> {
            // in() returns the finding if the run has shown its failure again, and else null.
            Finding found = candidate.in(candidate.runOn(runner, leakReadings));
            return found != null && wanted.test(found) ? found : null;
        };
        return new Shrinker(runner, kernel, stop, start, runCandidate, looksKnown).smallest(start);
    }

    /**
     * Shrinks with the caller's own test. {@code runCandidate} runs a candidate, and returns the candidate's failure,
     * or null if it passes.
     */
    static Finding shrink(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Function<Finding, @Nullable Finding> runCandidate) {
        return new Shrinker(runner, kernel, stop, start, runCandidate, unused -> false).smallest(start);
    }

    /** Tries all edits in order, and returns the smallest finding that fails. */
    private Finding smallest(Finding start) {
        cutAfterFailure();
        dropEarlierPrograms();
        dropSlowCalls();
        // Try without races and injections before dropping calls. Otherwise the program might shrink to an injection
        // that triggers an unrelated, old bug on an error path.
        attempt(mapSetupAndCalls(Shrinker::withoutRaceAndInjection));
        dropOtherPages();
        cutAfterCause();
        dropRacesAndInjections(0, program.calls().size());
        dropWholeCallTypes();
        int sizeBefore;
        do {
            sizeBefore = size();
            dropSteps(() -> program, this::attempt);
            simplify();
            dropMovesAndForks();
            dropEarlierPrograms();
            shrinkEarlierPrograms();
        } while (size() < sizeBefore);
        resetSettings();
        // The candidates had only a short leak check, in which a cache that still fills looks like a leak. Return the
        // smallest candidate that also fails the full check. A stall is not run again, since that is slow.
        for (Finding candidate : failingCandidates) {
            Finding confirmed = isStall() ? candidate : candidate.repeatedOn(runner);
            if (confirmed != null) {
                return confirmed;
            }
        }
        return start;
    }

    /** Whether the failure belongs to one call. A leak, for example, does not. Calls are numbered from 1. */
    private boolean failureNamesCall() {
        return failure.call() > 0;
    }

    private boolean isStall() {
        return failure.kind() == Failure.Kind.STALL;
    }

    /**
     * The number of calls in all programs. Each earlier program counts as one extra call, so that dropping an empty
     * program also reduces the size.
     */
    private int size() {
        return earlier.stream().mapToInt(before -> 1 + before.calls().size()).sum()
                + program.calls().size();
    }

    /** Tries an edit of the failing program, after the same earlier programs. Returns whether it was adopted. */
    private boolean attempt(Program edited) {
        return attempt(earlier, edited);
    }

    /** Runs a candidate, and adopts it if it still fails. Returns whether it was adopted. */
    private boolean attempt(List<Program> before, Program edited) {
        return !isOutOfBudget() && attemptIgnoringBudget(before, edited);
    }

    /**
     * Like {@link #attempt(List, Program)}, but also when the budget is spent. Skips a candidate that has run before.
     */
    private boolean attemptIgnoringBudget(List<Program> before, Program edited) {
        Finding candidate = new Finding(before, edited.defined(), failure);
        boolean unchanged = before.equals(earlier) && candidate.program().equals(program);
        if (unchanged || !canRun(candidate) || !markAsTried(candidate)) {
            return false;
        }
        return adoptIfFailing(candidate) || adoptWithShiftedRace(candidate);
    }

    /** Records that a candidate is about to run. Returns false if it has run before. */
    private boolean markAsTried(Finding candidate) {
        return tried.add(candidate.programs());
    }

    /** The cost of all runs since shrinking began. */
    private long spent() {
        return runner.cost() - costAtStart;
    }

    private boolean isOutOfBudget() {
        return shouldGiveUp() || spent() > (isStall() ? BUDGET_IF_STALL : BUDGET);
    }

    /** Whether shrinking is interrupted, or has used up the small budget for what looks like a known bug. */
    private boolean shouldGiveUp() {
        if (stop.shouldStop()) {
            return true;
        }
        return spent() > BUDGET_IF_KNOWN && looksKnown.test(new Finding(earlier, program, failure));
    }

    /** Whether a candidate has calls, the kernel supports them, and all its programs can run in one boot. */
    private boolean canRun(Finding candidate) {
        Program last = candidate.program();
        Call boot = Runner.bootSettings(last.setup());
        return !last.calls().isEmpty()
                && kernelSupports(last)
                && candidate.earlier().stream()
                        .allMatch(before -> Runner.bootSettings(before.setup()).equals(boot));
    }

    private boolean kernelSupports(Program checked) {
        // lacks() returns a feature that the program needs and the kernel does not have, or else null.
        return kernel.lacks(checked) == null;
    }

    /**
     * Retries a candidate that did not fail, with other delays in its last race. An edit shifts the race's window a
     * little, so the old delay may now miss it. The extra runs are made only if the candidate is short, and is shorter
     * than the current case. Returns whether a retry was adopted.
     */
    private boolean adoptWithShiftedRace(Finding candidate) {
        List<Call> calls = candidate.program().calls();
        int lastRaceIndex = IntStream.range(0, calls.size())
                .filter(i -> calls.get(i).has(Arg.RACE))
                .max()
                .orElse(-1);
        boolean shorter =
                calls.size() < program.calls().size() || candidate.earlier().size() < earlier.size();
        if (lastRaceIndex < 0 || calls.size() >= MAX_RETIMED_CALLS || !shorter) {
            return false;
        }
        for (int shift : RACE_SHIFTS) {
            int shiftedDelay = calls.get(lastRaceIndex).get(Arg.DELAY) + shift;
            int delay = Math.max(0, Math.min(Arg.DELAY.max(), shiftedDelay));
            Program shifted = candidate.program().with(lastRaceIndex, call -> call.with(Arg.DELAY, delay));
            if (adoptIfFailing(candidate.with(shifted))) {
                return true;
            }
        }
        return false;
    }

    /** Runs a candidate, and makes it the current case if it has the same failure. Returns whether it was adopted. */
    private boolean adoptIfFailing(Finding candidate) {
        Finding found = runCandidate.apply(candidate);
        if (found == null || !wrongErrorCode(found.failure()).equals(wrongErrorCode(failure))) {
            return false;
        }
        failingCandidates.push(found);
        earlier = found.earlier();
        program = found.program();
        failure = found.failure();
        cutAfterFailure();
        return true;
    }

    /**
     * The errno or the fault with which a call has wrongly failed; empty for any other failure. Shrinking must keep
     * this code, since a wrong EINVAL and a wrong ENOMEM would otherwise count as the same failure, although they are
     * different bugs.
     */
    private static OptionalLong wrongErrorCode(Failure failure) {
        Violation.Mismatch value = failure.mismatch();
        if (value == null) {
            return OptionalLong.empty();
        }
        boolean isErrno = value.kind() == Violation.Kind.WRONG_RESULT && value.found() < 0;
        boolean isFault = value.kind() == Violation.Kind.WRONG_FAULT;
        return isErrno || isFault ? OptionalLong.of(value.found()) : OptionalLong.empty();
    }

    /** Tries the failing program with these steps in place of its own. Returns whether it was adopted. */
    private boolean attemptSteps(List<Step> steps) {
        return attempt(Program.of(program.setup(), steps));
    }

    /** Tries to do without the earlier programs: without all of them, and then without each. */
    private void dropEarlierPrograms() {
        // A failure that names no call, such as a leak, may come from any of the programs. Try each earlier program as
        // the failing program, without the programs after it.
        for (int i = 0; !failureNamesCall() && i < earlier.size(); i++) {
            attempt(earlier.subList(0, i), earlier.get(i));
        }
        if (earlier.isEmpty() || attempt(List.of(), program)) {
            return;
        }
        for (int i = earlier.size() - 1; i >= 0; i--) {
            // This earlier program may have damaged the swap device, and the kernel may crash only at the next swapoff.
            // So try this earlier program as the only program, with a swapoff at its end.
            if (failure.crashed() && attempt(List.of(), withFinalSwapoff(earlier.get(i)))) {
                return;
            }
            // Otherwise try to do without this program.
            List<Program> fewer = new ArrayList<>(earlier);
            fewer.remove(i);
            attempt(fewer, program);
        }
    }

    /** Returns a program that ends with a swapoff of the device that its setup has chosen. */
    private static Program withFinalSwapoff(Program original) {
        List<Call> calls = new ArrayList<>(original.calls());
        // The setup is itself a Call. as() makes a call of another type with the same arguments, here the device.
        calls.add(original.setup().as(CallType.SWAPOFF));
        return new Program(original.setup(), calls);
    }

    /** Drops the needless steps of each earlier program. */
    private void shrinkEarlierPrograms() {
        for (int i = 0; i < earlier.size(); i++) {
            int index = i;
            dropSteps(() -> earlier.get(index), shorter -> {
                List<Program> edited = new ArrayList<>(earlier);
                edited.set(index, shorter.defined());
                return attempt(edited, program);
            });
        }
    }

    /** Drops the calls after the failing call. */
    private void cutAfterFailure() {
        if (failureNamesCall()) {
            attempt(ProgramSlice.through(program, failure.call()));
        }
    }

    /**
     * For a failure that names no call, such as a leak, finds the shortest failing prefix of the program by binary
     * search. The last call of that prefix is the cause. Then drops the calls that cannot have affected the pages of
     * the cause.
     */
    private void cutAfterCause() {
        // This is the lower bound of the search. The upper bound is the length of the program itself, since a failing
        // prefix is adopted as the new program.
        int longestPassingPrefix = 0;
        while (!failureNamesCall() && program.steps().size() - longestPassingPrefix > 1) {
            int middle = (longestPassingPrefix + program.steps().size()) / 2;
            if (!attemptSteps(program.steps().subList(0, middle))) {
                longestPassingPrefix = middle;
            }
        }
        if (!failureNamesCall() && !program.calls().isEmpty()) {
            Call cause = program.calls().get(program.calls().size() - 1);
            attempt(ProgramSlice.of(program, cause.range()));
        }
    }

    /**
     * Keeps only the calls that may have affected the failing pages. These are the page with the wrong value or, if the
     * failure has no wrong value, all pages of the failing call.
     */
    private void dropOtherPages() {
        Violation.Mismatch mismatch = failure.mismatch();
        if (failureNamesCall()) {
            Range range = program.calls().get(failure.call() - 1).range();
            attempt(ProgramSlice.of(program, mismatch == null ? range : range.page(mismatch.page())));
        }
    }

    /**
     * Removes the races and injections from the calls with an index in {@code [from, to)}. If the program then passes,
     * each half of the range is tried separately. This helps later edits: racing calls can only be dropped together,
     * and races and injections make a failure depend on timing.
     */
    private void dropRacesAndInjections(int from, int to) {
        List<Call> calls = new ArrayList<>(program.calls());
        if (to > calls.size()) {
            // The program has become shorter meanwhile.
            return;
        }
        calls.subList(from, to).replaceAll(Shrinker::withoutRaceAndInjection);
        if (calls.equals(program.calls()) || attempt(new Program(program.setup(), calls))) {
            return;
        }
        if (to - from > 1) {
            int middle = (from + to) / 2;
            dropRacesAndInjections(from, middle);
            dropRacesAndInjections(middle, to);
        }
    }

    private static Call withoutRaceAndInjection(Call call) {
        return reset(reset(call, Arg.RACE), Arg.FAIL_NTH);
    }

    /**
     * Drops the calls that the {@link CallTable} marks as slow. This is done early, because one slow call would cost as
     * much as all other calls together in each later attempt.
     */
    private void dropSlowCalls() {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.removeIf(step -> step.calls().stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.SLOW)));
        attemptSteps(steps);
    }

    /** In a long program, drops all calls of one type at a time. The mmaps, the races and the last step stay. */
    private void dropWholeCallTypes() {
        List<CallType> types = program.calls().stream()
                .map(Call::type)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .toList();
        for (CallType type : types) {
            List<Step> steps = new ArrayList<>(program.steps());
            if (type != CallType.MMAP && steps.size() > MANY_STEPS) {
                steps.subList(0, steps.size() - 1)
                        .removeIf(step -> !step.race() && step.first().type() == type);
                attemptSteps(steps);
            }
        }
    }

    /**
     * Drops chunks of consecutive steps: halves of the program first, then quarters, and so on down to single steps.
     *
     *
     * @param current gives the program as it is now, which changes whenever a shorter program is adopted
     * @param tryShorter runs a shorter program, adopts it if it fails, and returns whether it was adopted
     */
    private void dropSteps(Supplier<Program> current, Predicate<Program> tryShorter) {
        for (int chunk = Math.max(1, current.get().steps().size() / 2); chunk > 0; chunk /= 2) {
            // The first step maps the memory that all others use, so it is only dropped alone.
            int start = chunk == 1 ? 0 : 1;
            while (start < current.get().steps().size()) {
                List<Step> steps = new ArrayList<>(current.get().steps());
                steps.subList(start, Math.min(steps.size(), start + chunk)).clear();
                // If the chunk is dropped for good, the next chunk moves up to the same start.
                if (!tryShorter.test(Program.of(current.get().setup(), steps))) {
                    start += chunk;
                }
            }
        }
    }

    /** Drops each fork and each call that moves pages. The later calls then use the parent, or the old address. */
    private void dropMovesAndForks() {
        for (int i = 0; i < program.calls().size(); i++) {
            Call dropped = program.calls().get(i);
            boolean movesPages = dropped.type().takes(Arg.TO);
            if (dropped.type() == CallType.FORK || movesPages) {
                List<Call> calls = new ArrayList<>(program.calls());
                calls.remove(i);
                calls.subList(i, calls.size()).replaceAll(call -> redirected(call, dropped));
                attempt(new Program(program.setup(), calls));
            }
        }
    }

    /**
     * Adapts a later call to the removal of a fork or a move. A call of the forked child is now made by the parent. A
     * call on the moved pages now uses their old address.
     */
    private static Call redirected(Call call, Call dropped) {
        if (dropped.type() == CallType.FORK) {
            return call.mm() == dropped.get(Arg.CHILD) ? call.with(Arg.MM, dropped.mm()) : call;
        }
        if (!call.range().overlaps(dropped.destination())) {
            return call;
        }
        int distanceMoved = dropped.get(Arg.TO) - dropped.va();
        return call.with(Arg.VA, call.va() - distanceMoved);
    }

    /** Tries the edits that make calls simpler, without dropping any. */
    private void simplify() {
        // Replace reclaim first. Many settings and mappings matter only because they affect which pages reclaim
        // chooses. Once reclaim is gone, the later edits can remove them.
        replaceReclaimByPageout();
        resetArguments();
        enableMteAtMmap();
        simplifyEachCall();
        trimAddressSpace();
    }

    /** Replaces each kind of reclaim by an {@code MADV_PAGEOUT} of all pages, whose effect is predictable. */
    private void replaceReclaimByPageout() {
        int allPages = program.setup().get(Arg.PAGES);
        attempt(mapSetupAndCalls(
                call -> isReclaim(call) ? call.as(CallType.PAGEOUT).with(Arg.LEN, allPages) : call));
    }

    /**
     * Whether a call is a kind of reclaim. The {@link CallTable} names a simpler type for each type of call, and for
     * all kinds of reclaim that type is {@code RECLAIM}.
     */
    private static boolean isReclaim(Call call) {
        return CallTable.row(call.type()).simpler() == CallType.RECLAIM;
    }

    /**
     * Resets one argument at a time, in all calls together. The number of pages is left to {@link #trimAddressSpace},
     * and a delay is reset only together with its race or signal.
     */
    private void resetArguments() {
        for (Arg arg : Arg.values()) {
            if (arg != Arg.PAGES && arg != Arg.DELAY && program.uses(arg)) {
                attempt(mapSetupAndCalls(call -> reset(call, arg)));
            }
        }
    }

    /**
     * Resets the settings of all setups: together, and then one by one. These few runs are made even when the budget is
     * spent, since one needless setting can rule out a short C reproducer.
     */
    private void resetSettings() {
        List<Arg> settings =
                CallType.SETUP.args().stream().filter(arg -> arg != Arg.PAGES).toList();
        attemptWithDefaults(settings);
        settings.forEach(setting -> attemptWithDefaults(List.of(setting)));
    }

    /** Tries all programs with these settings at their defaults. */
    private void attemptWithDefaults(List<Arg> settings) {
        if (!shouldGiveUp()) {
            attemptIgnoringBudget(
                    earlier.stream()
                            .map(before -> withDefaults(settings, before))
                            .toList(),
                    withDefaults(settings, program));
        }
    }

    /** Returns a program with these settings of its setup at their defaults. */
    private static Program withDefaults(List<Arg> settings, Program original) {
        Call setup = original.setup();
        for (Arg setting : settings) {
            setup = setup.with(setting, setting.min());
        }
        return setup.equals(original.setup()) ? original : new Program(setup, original.calls()).defined();
    }

    /** Lets each mmap set {@code PROT_MTE} instead of a later mprotect, which may then become needless. */
    private void enableMteAtMmap() {
        boolean usesMte = program.uses(Arg.MTE);
        attempt(mapSetupAndCalls(call -> switch (call.type()) {
            case MMAP -> call.with(Arg.MTE, usesMte);
            case MPROTECT -> call.with(Arg.MTE, false);
            default -> call;
        }));
    }

    /**
     * Replaces each call by a simpler variant, from the last call backwards, for as long as some variant still fails.
     */
    private void simplifyEachCall() {
        for (int i = program.calls().size() - 1; i >= 0; i--) {
            boolean hasShrunk = true;
            while (hasShrunk && i < program.calls().size()) {
                int index = i;
                // anyMatch() stops at the first variant that is adopted in place of the call.
                hasShrunk = simplerVariants(program.calls().get(i)).stream()
                        .anyMatch(call -> attempt(program.with(index, old -> call)));
            }
        }
    }

    /** Reduces the setup's number of pages to what the calls use. */
    private void trimAddressSpace() {
        int pages = program.calls().stream().mapToInt(Call::pagesNeeded).max().orElse(1);
        attempt(mapSetupAndCalls(call -> call.with(Arg.PAGES, pages)));
    }

    /**
     * The simpler forms of a call: with one argument reset, on each half of its range, with a race of only two calls,
     * and as a simpler type of call.
     */
    private static List<Call> simplerVariants(Call call) {
        List<Call> calls = new ArrayList<>();
        for (Arg arg : call.type().args()) {
            if (call.has(arg) && !WHERE_AND_WHEN.contains(arg)) {
                calls.add(reset(call, arg));
            }
        }
        int half = call.len() / 2;
        Call lowerHalf = call.with(Arg.LEN, call.len() - half);
        Call upperHalf = lowerHalf.with(Arg.VA, call.va() + half);
        // The value of RACE is the number of following calls that run in a second thread.
        Call withOneRacingCall = call.with(Arg.RACE, Math.min(1, call.get(Arg.RACE)));
        Call ofSimplerType = call.as(CallTable.row(call.type()).simpler());
        calls.addAll(List.of(lowerHalf, upperHalf, withOneRacingCall, ofSimplerType));
        return calls;
    }

    /**
     * Sets an argument to its simplest value. That is normally its minimum. Stored data and tags become 1 instead,
     * since a stored 0 could not be told from a lost value. The delay only times a race or a SIGKILL, so a call that
     * has neither also loses its delay.
     */
    private static Call reset(Call call, Arg arg) {
        boolean isStoredValue = arg == Arg.DATA || arg == Arg.TAG;
        Call simpler = call.with(arg, isStoredValue ? Math.min(1, call.get(arg)) : arg.min());
        boolean needsDelay = simpler.has(Arg.RACE) || simpler.has(Arg.KILL);
        return needsDelay ? simpler : simpler.with(Arg.DELAY, 0);
    }

    /** Returns the program with a change applied to its setup and to each call. */
    private Program mapSetupAndCalls(UnaryOperator<Call> change) {
        return new Program(
                change.apply(program.setup()),
                program.calls().stream().map(change).toList());
    }
}
