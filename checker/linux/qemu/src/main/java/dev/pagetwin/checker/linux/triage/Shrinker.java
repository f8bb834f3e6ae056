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

/** Shrinks a failing program by delta debugging, keeping its failure the same. */
public final class Shrinker {
    /** The work on one failure, in calls: see {@link Runner#cost()}. */
    private static final long BUDGET = 50_000;

    private static final long BUDGET_IF_KNOWN = 2500;

    /** A kernel that spins is slow to emulate, and does so until the watchdog ends it. This allows two such runs. */
    private static final long BUDGET_IF_STALL = 12_000;

    /** In a program with fewer calls, an edit that loses a race is tried with {@link #RACE_SHIFTS}. */
    private static final int MAX_RETIMED_CALLS = 40;

    /** How far an edit tends to move the window of a race, in instructions. */
    private static final List<Integer> RACE_SHIFTS = List.of(-250, 250, -700, 700, 1800);

    /** A program with more steps first loses whole types of calls. */
    private static final int MANY_STEPS = 24;

    private final Runner runner;
    private final Capabilities kernel;
    private final Stop stop;
    /** Runs a candidate, and returns its failure or null. */
    private final Function<Finding, @Nullable Finding> test;

    private final Predicate<Finding> known;
    private final long costAtStart;
    private final Set<List<Program>> tried = new HashSet<>();

    /** The candidates that have failed, the smallest first. */
    private final Deque<Finding> failing = new ArrayDeque<>();

    private List<Program> earlier;
    private Program program;
    private Failure failure;

    private Shrinker(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Function<Finding, @Nullable Finding> test,
            Predicate<Finding> known) {
        this.runner = runner;
        this.kernel = kernel;
        this.stop = stop;
        this.test = test;
        this.known = known;
        this.costAtStart = runner.cost();
        this.earlier = start.earlier();
        this.program = start.program();
        this.failure = start.failure();
    }

    /**
     * The smallest finding that was reached within a fixed amount of work, or until {@code stop}. The result
     * reproduces.
     *
     * @param start a finding that repeats
     * @param wanted a further condition on each smaller finding
     * @param known whether a finding looks like a known bug, which deserves much less work
     */
    public static Finding shrink(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Predicate<Finding> wanted,
            Predicate<Finding> known) {
        int readings = start.readingsOn(runner);
        Function<Finding, @Nullable Finding> test = candidate -> {
            Finding found = candidate.in(candidate.runOn(runner, readings));
            return found != null && wanted.test(found) ? found : null;
        };
        return new Shrinker(runner, kernel, stop, start, test, known).smallest(start);
    }

    /** Shrinks with a test of the caller's, which gives the failure as a candidate has it, or null. */
    static Finding shrink(
            Runner runner, Capabilities kernel, Stop stop, Finding start, Function<Finding, @Nullable Finding> test) {
        return new Shrinker(runner, kernel, stop, start, test, unused -> false).smallest(start);
    }

    private Finding smallest(Finding start) {
        cutAfterFailure();
        dropEarlier();
        dropSlow();
        // Before any call is dropped, which could leave only a bug on an error path of the base.
        attempt(mapped(call -> reset(reset(call, Arg.RACE), Arg.FAIL_NTH)));
        dropOtherPages();
        cutAfterCause();
        dropRacesAndInjections(0, program.calls().size());
        dropTypes();
        int before;
        do {
            before = size();
            dropSteps(() -> program, this::attempt);
            simplify();
            dropMovesAndForks();
            dropEarlier();
            shrinkEarlier();
        } while (size() < before);
        resetSettings();
        // A cache that is still filling passes for a leak in a few runs.
        for (Finding candidate : failing) {
            Finding confirmed = stalls() ? candidate : candidate.repeatedOn(runner);
            if (confirmed != null) {
                return confirmed;
            }
        }
        return start;
    }

    private boolean stalls() {
        return failure.kind() == Failure.Kind.STALL;
    }

    private int size() {
        return earlier.stream().mapToInt(before -> 1 + before.calls().size()).sum()
                + program.calls().size();
    }

