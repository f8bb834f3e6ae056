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
 * <p>A run is judged only up to its first failure, so this class runs the remaining calls again until none fails. It
 * also simplifies each failing call. For example, if synchronous tag checks are broken, the calls that test them after
 * a fork and under a tracer fail too. All these calls simplify to the same call.
 */
public final class BrokenPromises {
    private BrokenPromises() {}

    /**
     * Returns a failing outcome for each different failure in the program of an outcome; none if it has passed.
     *
     * @throws GuestException if QEMU fails
     */
    public static List<Outcome> separate(Runner runner, Outcome first) {
        List<Outcome> failing = new ArrayList<>();
        Set<Symptom> symptoms = new HashSet<>();
        Outcome outcome = first;
        // Repeats until a run passes, or fails in another way than by a broken promise.
        for (Symptom symptom = Symptom.of(outcome); symptom != null; symptom = Symptom.of(outcome)) {
            Program program = outcome.program();
            if (symptoms.add(symptom)) {
                failing.add(simplify(runner, outcome, symptom));
            }
            int failingIndex = outcome.judgedCalls(); // all calls before it have passed
            List<Call> laterCalls =
                    program.calls().subList(failingIndex + 1, program.calls().size());
            outcome = runner.run(new Program(program.setup(), laterCalls));
        }
        if (outcome.failure() != null) {
            failing.add(outcome);
        }
        return failing;
    }

    /** A broken promise, and the bits of the result that are wrong. */
    private record Symptom(String promise, long wrongBits) {
        /** Returns null unless the outcome's only failure is a broken promise. */
        static @Nullable Symptom of(Outcome outcome) {
            Failure failure = outcome.failure();
            if (failure == null || failure.kind() != Failure.Kind.BROKEN_PROMISE || outcome.hasCrashed()) {
                return null;
            }
            Violation.Mismatch result = failure.mismatch();
            if (result == null) {
                return null;
            }
            long wrongBits = result.found() ^ result.allowed().get(0);
            return new Symptom(failure.subject(), wrongBits);
        }
    }

    /** Returns the outcome of the simplest call that gets the same bits wrong. */
    private static Outcome simplify(Runner runner, Outcome outcome, Symptom symptom) {
        Call failingCall = outcome.program().calls().get(outcome.judgedCalls());
        for (Call call : simplerCalls(failingCall)) {
            Program program = new Program(outcome.program().setup(), List.of(call));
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
     * Returns the variants of a call that each drop or simplify one circumstance, such as the use of PSTATE.TCO (the
     * bit that overrides tag checks). {@code ACROSS} names an event, such as a fork, that the promise must survive.
     */
    private static List<Call> simplerCalls(Call call) {
        List<Call> calls = new ArrayList<>();
        for (Arg circumstance : List.of(Arg.ACROSS, Arg.TCO, Arg.STORE_ONLY, Arg.PREFERRED)) {
            if (call.has(circumstance)) {
                calls.add(call.with(circumstance, 0));
            }
        }
        if (call.is(Arg.ACROSS, "handler")) {
            // A signal handler starts without TCO, so the two cancel out.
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
