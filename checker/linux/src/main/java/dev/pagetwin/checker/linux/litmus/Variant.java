package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.state.Race;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A case as the executor runs it: with one value of fail-nth, in one role, and on one or two CPUs.
 *
 * @param numbers where each call of the file is in the program, from 1
 * @param preempted the index from 0 of the call whose delay is swept, or -1
 */
record Variant(Program program, List<Integer> numbers, int preempted) {
    /** The program, unchecked if the specification leaves a race of it open. Null if the executor cannot run it. */
    static @Nullable Program runnable(Program program) {
        if (program.defined().equals(program)) {
            return program;
        }
        Program unchecked = program.unchecked();
        return unchecked.defined().equals(unchecked) ? unchecked : null;
    }

    /** Whether the executor makes a call again if its injected failure has failed it. */
    static boolean repeats(Program program, Call call) {
        return call.has(Arg.FAIL_NTH)
                && !call.type().invisible()
                && (!program.uses(Arg.UNCHECKED) || call.type() == CallType.FORK);
    }

    /** A program as the file has it, with no delay to sweep. */
    static Variant asWritten(Program program) {
        return new Variant(
                Objects.requireNonNullElse(runnable(program), program),
                IntStream.rangeClosed(1, program.calls().size()).boxed().toList(),
                Litmus.NO_CALL);
    }

    /** A program without its races, which only the oracles judge. Its outcome is no outcome of the test. */
    static Variant withoutOutcome(Program program) {
        return new Variant(inSequence(program), List.of(), Litmus.NO_CALL);
    }

    /** A program with its calls one after the other. */
    static Program inSequence(Program program) {
        return program.map(call -> call.has(Arg.KILL)
                ? call
                : call.with(Arg.RACE, 0).with(Arg.DELAY, 0).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
    }

    /**
     * Arranges a race for a sweep. Returns null if the executor cannot run it.
     *
     * @param first the index of the race's first call
     * @param role 0 for the race as written; n if its first call preempts the n-th of the second thread
     */
    static @Nullable Variant of(Program written, int first, int role, int cpus, Capabilities kernel) {
        List<Call> calls = new ArrayList<>(written.calls());
        // For each of those calls, its index in the file.
        List<Integer> order =
                new ArrayList<>(IntStream.range(0, calls.size()).boxed().toList());
        if (role > 0) {
            Call preempting = calls.remove(first).with(Arg.RACE, 0).with(Arg.DELAY, 0);
            int victim = first + role - 1;
            calls.set(
                    victim,
                    calls.get(victim).with(Arg.RACE, 1).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
            calls.add(victim + 1, preempting);
            order.add(first + role, order.remove(first));
        }
        calls.add(first, drain(written, calls.get(first).mm(), kernel));
        order.add(first, Litmus.NO_CALL);
        int added = written.uses(Arg.RACE) ? Race.FIRST_RACE.size() : 0;
        Program program = runnable(
                new Program(written.setup().with(Arg.CPUS, cpus), Race.FIRST_RACE.subList(0, added)).then(calls));
        List<Integer> numbers = IntStream.range(0, written.calls().size())
                .mapToObj(i -> added + order.indexOf(i) + 1)
                .toList();
        return program == null ? null : new Variant(program, numbers, numbers.get(first + role) - 1);
    }

    /** A call that drains the LRU batches, whose pages reclaim and migration do not see. move_pages() drains them even for a hole. */
    private static Call drain(Program program, int mm, Capabilities kernel) {
        int last = program.setup().get(Arg.PAGES) - 1;
        Call migrate = Call.of(CallType.MIGRATE).with(Arg.VA, last);
        boolean hole = !program.uses(Arg.WIDE)
                && program.calls().stream()
                        .allMatch(call ->
                                Math.max(call.range().end(), call.destination().end()) <= last);
        if (hole && kernel.lacks(program.setup(), migrate) == null) {
            return migrate.with(Arg.MM, mm);
        }
        return Call.of(CallType.OBSERVE).with(Arg.VIEW, "system").with(Arg.MM, mm);
    }

    /** The calls before the preempted one. */
    Program path() {
        return program.first(preempted);
    }

    boolean hasOutcome() {
        return !numbers.isEmpty();
    }

    Program withDelay(int delay) {
        return program.with(preempted, call -> call.with(Arg.DELAY, delay));
    }
}
