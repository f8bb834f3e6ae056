package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts how often each outcome has occurred in the runs of one case of a litmus test. A case is one concrete program
 * of system calls, and an outcome ({@link RunOutcome}) is what these calls have reported in one run.
 *
 * <p>The runs are all on one real kernel, or all on pagetwin's model. A run that fails a check, for example by losing a
 * tag, has no outcome. Such runs are counted separately.
 */
public final class CaseRuns {
    /** Takes the place of a release's number if an outcome is not specific to one Linux release. */
    private static final String ANY_RELEASE = "";

    /**
     * The runs that share an outcome.
     *
     * @param variant how the first of these runs was set up, for example on how many CPUs, and which call was preempted
     * @param program the program of the first of these runs
     * @param release the model can imitate several Linux releases. If it has the outcome for only one of them, this is
     *     that release, such as {@code 6.12}. Otherwise it is empty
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
    /** Why the latest failed runs have failed. Empty if no run has failed, or if the reason is withheld. */
    private String failureReason = "";

    /** Whether outcomes may be missing, because a run was left out or has produced no outcome. */
    private boolean incomplete;

    /** Adds {@code count} runs that share an outcome. {@code variant} and {@code program} describe the first run. */
    public void add(Variant variant, Program program, RunOutcome outcome, long count) {
        add(outcome, new Tally(variant, program, count, ANY_RELEASE));
    }

    public void add(RunOutcome outcome, Tally runs) {
        tallies.merge(outcome, runs, Tally::plus);
    }

    /**
     * The only Linux release for which the model has this outcome. Empty if the outcome is not specific to a release,
     * or if no run had it.
     */
    String onlyReleaseWith(RunOutcome outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? ANY_RELEASE : tally.release;
    }

    /** The outcomes for a Linux release: those that are specific to it, and those that are specific to no release. */
    List<RunOutcome> outcomesOn(String release) {
        return outcomes().stream()
                .filter(outcome -> onlyReleaseWith(outcome).equals(ANY_RELEASE)
                        || onlyReleaseWith(outcome).equals(release))
                .toList();
    }

    /**
     * Adds runs that have failed a check.
     *
     * @param reason printed in the table of outcomes. For a real kernel it is withheld (empty), because the failure may
     *     be a security bug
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

    /** Notes that the counts are incomplete, because a run was left out or has produced no outcome. */
    public void markIncomplete() {
        incomplete = true;
    }

    public boolean isIncomplete() {
        return incomplete;
    }

    public Map<RunOutcome, Tally> tallies() {
        return tallies;
    }

    /** The outcomes, in the order of their first occurrence. */
    public List<RunOutcome> outcomes() {
        return List.copyOf(tallies.keySet());
    }

    /** The distinct outcomes without their measures, which are costs and counters ({@link CallMeasure}). */
    public List<RunOutcome> outcomesWithoutMeasures() {
        return tallies.keySet().stream().map(CallMeasure::removeFrom).distinct().toList();
    }

    /** Whether a run had this outcome, if costs and counters are ignored. */
    public boolean hasOutcomeIgnoringMeasures(RunOutcome outcome) {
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
