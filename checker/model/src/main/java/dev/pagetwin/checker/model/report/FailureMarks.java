package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.MonitorFindings.FoundAndExpected;
import dev.pagetwin.checker.model.report.TimelineKind.Key;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Finds where rules are broken, in the failing step and in the step that does the harm. A counterexample has only their
 * names, so they are judged again on the recorded states. A mark selects an object, and never changes its values.
 */
public final class FailureMarks {
    private final Map<Key, Set<Integer>> stepsByObject = new HashMap<>();

    private final Map<Integer, List<Difference>> findingsByStep = new HashMap<>();

    private FailureMarks() {}

    public static FailureMarks none() {
        return new FailureMarks();
    }

    /** There are none unless the recording fails as the file says. */
    public static FailureMarks of(Counterexample cex, RecordedRun recording) {
        FailureMarks marks = new FailureMarks();
        Divergence failure = cex.divergence();
        if (!recording.failsAs(failure) || !recording.hasStatesAround(failure.step())) {
            return marks;
        }
        marks.judgeMonitors(failure.broken(), recording, failure.step());
        // A difference between the two sides says more exactly what is wrong than the invariants that it breaks.
        if (failure.differences().isEmpty()) {
            marks.judgeInvariants(failure.broken(), recording, failure.step());
        }

        Counterexample.Impact impact = cex.impact();
        if (impact != null && !impact.steps().isEmpty() && recording.reachesHarmOf(cex)) {
            List<String> rule = List.of(impact.harm().property());
            marks.judgeMonitors(rule, recording, recording.lastStep());
            marks.judgeInvariants(rule, recording, recording.lastStep());
        }
        recording.snapshots().forEach(marks::markLeakedHoldings);
        return marks;
    }

    /** What was found and expected where a rule is broken. */
    public List<Difference> findingsAt(int step) {
        return findingsByStep.getOrDefault(step, List.of());
    }

    public List<Integer> stepsThatMark(ObjectTimeline object) {
        return List.copyOf(stepsByObject.getOrDefault(object.key(), Set.of()));
    }

    boolean isMarked(ObjectTimeline object) {
        return stepsByObject.containsKey(object.key());
    }

    private void judgeMonitors(List<String> rules, RecordedRun recording, int step) {
        Machine before = recording.snapshotAfter(step - 1).withStores();
        MmId actor = actorOf(recording.step(step).op());
        for (Monitor monitor : Monitors.ALL) {
            FoundAndExpected finding = rules.contains(monitor.name())
                    ? MonitorFindings.of(monitor, before, recording.snapshotAfter(step), actor)
                    : null;
            if (finding != null) {
                mark(finding.object(), step);
                add(new Difference(finding.object().name(), finding.expected(), finding.found()), step);
            }
        }
    }

    private void judgeInvariants(List<String> rules, RecordedRun recording, int step) {
        StepSnapshot after = recording.snapshotAfter(step);
        Machine state = after.withStores();
        Op op = recording.step(step).op();
        Result result = recording.step(step).found();
        for (Invariant invariant : Invariants.ALL) {
            if (result == null || !rules.contains(invariant.name())) {
                continue;
            }
            Checks checks = new Checks();
            invariant.judge(state, after.implOrSpec().accounting(), checks);
            invariant.judge(new TakenStep(recording.snapshotAfter(step - 1).withStores(), op, result, state), checks);
            if (!checks.broken().isEmpty()) {
                markPlace(checks.broken().getFirst().parts(), state, actorOf(op), step);
            }
        }
    }

    private void markPlace(List<Object> place, Machine state, MmId actor, int step) {
        List<Key> objects = new ArrayList<>();
        MmId process = actor;
        for (Object part : place) {
            switch (part) {
                case MmId mm -> process = mm;
                case Va va -> objects.add(TimelineKind.address(process, va));
                case Pfn page -> objects.add(TimelineKind.PAGE.of(page));
                case SlotId slot -> objects.add(TimelineKind.SLOT.of(slot));
                case Offset offset -> objects.add(TimelineKind.OFFSET.of(offset));
                default -> {}
            }
        }
        objects.forEach(object -> mark(object, step));

        PageContents contents = PageContents.at(state, place);
        if (contents != null) {
            contents.differences(objects.getFirst().name()).forEach(difference -> add(difference, step));
        }
    }

    private void markLeakedHoldings(StepSnapshot snapshot) {
        StepSnapshot.Actual actual = snapshot.actual();
        String leaks = String.join("; ", snapshot.implOrSpec().accounting().leakedTags());
        for (String name : actual == null ? Set.<String>of() : actual.holdings().keySet()) {
            if (Pattern.compile(Pattern.quote(name) + "\\b").matcher(leaks).find()) {
                mark(TimelineKind.holding(name), snapshot.step());
            }
        }
    }

    /** The process that takes the step, or the first process if the kernel acts by itself. */
    private static MmId actorOf(Op op) {
        for (Id id : OpText.ids(op)) {
            if (id instanceof MmId mm) {
                return mm;
            }
        }
        return MmId.of(0);
    }

    private void mark(Key object, int step) {
        stepsByObject.computeIfAbsent(object, _ -> new TreeSet<>()).add(step);
    }

    private void add(Difference finding, int step) {
        List<Difference> findings = findingsByStep.computeIfAbsent(step, _ -> new ArrayList<>());
        if (!findings.contains(finding)) {
            findings.add(finding);
        }
    }
}
