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
 * One way to run the program of a litmus test on a real kernel. A program can have several variants: one for each
 * allocation that is made to fail, one for each call of a race that can be preempted, and variants for one and for two
 * CPUs. A variant may add calls to the test's program, or reorder them.
 *
 * @param program the calls that really run
 * @param callNumbers for each call of the test, its position in {@code program}, counted from 1. For example, [3, 2]
 *     means that a call was added in front, and the test's two calls were swapped. Empty if the values that the calls
 *     observe are not reported
 * @param sweptDelayCall the index in {@code program}, counted from 0, of the call with {@code delay=*}; or
 *     {@link Program#NO_CALL}. That call is run many times, and is preempted after a different delay each time
 */
public record Variant(Program program, List<Integer> callNumbers, int sweptDelayCall) {
    /**
     * Returns the program in a form that a kernel can run, or null if there is no such form. If the specification
     * predicts the effect of every call, the program is returned unchanged. Otherwise it gets the setting
     * {@code unchecked=yes}, which permits more calls because their results are not checked against the specification.
     */
    public static @Nullable Program runnableFormOrNull(Program program) {
        if (program.withoutUndefinedCalls().equals(program)) {
            return program;
        }
        Program unchecked = program.asUnchecked();
        return unchecked.withoutUndefinedCalls().equals(unchecked) ? unchecked : null;
    }

    /**
     * Whether a call is made a second time if it fails because of an injected allocation failure ({@code fail-nth}).
     * There are two exceptions. A call that changes nothing visible to the process may return any result, and is not
     * retried. In a program with {@code unchecked=yes}, only fork is retried.
     */
    public static boolean isRetriedAfterInjectedFailure(Program program, Call call) {
        return call.has(Arg.FAIL_NTH)
                && !call.type().isInvisibleToProcess()
                && (!program.uses(Arg.UNCHECKED) || call.type() == CallType.FORK);
    }

    /** Like {@link #exactly}, but adds {@code unchecked=yes} if that makes the program runnable. */
    public static Variant asWritten(Program program) {
        return exactly(Objects.requireNonNullElse(runnableFormOrNull(program), program));
    }

    /** The variant that runs this program once, without any change. */
    public static Variant exactly(Program program) {
        return new Variant(
                program,
                IntStream.rangeClosed(1, program.calls().size()).boxed().toList(),
                Program.NO_CALL);
    }

    /**
     * The variant that runs this program without races, and only looks for failures. The values that its calls observe
     * (its outcome) are not reported.
     */
    public static Variant withoutOutcome(Program program) {
        return new Variant(withoutRaces(program), List.of(), Program.NO_CALL);
    }

    /**
     * Returns the program with its racing calls running one after the other. A call during which the process is killed
     * stays unchanged.
     */
    public static Program withoutRaces(Program program) {
        return program.map(call -> call.has(Arg.KILL)
                ? call
                : call.with(Arg.RACE, 0).with(Arg.DELAY, 0).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
    }

    /** The calls before the call with {@code delay=*}. */
    public Program callsBeforeSweptDelay() {
        return program.firstCalls(sweptDelayCall);
    }

    /** Whether the values that the calls observe are reported. */
    public boolean hasOutcome() {
        return !callNumbers.isEmpty();
    }

    /** Returns the program with a number in place of {@code delay=*}. */
    public Program withDelay(int delay) {
        return program.with(sweptDelayCall, call -> call.with(Arg.DELAY, delay));
    }
}
