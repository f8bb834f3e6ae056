package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts the outcomes of one case, on one kernel or on the model. A run that fails a check has no outcome. */
public final class CaseRuns {
    /** Takes the place of a release's number if an outcome is not specific to one Linux release. */
    private static final String ANY_RELEASE = "";

    /**
     * The runs that share an outcome, with the variant and program of the first. {@code release} is the only Linux
     * release for which the model has it, such as {@code 6.12}, or empty.
     */
    public record Tally(Variant variant, Program program, long count, String release) {
        private Tally plus(Tally later) {
            // An outcome that two different releases have is no longer specific to a release.
            String commonRelease = release.equals(later.release) ? release : ANY_RELEASE;
            return new Tally(variant, program, count + later.count, commonRelease);
        }

        /** For a test that tries each delay of a race in turn ({@code delay=*}): the delay of the first run. */
        public int delay() {
            return program.calls().get(variant.sweptDelayCall()).get(Arg.DELAY);
        }
    }

    private final Map<RunOutcome, Tally> tallies = new LinkedHashMap<>();

    private long failedRuns;
    /** Empty if no run has failed, or if the reason is withheld. */
    private String failureReason = "";

    /** Whether outcomes may be missing, because a run was left out or has produced no outcome. */
    private boolean incomplete;

    public void add(Variant variant, Program program, RunOutcome outcome, long count) {
        add(outcome, new Tally(variant, program, count, ANY_RELEASE));
    }

    public void add(RunOutcome outcome, Tally runs) {
        tallies.merge(outcome, runs, Tally::plus);
    }

    String onlyReleaseWith(RunOutcome outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? ANY_RELEASE : tally.release;
    }

    List<RunOutcome> outcomesOn(String release) {
        return outcomes().stream()
                .filter(outcome -> onlyReleaseWith(outcome).equals(ANY_RELEASE)
                        || onlyReleaseWith(outcome).equals(release))
                .toList();
    }

    /** For a real kernel, {@code reason} is withheld (empty), because the failure may be a security bug. */
    public void addFailures(String reason, long count) {
        failureReason = reason;
        failedRuns += count;
    }

    String failureReason() {
        return failureReason;
    }

    public boolean hasRun() {
        return !tallies.isEmpty() || failedRuns > 0 || incomplete;
    }

    /** Outcomes that differ only in these facts are merged. */
    CaseRuns without(Set<Fact> facts) {
        CaseRuns narrowed = new CaseRuns();
        tallies.forEach((outcome, tally) -> narrowed.add(outcome.without(facts), tally));
        narrowed.addFailures(failureReason, failedRuns);
        narrowed.incomplete = incomplete;
        return narrowed;
    }

    public void markIncomplete() {
        incomplete = true;
    }

    public boolean isIncomplete() {
        return incomplete;
    }

    public Map<RunOutcome, Tally> tallies() {
        return tallies;
    }

    public List<RunOutcome> outcomes() {
        return List.copyOf(tallies.keySet());
    }

    public List<RunOutcome> outcomesWithoutMeasures() {
        return tallies.keySet().stream().map(CallMeasure::removeFrom).distinct().toList();
    }

    public boolean hasOutcomeIgnoringMeasures(RunOutcome outcome) {
        return tallies.containsKey(outcome) || outcomesWithoutMeasures().contains(CallMeasure.removeFrom(outcome));
    }

    public long count(RunOutcome outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? 0 : tally.count;
    }

    public long failedRuns() {
        return failedRuns;
    }
}