    private boolean attempt(Program edited) {
        return attempt(earlier, edited);
    }

    /** Runs a candidate, and adopts it if it still fails. Returns whether it was adopted. */
    private boolean attempt(List<Program> before, Program edited) {
        return !isOutOfBudget() && attemptAtAnyCost(before, edited);
    }

    private boolean attemptAtAnyCost(List<Program> before, Program edited) {
        Finding candidate = new Finding(before, edited.defined(), failure);
        boolean unchanged = before.equals(earlier) && candidate.program().equals(program);
        if (unchanged || !canRun(candidate) || !tried.add(candidate.programs())) {
            return false;
        }
        return fails(candidate) || failsWithShiftedRace(candidate);
    }

    private boolean isOutOfBudget() {
        return isAbandoned() || runner.cost() - costAtStart > (stalls() ? BUDGET_IF_STALL : BUDGET);
    }

    private boolean isAbandoned() {
        return stop.requested()
                || runner.cost() - costAtStart > BUDGET_IF_KNOWN && known.test(new Finding(earlier, program, failure));
    }

    private boolean canRun(Finding candidate) {
        Program last = candidate.program();
        Call boot = Runner.bootSettings(last.setup());
        return !last.calls().isEmpty()
                && kernel.lacks(last) == null
                && candidate.earlier().stream()
                        .allMatch(before -> Runner.bootSettings(before.setup()).equals(boot));
    }

    /**
     * An edit moves the window of a race a little. That is worth following if it shortens a program that is short
     * already.
     */
    private boolean failsWithShiftedRace(Finding candidate) {
        List<Call> calls = candidate.program().calls();
        int lastRace = IntStream.range(0, calls.size())
                .filter(i -> calls.get(i).has(Arg.RACE))
                .max()
                .orElse(-1);
        boolean shorter =
                calls.size() < program.calls().size() || candidate.earlier().size() < earlier.size();
        if (lastRace < 0 || calls.size() >= MAX_RETIMED_CALLS || !shorter) {
            return false;
        }
        for (int shift : RACE_SHIFTS) {
            int delay =
                    Math.max(0, Math.min(Arg.DELAY.max(), calls.get(lastRace).get(Arg.DELAY) + shift));
            if (fails(candidate.with(candidate.program().with(lastRace, call -> call.with(Arg.DELAY, delay))))) {
                return true;
            }
        }
        return false;
    }

    private boolean fails(Finding candidate) {
        Finding found = test.apply(candidate);
        if (found == null || !refusal(found.failure()).equals(refusal(failure))) {
            return false;
        }
        failing.push(found);
        earlier = found.earlier();
        program = found.program();
        failure = found.failure();
        cutAfterFailure();
        return true;
    }

    /**
     * The errno or the fault with which a call has wrongly failed, or else nothing. Two such failures have one title,
     * but an EINVAL is not the bug that an ENOMEM is.
     */
    private static OptionalLong refusal(Failure failure) {
        Violation.Mismatch value = failure.mismatch();
        if (value == null) {
            return OptionalLong.empty();
        }
        boolean isErrno = value.kind() == Violation.Kind.WRONG_RESULT && value.found() < 0;
        boolean isFault = value.kind() == Violation.Kind.WRONG_FAULT;
        return isErrno || isFault ? OptionalLong.of(value.found()) : OptionalLong.empty();
    }

    private boolean attemptSteps(List<Step> steps) {
        return attempt(Program.of(program.setup(), steps));
    }

    private void dropEarlier() {
        // A failure that shows only after a batch may come from any of its programs.
        for (int i = 0; failure.call() == 0 && i < earlier.size(); i++) {
            attempt(earlier.subList(0, i), earlier.get(i));
        }
        if (earlier.isEmpty() || attempt(List.of(), program)) {
            return;
        }
        for (int i = earlier.size() - 1; i >= 0; i--) {
            // The kernel may notice only at the next swapoff what a program has left on the swap device.
            Program culprit = earlier.get(i);
            List<Call> calls = new ArrayList<>(culprit.calls());
            calls.add(culprit.setup().as(CallType.SWAPOFF));
            if (failure.crashed() && attempt(List.of(), new Program(culprit.setup(), calls))) {
                return;
            }
            List<Program> fewer = new ArrayList<>(earlier);
            fewer.remove(i);
            attempt(fewer, program);
        }
    }

