package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The outcomes that one case has had on one kernel. */
final class CaseRuns {
    /** The runs that have one outcome, with the variant and program of the first. */
    record Tally(Variant variant, Program program, long count) {
        /** The swept delay of the first run. */
        int delay() {
            return program.calls().get(variant.preempted()).get(Arg.DELAY);
        }
    }

    private final Map<Answer, Tally> tallies = new LinkedHashMap<>();
    private final Set<Answer> behaviours = new LinkedHashSet<>();
    private long failed;
    private boolean incomplete;

    void add(Variant variant, JobResult.Answered runs) {
        behaviours.add(CallMeasure.removeFrom(runs.answer()));
        tallies.merge(
                runs.answer(),
                new Tally(variant, runs.program(), runs.count()),
                (first, next) -> new Tally(first.variant, first.program, first.count + next.count));
    }

    void addFailure() {
        failed++;
    }

    /** Notes that a run was left out, or has no outcome. */
    void markIncomplete() {
        incomplete = true;
    }

    boolean isIncomplete() {
        return incomplete;
    }

    Map<Answer, Tally> tallies() {
        return tallies;
    }

    /** The outcomes, in the order in which they first showed. */
    List<Answer> outcomes() {
        return List.copyOf(tallies.keySet());
    }

    /** The outcomes without their measures. */
    List<Answer> behaviours() {
        return List.copyOf(behaviours);
    }

    /** Whether a run had this outcome, apart from its measures. */
    boolean has(Answer outcome) {
        return behaviours.contains(CallMeasure.removeFrom(outcome));
    }

    long count(Answer outcome) {
        Tally tally = tallies.get(outcome);
        return tally == null ? 0 : tally.count;
    }

    /** How many runs have failed a check. */
    long failed() {
        return failed;
    }
}
