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
 * <p>A run is judged only up to its first failure. So this class runs the calls after the failing call again, until
 * they all pass, or fail in another way than by a broken promise.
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
            int failingIndex = outcome.judgedCalls(); // all calls before it have passed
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
            long expected = wrongResult.allowed().get(0);
            long wrongBits = wrongResult.found() ^ expected;
            return new Symptom(failure.subject(), wrongBits);
        }
    }

    /** Returns the outcome of the simplest call that gets the same bits wrong. */
    private static Outcome simplify(Runner runner, Outcome outcome, Symptom symptom) {
        Call failingCall = outcome.program().calls().get(outcome.judgedCalls());
        for (Call call : simplerCalls(failingCall)) {
            Program program = new Program(outcome.program().setup(), List.of(call));
            // Skip a variant for which the specification defines no result.
            boolean isDefinedBySpecification = program.withoutUndefinedCalls().equals(program);
            if (!isDefinedBySpecification) {
                continue;
            }
            Outcome simpler = runner.run(program);
            Symptom shown = Symptom.of(simpler);
            if (shown != null && shown.wrongBits() == symptom.wrongBits()) {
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
     *   <li>{@code ACROSS}: an event, such as a fork or a signal handler, between the settings and their observation;
     *   <li>{@code TCO}: PSTATE.TCO is set, which turns tag checks off;
     *   <li>{@code STORE_ONLY}: only stores have their tags checked;
     *   <li>{@code PREFERRED}: the CPU's preferred tag check mode;
     *   <li>{@code SHOW}: what the call returns, such as the ptrace regset or the result of prctl() ("control");
     *   <li>{@code CHECKS}: the tag check modes that the thread asks for.
     * </ul>
     *
     * <p>The value 0 is the default of each argument.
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
