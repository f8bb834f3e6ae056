package dev.pagetwin.checker.kernel.triage;

import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Range;
import dev.pagetwin.spec.syscall.Step;
import dev.pagetwin.spec.syscall.Violation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Shrinks a failing program by delta debugging, keeping the title of its failure. */
public final class Shrinker {
    /** In calls: see {@link Runner#cost()}. */
    private static final long BUDGET = 50_000;

    private static final long BUDGET_IF_KNOWN = 2500;
    private static final int LEAK_REPEATS = 3;
    private static final int RUNS_IF_FLAKY = 3;

    private final Runner runner;
    private final Capabilities kernel;
    private final Stop stop;
    private final Predicate<Finding> known;
    private final long costAtStart;
    private final Set<Program> tried = new HashSet<>();
    private Program program;
    private Failure failure;
    private int runs = 1;

    private Shrinker(Runner runner, Capabilities kernel, Stop stop, Finding start, Predicate<Finding> known) {
        this.known = known;
        this.runner = runner;
        this.kernel = kernel;
        this.stop = stop;
        this.costAtStart = runner.cost();
        this.program = start.program();
        this.failure = start.failure();
    }

    /** The smallest failing program that was reached within a fixed amount of work, or until {@code stop}. */
    public static Finding shrink(Runner runner, Capabilities kernel, Stop stop, Finding start) {
        return shrink(runner, kernel, stop, start, any -> false);
    }

    /** The same, but with much less work for as long as the failure looks like a known one. */
    public static Finding shrink(
            Runner runner, Capabilities kernel, Stop stop, Finding start, Predicate<Finding> known) {
        Shrinker shrinker = new Shrinker(runner, kernel, stop, start, known);
        shrinker.cutAfterFailure();
        if (!shrinker.calibrate()) {
            return new Finding(shrinker.program, shrinker.failure);
        }
        shrinker.slice();
        shrinker.locate();
        shrinker.calm(0, shrinker.program.calls().size());
        shrinker.dropTypes();
        Program before;
        do {
            before = shrinker.program;
            shrinker.dropSteps();
            shrinker.simplify();
            shrinker.shortCircuit();
        } while (shrinker.program.calls().size() < before.calls().size());
        return new Finding(shrinker.program, shrinker.failure);
    }

    /** A failure that depends on which page frames it gets needs several runs. Returns whether it comes back at all. */
    private boolean calibrate() {
        if (failure.mismatch() == null || failure.crashed() || fails(program) && fails(program)) {
            return true;
        }
        runs = RUNS_IF_FLAKY;
        return IntStream.range(0, 3 * runs).anyMatch(run -> fails(program)) || program.uses(Arg.RACE);
    }

    private boolean attempt(Program edited) {
        long spent = runner.cost() - costAtStart;
        if (spent > BUDGET
                || spent > BUDGET_IF_KNOWN && known.test(new Finding(program, failure))
                || stop.requested()) {
            return false;
        }
        Program candidate = edited.defined();
        if (candidate.calls().isEmpty()
                || candidate.equals(program)
                || kernel.lacks(candidate) != null
                || !tried.add(candidate)) {
            return false;
        }
        if (IntStream.range(0, runs).anyMatch(run -> fails(candidate))) {
            return true;
        }
        // An edit moves the window of a race a little. That is worth following in a short program.
        List<Call> calls = candidate.calls();
        int race = IntStream.range(0, calls.size())
                .filter(i -> calls.get(i).has(Arg.RACE))
                .max()
                .orElse(-1);
        return race >= 0
                && calls.size() < Math.min(40, program.calls().size())
                && IntStream.of(-250, 250, -700, 700, 1800)
                        .anyMatch(shift -> fails(candidate.with(
                                race, call -> call.with(Arg.DELAY, Math.max(0, call.get(Arg.DELAY) + shift)))));
    }

