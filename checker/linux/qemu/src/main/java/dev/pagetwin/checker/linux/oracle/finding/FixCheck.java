package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.ArrayList;
import java.util.List;

public final class FixCheck {
    private FixCheck() {}

    /**
     * The fixed kernel must complete the program, with the same results up to the failure. Otherwise a kernel that
     * merely refuses these calls would count as fixed.
     */
    public static boolean isFixed(Finding finding, Runner fixed, Runner failing) {
        Outcome onFixed = fixed.run(finding.earlier(), finding.program(), /* profile= */ false);
        Trace onFailing = failing.run(finding.earlier(), finding.program(), /* profile= */ false)
                .trace();
        int failingCall = finding.failure().call();
        int callsBeforeFailure =
                failingCall == Failure.NO_CALL ? finding.program().calls().size() : failingCall - 1;
        for (int number = 1; number <= callsBeforeFailure; number++) {
            Trace.Completion was = onFailing.completion(number);
            Trace.Completion now = onFixed.trace().completion(number);
            if (was != null && now != null && !endAlike(was, now)) {
                return false;
            }
        }
        // A failure that belongs to no call may come from the leak check, so that check must work on the fixed kernel.
        return onFixed.isCompleted() && (failingCall > Failure.NO_CALL || checksLeaksAlike(finding, fixed, failing));
    }

    private static boolean endAlike(Trace.Completion first, Trace.Completion second) {
        return first.seen().result() == second.seen().result() && first.injected() == second.injected();
    }

    /**
     * The leak check must meet no new error: a counter that cannot be read never grows, so the leak would seem fixed.
     */
    private static boolean checksLeaksAlike(Finding finding, Runner fixed, Runner failing) {
        List<ExecutorError> errorsOfFailing =
                new ArrayList<>(failing.vm().bootTrace().executorErrors());
        // Run only so that each runner collects the errors of its leak check.
        finding.runOn(failing, Runner.FEW_LEAK_READINGS);
        finding.runOn(fixed, Runner.FEW_LEAK_READINGS);
        errorsOfFailing.addAll(failing.errorsBetweenPrograms());
        return errorsOfFailing.containsAll(fixed.errorsBetweenPrograms());
    }
}
