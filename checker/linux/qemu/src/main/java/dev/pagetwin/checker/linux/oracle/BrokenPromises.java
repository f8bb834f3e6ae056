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
 * Splits a failing test of a {@link Promise} into separate bugs. A run is judged only up to its first failure, so the
 * remaining calls run as a new program. Each failing call is simplified, so that one bug gives one failure.
 */
public final class BrokenPromises {
    private BrokenPromises() {}

    /**
     * One outcome for each different failure, given that of the test's first run.
     *
     * @throws GuestException if QEMU fails
     */
    public static List<Outcome> separate(Runner runner, Outcome first) {
        List<Outcome> failing = new ArrayList<>();
        Set<Symptom> symptoms = new HashSet<>();
        Outcome outcome = first;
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

    private record Symptom(String promise, long wrongBits) {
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

    private static Outcome simplify(Runner runner, Outcome outcome, Symptom symptom) {
        Call failingCall = outcome.program().calls().get(indexOfFailingCall(outcome));
        for (Call call : simplerCalls(failingCall)) {
            Program program = new Program(outcome.program().setup(), List.of(call));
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

    /** Returns the variants of a call that each drop or simplify one circumstance. */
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
