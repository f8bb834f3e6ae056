package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Splits a failing test of a {@link Promise} into separate bugs. A promise is a documented guarantee of the kernel, and
 * its test is a program of independent calls. Each call checks the promise under different circumstances.
 *
 * <p>A run is judged only up to its first failure, which may hide others. So this class runs the remaining calls as a
 * new program. It repeats that until a run passes, or has a failure that is not a broken promise.
 *
 * <p>It also simplifies each failing call. For example, if synchronous tag checks are broken, the call that tests them
 * after a fork fails, and so does the call that tests them under a tracer. Both simplify to the same plain call.
 */
public final class BrokenPromises {
    private BrokenPromises() {}

    /**
     * Returns one failing outcome for each different failure of a test program. The list is empty if the test passes.
     *
     * @param first the outcome of the test's first run
     * @throws GuestException if QEMU fails
     */
    public static List<Outcome> separate(Runner runner, Outcome first) {
        List<Outcome> failing = new ArrayList<>();
        Set<Symptom> symptoms = new HashSet<>();
        Outcome outcome = first;
        // Repeats until a run passes, or fails in another way than by a broken promise.
        for (Symptom symptom = Symptom.of(outcome); symptom != null; symptom = Symptom.of(outcome)) {
            Program program = outcome.program();
            boolean isNewSymptom = symptoms.add(symptom);
            if (isNewSymptom) {
                failing.add(simplify(runner, outcome, symptom));
            }
            int failingIndex = indexOfFailingCall(outcome);
            List<Call> laterCalls =
                    program.calls().subList(failingIndex + 1, program.calls().size());
            outcome = runner.run(new Program(program.setup(), laterCalls));
        }
        // The last run may have failed in another way, for example by a crash.
        if (outcome.failure() != null) {
            failing.add(outcome);
        }
        return failing;
    }

    /** {@link Outcome#judgedCalls} counts the calls that have passed, so it is also the index of the failing call. */
    private static int indexOfFailingCall(Outcome outcome) {
        return outcome.judgedCalls();
    }

    /** A broken promise, and the bits in which the call's result differs from the expected result. */
    private record Symptom(String promise, long wrongBits) {
        /** Returns null unless the outcome's first failure is a broken promise, and the kernel has not crashed. */
        static @Nullable Symptom of(Outcome outcome) {
            Failure failure = outcome.failure();
            if (failure == null || failure.kind() != Failure.Kind.BROKEN_PROMISE || outcome.hasCrashed()) {
                return null;
            }
            Violation.Mismatch wrongResult = failure.mismatch();
            if (wrongResult == null) {
                return null;
            }
            // The first of the allowed results serves as the expected one.
            long expected = wrongResult.allowed().get(0);
            long wrongBits = wrongResult.found() ^ expected;
            String promiseName = failure.subject();
            return new Symptom(promiseName, wrongBits);
        }
    }

    /** Returns the outcome of the simplest call that gets the same bits wrong. */
    private static Outcome simplify(Runner runner, Outcome outcome, Symptom symptom) {
        Call failingCall = outcome.program().calls().get(indexOfFailingCall(outcome));
        for (Call call : simplerCalls(failingCall)) {
            Program program = new Program(outcome.program().setup(), List.of(call));
            // Skip a variant for which the specification defines no result.
            boolean isDefinedBySpecification = program.withoutUndefinedCalls().equals(program);
            if (!isDefinedBySpecification) {
                continue;
            }
            Outcome simpler = runner.run(program);
            Symptom simplerSymptom = Symptom.of(simpler);
            // Only the bits are compared: the simpler call may break a promise of another name.
            if (simplerSymptom != null && simplerSymptom.wrongBits() == symptom.wrongBits()) {
                return simplify(runner, simpler, symptom);
            }
        }
        return outcome;
    }

    /**
     * Returns the variants of a call that each drop or simplify one circumstance. The circumstances are these
     * arguments:
     *
     * <ul>
     *   <li>{@code ACROSS}: an event, such as a fork or a signal, after the thread chooses its MTE settings and before
     *       the call checks them;
     *   <li>{@code TCO}: PSTATE.TCO is set, which turns tag checks off;
     *   <li>{@code STORE_ONLY}: only stores have their tags checked;
     *   <li>{@code PREFERRED}: the CPU's preferred tag check mode;
     *   <li>{@code SHOW}: the value that the call returns. "regset", which is read with ptrace, is simplified to
     *       "control", which is read with prctl();
     *   <li>{@code CHECKS}: the tag check modes that the thread asks for. "both" is simplified to "sync" or "async".
     * </ul>
     *
     * <p>The first four are dropped by setting them to 0, their default. {@link Call#has} is true for any other value.
     */
    private static List<Call> simplerCalls(Call call) {
        List<Call> calls = new ArrayList<>();
        for (Arg circumstance : List.of(Arg.ACROSS, Arg.TCO, Arg.STORE_ONLY, Arg.PREFERRED)) {
            if (call.has(circumstance)) {
                calls.add(call.with(circumstance, 0));
            }
        }
        if (call.is(Arg.ACROSS, "handler")) {
            // A signal handler starts with TCO clear. Dropping only the handler would leave TCO set, so drop both.
            calls.add(call.with(Arg.ACROSS, 0).with(Arg.TCO, 0));
        }
        if (call.is(Arg.SHOW, "regset")) {
            calls.add(call.with(Arg.SHOW, "control"));
        }
        if (call.is(Arg.CHECKS, "both")) {
            calls.add(call.with(Arg.CHECKS, "sync"));
            calls.add(call.with(Arg.CHECKS, "async"));
        }
        return calls;
    }
}
