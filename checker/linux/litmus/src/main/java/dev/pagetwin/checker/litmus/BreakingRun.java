package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A run that breaks a {@link Claim}. {@code call} is the last that the claim names, from 1. {@code callsBeforeSnapshot}
 * is 0 unless the run started from a VM snapshot.
 */
public record BreakingRun(Program program, int call, int callsBeforeSnapshot) {
    static @Nullable BreakingRun findAmong(CaseRuns runs, Litmus.Case testCase, Claim claim) {
        for (Map.Entry<RunOutcome, CaseRuns.Tally> entry : runs.tallies().entrySet()) {
            List<RunOutcome> outcome = List.of(entry.getKey());
            if (claim.isKnownIn(outcome) && !claim.holdsFor(testCase, outcome)) {
                return of(entry.getValue(), testCase, claim);
            }
        }
        return null;
    }

    private static BreakingRun of(CaseRuns.Tally run, Litmus.Case testCase, Claim claim) {
        int lastNamedCall = 0;
        for (Fact fact : claim.facts()) {
            // Convert the file's index twice: "any" shifts the calls of the case, and the run may add or move calls.
            int indexInCase = testCase.anyChoice().indexInProgram(fact.call());
            int numberInRun = run.variant().callNumbers().get(indexInCase);
            lastNamedCall = Math.max(lastNamedCall, numberInRun);
        }
        // With delay=*, the runs start from a VM snapshot just before the preempted call.
        int preemptedCall = run.variant().sweptDelayCall();
        int callsBeforeSnapshot = preemptedCall == Program.NO_CALL ? 0 : preemptedCall;
        return new BreakingRun(run.program(), lastNamedCall, callsBeforeSnapshot);
    }
}
