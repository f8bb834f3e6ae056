package dev.pagetwin.checker.model.litmus;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The outcomes that one case has had on one kernel or design. */
public final class CaseRuns {
    /** The runs that have one outcome, with the variant and program of the first. */
    public record Tally(Variant variant, Program program, long count) {
        /** The swept delay of the first run. */
        public int delay() {
            return program.calls().get(variant.preempted()).get(Arg.DELAY);
        }
    }

    private final Map<Answer, Tally> tallies = new LinkedHashMap<>();
    private final Set<Answer> behaviours = new LinkedHashSet<>();
    private long failed;
    private boolean incomplete;

    /** Adds {@code count} runs that have one outcome. {@code program} is the first of them. */
    public void add(Variant variant, Program program, Answer outcome, long count) {
        behaviours.add(CallMeasure.removeFrom(outcome));
        tallies.merge(
                outcome,
                new Tally(variant, program, count),
                (first, next) -> new Tally(first.variant, first.program, first.count + next.count));
    }

    public void addFailure() {
        failed++;
    }

    /** Notes that a run was left out, or has no outcome. */
    public void markIncomplete() {
        incomplete = true;
    }

    public boolean isIncomplete() {
        return incomplete;
    }

    public Map<Answer, Tally> tallies() {
        return tallies;
    }

    /** The outcomes, in the order in which they first showed. */
    public List<Answer> outcomes() {
        return List.copyOf(tallies.keySet());
    }

    /** The outcomes without their measures. */
    public List<Answer> behaviours() {
        return List.copyOf(behaviours);
    }

    /** Whether a run had this outcome, apart from its measures. */
    public boolean has(Answer outcome) {
        return behaviours.contains(CallMeasure.removeFrom(outcome));
    }

    public long count(Answer outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? 0 : tally.count;
    }

    /** How many runs have failed a check. */
    public long failed() {
        return failed;
    }
}
