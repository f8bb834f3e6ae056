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
 * One way to run a case of a litmus test on a real kernel. A case has several variants: for each value of
 * {@code fail-nth=*}, for each role of the threads in a race, and for one or two CPUs. A variant may add or reorder
 * calls.
 *
 * @param callNumbers for each call of the case, its number in {@code program}, from 1. Empty if the run gives no
 *     outcome
 * @param sweptDelayCall the index of the call with {@code delay=*}, or {@link Program#NO_CALL}
 */
public record Variant(Program program, List<Integer> callNumbers, int sweptDelayCall) {
    /**
     * Returns the program in a form that a kernel can run: as it is if the specification defines all of it, else with
     * {@code unchecked=yes}. Null if that does not help either.
     */
    public static @Nullable Program runnableFormOrNull(Program program) {
        if (program.withoutUndefinedCalls().equals(program)) {
            return program;
        }
        Program unchecked = program.asUnchecked();
        return unchecked.withoutUndefinedCalls().equals(unchecked) ? unchecked : null;
    }

    /** Whether a call is made a second time if its injected allocation failure has made it fail. */
    public static boolean isRetriedAfterInjectedFailure(Program program, Call call) {
        return call.has(Arg.FAIL_NTH)
                && !call.type().isInvisibleToProcess()
                && (!program.uses(Arg.UNCHECKED) || call.type() == CallType.FORK);
    }

    /** A program as the file has it, with no delay to sweep. */
    public static Variant asWritten(Program program) {
        return exactly(Objects.requireNonNullElse(runnableFormOrNull(program), program));
    }

    /** A program with nothing added or moved. */
    public static Variant exactly(Program program) {
        return new Variant(
                program,
                IntStream.rangeClosed(1, program.calls().size()).boxed().toList(),
                Program.NO_CALL);
    }

    /** A program without its races. Its runs are checked for violations, but add no outcome to the test's table. */
    public static Variant withoutOutcome(Program program) {
        return new Variant(withoutRaces(program), List.of(), Program.NO_CALL);
    }

    /** A program with its calls one after the other. */
    public static Program withoutRaces(Program program) {
        return program.map(call -> call.has(Arg.KILL)
                ? call
                : call.with(Arg.RACE, 0).with(Arg.DELAY, 0).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
    }

    /** The calls before the preempted one. */
    public Program callsBeforeSweptDelay() {
        return program.firstCalls(sweptDelayCall);
    }

    public boolean hasOutcome() {
        return !callNumbers.isEmpty();
    }

    public Program withDelay(int delay) {
        return program.with(sweptDelayCall, call -> call.with(Arg.DELAY, delay));
    }
}
