package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A run of a litmus test that breaks a {@link Claim}, with what is needed to repeat it.
 *
 * @param call the number of the last call that the claim names, from 1
 * @param callsBeforeSnapshot the number of calls before the VM snapshot from which this run was started; 0 if it ran
 *     from the beginning
 */
public record BreakingRun(Program program, int call, int callsBeforeSnapshot) {
    /** Returns the first of a case's runs that breaks the claim by itself, or null if there is none. */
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
            // The claim has the index of the call in the file. Convert that twice: the calls that replace an "any"
            // line shift the later calls of the case, and the run may have added or moved calls too.
            int indexInCase = testCase.anyChoice().indexInProgram(fact.call());
            int numberInRun = run.variant().callNumbers().get(indexInCase);
            lastNamedCall = Math.max(lastNamedCall, numberInRun);
        }
        // If a test preempts a call at each point in turn (delay=*), its runs start from a VM snapshot that was taken
        // just before that call.
        int preemptedCall = run.variant().sweptDelayCall();
        int callsBeforeSnapshot = preemptedCall == Program.NO_CALL ? 0 : preemptedCall;
        return new BreakingRun(run.program(), lastNamedCall, callsBeforeSnapshot);
    }
}
