package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts the runs of one case of a litmus test on one kernel or design, by their outcome ({@link RunOutcome}). It also
 * counts the runs that have failed a check, and so have no outcome.
 */
public final class CaseRuns {
    /**
     * The runs that have one outcome.
     *
     * @param variant how the first of these runs was made, for example with which delay
     * @param program the program of the first of these runs
     * @param release empty, unless the model has the outcome only when it follows one Linux release. Then it is that
     *     release, such as {@code 6.12}
     */
    public record Tally(Variant variant, Program program, long count, String release) {
        private Tally plus(Tally later) {
            // An outcome that two different releases have is no longer specific to a release.
            return new Tally(variant, program, count + later.count, release.equals(later.release) ? release : "");
        }

        /** The value of {@code delay=*} in the first run. */
        public int delay() {
            return program.calls().get(variant.sweptDelayCall()).get(Arg.DELAY);
        }
    }

    private final Map<RunOutcome, Tally> tallies = new LinkedHashMap<>();

    private long failedRuns;
    private String failureReason = "";
    private boolean incomplete;

    /** Adds {@code count} runs that have one outcome. {@code program} is the program of the first run. */
    public void add(Variant variant, Program program, RunOutcome outcome, long count) {

        add(outcome, new Tally(variant, program, count, /* release= */ ""));
    }

    public void add(RunOutcome outcome, Tally runs) {
        tallies.merge(outcome, runs, Tally::plus);
    }

    /**
     * The only release on which the model has an outcome. Empty if all releases have the outcome, or if no run had it.
     */
    String onlyReleaseWith(RunOutcome outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? "" : tally.release;
    }

    /** The outcomes that a release can have. */
    List<RunOutcome> outcomesOn(String release) {
        return outcomes().stream()
                .filter(outcome -> onlyReleaseWith(outcome).isEmpty()
                        || onlyReleaseWith(outcome).equals(release))
                .toList();
    }

    /**
     * Adds runs that have failed a check.
     *
     * @param reason shown in the table. It is empty for a kernel, since a kernel's failure may be a security bug
     */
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

    /**
     * Returns a copy with some facts (named values such as a call's result) removed from each outcome. Outcomes that
     * differed only in these facts are merged.
     */
    CaseRuns without(Set<Fact> facts) {
        CaseRuns narrowed = new CaseRuns();
        tallies.forEach((outcome, tally) -> narrowed.add(outcome.without(facts), tally));
        narrowed.addFailures(failureReason, failedRuns);
        narrowed.incomplete = incomplete;
        return narrowed;
    }

    /** Notes that a run was left out, or has no outcome. */
    public void markIncomplete() {
        incomplete = true;
    }

    public boolean isIncomplete() {
        return incomplete;
    }

    public Map<RunOutcome, Tally> tallies() {
        return tallies;
    }

    /** The outcomes, in the order in which they first showed. */
    public List<RunOutcome> outcomes() {
        return List.copyOf(tallies.keySet());
    }

    /** The distinct outcomes without their measures, which are costs and counters ({@link CallMeasure}). */
    public List<RunOutcome> outcomesWithoutMeasures() {
        return tallies.keySet().stream().map(CallMeasure::removeFrom).distinct().toList();
    }

    /** Whether a run had this outcome, apart from its measures. */
    public boolean hasIgnoringMeasures(RunOutcome outcome) {
        return tallies.containsKey(outcome) || outcomesWithoutMeasures().contains(CallMeasure.removeFrom(outcome));
    }

    public long count(RunOutcome outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? 0 : tally.count;
    }

    /** How many runs have failed a check. */
    public long failedRuns() {
        return failedRuns;
    }
}