    private void shrinkEarlier() {
        for (int i = 0; i < earlier.size(); i++) {
            int index = i;
            dropSteps(() -> earlier.get(index), shorter -> {
                List<Program> edited = new ArrayList<>(earlier);
                edited.set(index, shorter.defined());
                return attempt(edited, program);
            });
        }
    }

    private void cutAfterFailure() {
        if (failure.call() > 0) {
            attempt(ProgramSlice.through(program, failure.call()));
        }
    }

    /** A leak, or a complaint at exit, names no call. The shortest prefix that fails ends with the one to blame. */
    private void cutAfterCause() {
        for (int passing = 0; failure.call() == 0 && program.steps().size() - passing > 1; ) {
            int middle = (passing + program.steps().size()) / 2;
            if (!attemptSteps(program.steps().subList(0, middle))) {
                passing = middle;
            }
        }
        if (failure.call() == 0 && !program.calls().isEmpty()) {
            attempt(ProgramSlice.of(
                    program, program.calls().get(program.calls().size() - 1).range()));
        }
    }

    private void dropOtherPages() {
        Violation.Mismatch mismatch = failure.mismatch();
        if (failure.call() > 0) {
            Range range = program.calls().get(failure.call() - 1).range();
            attempt(ProgramSlice.of(program, mismatch == null ? range : range.page(mismatch.page())));
        }
    }

    /** Takes the races and injected failures that play no part out, as they tie steps together and shift the timing. */
    private void dropRacesAndInjections(int from, int to) {
        List<Call> calls = new ArrayList<>(program.calls());
        if (to <= calls.size()) {
            calls.subList(from, to).replaceAll(call -> reset(reset(call, Arg.RACE), Arg.FAIL_NTH));
            if (!calls.equals(program.calls()) && !attempt(new Program(program.setup(), calls)) && to - from > 1) {
                dropRacesAndInjections(from, (from + to) / 2);
                dropRacesAndInjections((from + to) / 2, to);
            }
        }
    }

