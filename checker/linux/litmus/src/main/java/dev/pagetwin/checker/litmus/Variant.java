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
 * One way to run a case on a real kernel, such as with one failed allocation or on two CPUs. It may add or reorder
 * calls.
 *
 * @param callNumbers for each call of the test, its position in {@code program}, from 1; empty if no outcome is
 *     reported
 * @param sweptDelayCall the index in {@code program}, from 0, of the call with {@code delay=*}; or
 *     {@link Program#NO_CALL}
 */
public record Variant(Program program, List<Integer> callNumbers, int sweptDelayCall) {
    /** Adds {@code unchecked=yes} if a call is undefined. Null if a kernel cannot run the program even then. */
    public static @Nullable Program runnableFormOrNull(Program program) {
        if (program.withoutUndefinedCalls().equals(program)) {
            return program;
        }
        Program unchecked = program.asUnchecked();
        return unchecked.withoutUndefinedCalls().equals(unchecked) ? unchecked : null;
    }

    /**
     * A call that is invisible to the process may return any result. With {@code unchecked=yes}, only fork is retried.
     */
    public static boolean isRetriedAfterInjectedFailure(Program program, Call call) {
        return call.has(Arg.FAIL_NTH)
                && !call.type().isInvisibleToProcess()
                && (!program.uses(Arg.UNCHECKED) || call.type() == CallType.FORK);
    }

    public static Variant asWritten(Program program) {
        return exactly(Objects.requireNonNullElse(runnableFormOrNull(program), program));
    }

    public static Variant exactly(Program program) {
        return new Variant(
                program,
                IntStream.rangeClosed(1, program.calls().size()).boxed().toList(),
                Program.NO_CALL);
    }

    /** Runs the program without races, and only looks for failures. */
    public static Variant withoutOutcome(Program program) {
        return new Variant(withoutRaces(program), List.of(), Program.NO_CALL);
    }

    /** A call during which the process is killed stays unchanged. */
    public static Program withoutRaces(Program program) {
        return program.map(call -> call.has(Arg.KILL)
                ? call
                : call.with(Arg.RACE, 0).with(Arg.DELAY, 0).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
    }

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
