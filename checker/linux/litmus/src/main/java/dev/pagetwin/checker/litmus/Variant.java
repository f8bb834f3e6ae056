package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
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
public record Variant(Program program, List<Integer> numbers, int preempted) {
    /** The program, unchecked if the specification leaves a race of it open. Null if the executor cannot run it. */
    public static @Nullable Program runnable(Program program) {
        if (program.defined().equals(program)) {
            return program;
        }
        Program unchecked = program.unchecked();
        return unchecked.defined().equals(unchecked) ? unchecked : null;
    }

    /** Whether the executor makes a call again if its injected failure has failed it. */
    public static boolean repeats(Program program, Call call) {
        return call.has(Arg.FAIL_NTH)
                && !call.type().invisible()
                && (!program.uses(Arg.UNCHECKED) || call.type() == CallType.FORK);
    }

    /** A program as the file has it, with no delay to sweep. */
    public static Variant asWritten(Program program) {
        return exactly(Objects.requireNonNullElse(runnable(program), program));
    }

    /** A program with nothing added or moved. */
    public static Variant exactly(Program program) {
        return new Variant(
                program,
                IntStream.rangeClosed(1, program.calls().size()).boxed().toList(),
                Litmus.NO_CALL);
    }

    /** A program without its races, which only the oracles judge. Its outcome is no outcome of the test. */
    public static Variant withoutOutcome(Program program) {
        return new Variant(inSequence(program), List.of(), Litmus.NO_CALL);
    }

    /** A program with its calls one after the other. */
    public static Program inSequence(Program program) {
        return program.map(call -> call.has(Arg.KILL)
                ? call
                : call.with(Arg.RACE, 0).with(Arg.DELAY, 0).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
    }

    /** The calls before the preempted one. */
    public Program path() {
        return program.first(preempted);
    }

    public boolean hasOutcome() {
        return !numbers.isEmpty();
    }

    public Program withDelay(int delay) {
        return program.with(preempted, call -> call.with(Arg.DELAY, delay));
    }
}