    /** Drops the slow calls. One of them costs as much as all others together, in each later attempt. */
    private void dropSlow() {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.removeIf(step -> step.calls().stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.SLOW)));
        attemptSteps(steps);
    }

    private void dropTypes() {
        for (CallType type : program.calls().stream()
                .map(Call::type)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .toList()) {
            List<Step> steps = new ArrayList<>(program.steps());
            if (type != CallType.MMAP && steps.size() > MANY_STEPS) {
                steps.subList(0, steps.size() - 1)
                        .removeIf(step -> !step.race() && step.first().type() == type);
                attemptSteps(steps);
            }
        }
    }

    /** The first step maps the memory that all others use, so it is only dropped alone. */
    private void dropSteps(Supplier<Program> current, Predicate<Program> attempt) {
        for (int size = Math.max(1, current.get().steps().size() / 2); size > 0; size /= 2) {
            for (int at = size == 1 ? 0 : 1; at < current.get().steps().size(); ) {
                List<Step> steps = new ArrayList<>(current.get().steps());
                steps.subList(at, Math.min(steps.size(), at + size)).clear();
                if (!attempt.test(Program.of(current.get().setup(), steps))) {
                    at += size;
                }
            }
        }
    }

    /** Drops a move or a fork, and lets the later calls use its source. */
    private void dropMovesAndForks() {
        for (int i = 0; i < program.calls().size(); i++) {
            Call dropped = program.calls().get(i);
            if (dropped.type() == CallType.FORK || dropped.type().takes(Arg.TO)) {
                List<Call> calls = new ArrayList<>(program.calls());
                calls.remove(i);
                calls.subList(i, calls.size()).replaceAll(call -> redirected(call, dropped));
                attempt(new Program(program.setup(), calls));
            }
        }
    }

    private static Call redirected(Call call, Call dropped) {
        if (dropped.type() == CallType.FORK) {
            return call.mm() == dropped.get(Arg.CHILD) ? call.with(Arg.MM, dropped.mm()) : call;
        }
        return call.range().overlaps(dropped.destination())
                ? call.with(Arg.VA, call.va() - dropped.get(Arg.TO) + dropped.va())
                : call;
    }

    private void simplify() {
        // First, since settings and mappings may matter only for the pages that reclaim happens to choose.
        replaceReclaimByPageout();
        resetArguments();
        tagFromTheStart();
        simplifyEachCall();
        trimAddressSpace();
    }

    private void replaceReclaimByPageout() {
        attempt(mapped(call -> CallTable.row(call.type()).simpler() == CallType.RECLAIM
                ? call.as(CallType.PAGEOUT).with(Arg.LEN, program.setup().get(Arg.PAGES))
                : call));
    }

    /** Resets one argument at a time, in all calls together. */
    private void resetArguments() {
        for (Arg arg : Arg.values()) {
            if (arg != Arg.PAGES && arg != Arg.DELAY && program.uses(arg)) {
                attempt(mapped(call -> reset(call, arg)));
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
        attemptWithout(settings);
        settings.forEach(setting -> attemptWithout(List.of(setting)));
    }

    private void attemptWithout(List<Arg> settings) {
        if (!isAbandoned()) {
            attemptAtAnyCost(
                    earlier.stream().map(before -> without(settings, before)).toList(), without(settings, program));
        }
    }

    private static Program without(List<Arg> settings, Program original) {
        Call setup = original.setup();
        for (Arg setting : settings) {
            setup = setup.with(setting, setting.min());
        }
        return setup.equals(original.setup()) ? original : new Program(setup, original.calls()).defined();
    }

    /** Moves {@code PROT_MTE} from mprotect to mmap. */
    private void tagFromTheStart() {
        attempt(mapped(call -> call.type() == CallType.MMAP || call.type() == CallType.MPROTECT
                ? call.with(Arg.MTE, call.type() == CallType.MMAP && program.uses(Arg.MTE))
                : call));
    }

    private void simplifyEachCall() {
        for (int i = program.calls().size() - 1; i >= 0; i--) {
            boolean simpler = true;
            while (simpler && i < program.calls().size()) {
                int index = i;
                simpler = simpler(program.calls().get(i)).stream()
                        .anyMatch(call -> attempt(program.with(index, old -> call)));
            }
        }
    }

    private void trimAddressSpace() {
        int pages = program.calls().stream()
                .mapToInt(Call::pagesNeeded)
                .max()
                .orElse(1);
        attempt(mapped(call -> call.with(Arg.PAGES, pages)));
    }

    private static List<Call> simpler(Call call) {
        List<Call> calls = new ArrayList<>();
        for (Arg arg : call.type().args()) {
            if (call.has(arg) && arg != Arg.DELAY && arg != Arg.VA && arg != Arg.TO && arg != Arg.CHILD) {
                calls.add(reset(call, arg));
            }
        }
        int half = call.len() / 2;
        calls.add(call.with(Arg.LEN, call.len() - half));
        calls.add(call.with(Arg.LEN, call.len() - half).with(Arg.VA, call.va() + half));
        calls.add(call.with(Arg.RACE, Math.min(1, call.get(Arg.RACE))));
        calls.add(call.as(CallTable.row(call.type()).simpler()));
        return calls;
    }

    /** Data and tags become 1, not 0, as 0 is what a lost value reads. */
    private static Call reset(Call call, Arg arg) {
        Call plain = call.with(arg, arg == Arg.DATA || arg == Arg.TAG ? Math.min(1, call.get(arg)) : arg.min());
        return plain.has(Arg.RACE) || plain.has(Arg.KILL) ? plain : plain.with(Arg.DELAY, 0);
    }

    private Program mapped(UnaryOperator<Call> change) {
        return new Program(
                change.apply(program.setup()),
                program.calls().stream().map(change).toList());
    }
}