    private boolean fails(Program candidate) {
        Violation.Mismatch mismatch = failure.mismatch();
        if (mismatch != null
                && mismatch.kind() == Violation.Kind.WRONG_TAGS
                && candidate.setup().get(Arg.ORDER) < 7) {
            runner.run(Replayer.scribble(kernel, candidate.setup()));
        }
        if (failure.detail().contains("sys_swapoff")) {
            // What other candidates left on the swap device must not count for this one.
            runner.resetSwap(candidate.setup());
        }
        boolean leak = failure.source() == Failure.Source.LEAK;
        Failure found = (leak ? runner.runCheckingLeaks(candidate, LEAK_REPEATS) : runner.run(candidate)).failure();
        if (found == null || !found.title().equals(failure.title())) {
            return false;
        }
        program = candidate;
        failure = found;
        cutAfterFailure();
        return true;
    }

    private boolean attemptSteps(List<Step> steps) {
        return attempt(Program.of(program.setup(), steps));
    }

    /** Later calls cannot have caused a wrong observation, so this needs no run. */
    private void cutAfterFailure() {
        if (failure.call() > 0) {
            program = Slice.through(program, failure.call());
        }
    }

    /** A leak, or a complaint at exit, names no call. The shortest prefix that fails ends with the one to blame. */
    private void locate() {
        for (int passing = 0; failure.call() == 0 && program.steps().size() - passing > 1; ) {
            int middle = (passing + program.steps().size()) / 2;
            passing = attemptSteps(program.steps().subList(0, middle)) ? passing : middle;
        }
        if (failure.call() == 0) {
            attempt(Slice.of(
                    program, program.calls().get(program.calls().size() - 1).range()));
        }
    }

    private void slice() {
        Violation.Mismatch mismatch = failure.mismatch();
        if (failure.call() > 0) {
            Range range = program.calls().get(failure.call() - 1).range();
            attempt(Slice.of(program, mismatch == null ? range : range.page(mismatch.page())));
        }
    }

    /** Takes the races and injected failures that play no part out, as they tie steps together and shift the timing. */
    private void calm(int from, int to) {
        List<Call> calls = new ArrayList<>(program.calls());
        if (to <= calls.size()) {
            calls.subList(from, to).replaceAll(call -> reset(reset(call, Arg.RACE), Arg.FAIL_NTH));
            if (!calls.equals(program.calls()) && !attempt(new Program(program.setup(), calls)) && to - from > 1) {
                calm(from, (from + to) / 2);
                calm((from + to) / 2, to);
            }
        }
    }

    private void dropTypes() {
        // Each success costs a boot if the kernel crashes, so then the big cuts come first.
        if (failure.crashed()) {
            return;
        }
        for (CallType type : program.calls().stream()
                .map(Call::type)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .toList()) {
            List<Step> steps = new ArrayList<>(program.steps());
            if (type != CallType.MMAP && steps.size() > 24) {
                steps.subList(0, steps.size() - 1)
                        .removeIf(step -> !step.race() && step.first().type() == type);
                attemptSteps(steps);
            }
        }
    }

    /** The first step maps the memory that all others use, so it is only dropped alone. */
    private void dropSteps() {
        for (int size = Math.max(1, program.steps().size() / 2); size > 0; size /= 2) {
            for (int at = size == 1 ? 0 : 1; at < program.steps().size(); ) {
                List<Step> steps = new ArrayList<>(program.steps());
                steps.subList(at, Math.min(steps.size(), at + size)).clear();
                at += attemptSteps(steps) ? 0 : size;
            }
        }
    }

    /** Drops a move or a fork, and lets the later calls use its source. */
    private void shortCircuit() {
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
        for (Arg arg : Arg.values()) {
            if (arg != Arg.PAGES && arg != Arg.DELAY && program.uses(arg)) {
                attempt(mapped(call -> reset(call, arg)));
            }
        }
        attempt(mapped(call -> call.type() == CallType.MMAP || call.type() == CallType.MPROTECT
                ? call.with(Arg.MTE, call.type() == CallType.MMAP && program.uses(Arg.MTE))
                : call));
        for (int i = program.calls().size() - 1; i >= 0; i--) {
            boolean simpler = true;
            while (simpler && i < program.calls().size()) {
                int index = i;
                simpler = simpler(program.calls().get(i)).stream()
                        .anyMatch(call -> attempt(program.with(index, old -> call)));
            }
        }
        int pages = program.calls().stream()
                .mapToInt(call ->
                        Math.max(call.destination().end(), Math.max(call.va(), call.get(Arg.OFF)) + call.len()))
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
