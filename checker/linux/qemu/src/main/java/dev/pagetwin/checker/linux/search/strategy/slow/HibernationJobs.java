package dev.pagetwin.checker.linux.search.strategy.slow;

import static dev.pagetwin.checker.linux.search.strategy.slow.SlowJob.HIBERNATE;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The hibernation tests: each builds a state with tags, hibernates, resumes and reads the pages back. */
record HibernationJobs(Capabilities kernel, ValidStartStates validStartStates) {
    /** The allocation of the n-th buffer for saved tags fails. Other allocations are not counted. */
    private static final int FAILING_TAG_BUFFER = 8;

    /** What matters to hibernation, which saves the tags of page frames. The most important is first. */
    private static final List<String> DIMENSIONS =
            List.of("folio", "guest", "place", "backing", "contents", "tags", "sharing", "vma");

    /** The budget lets only the first few jobs run. The promises come first, as they have many kinds of page. */
    List<SlowJob> inOrderOfValue() {
        List<SlowJob> jobs = new ArrayList<>();
        for (Promise promise : Promise.ALL) {
            for (Program program : promise.programs()) {
                boolean needsLargerGuest = program.uses(Arg.RAM);
                if (needsLargerGuest && kernel.missingFeatureFor(program) == null) {
                    jobs.add(new SlowJob(SlowPath.HIBERNATION, List.of(program), /* checksLeaks= */ false));
                }
            }
        }
        Deque<Call> callsToCheckForLeaks = new ArrayDeque<>(List.of(
                HIBERNATE.with(Arg.FAIL_NTH, FAILING_TAG_BUFFER), HIBERNATE, HIBERNATE.with(Arg.NO_ROOM, true)));
        StartState stateForLeakChecks = StartState.parse(kernel.has(Feature.MTHP) ? "folio=contpte" : "default");
        for (StartState state : statesWithTags()) {
            addIfPossible(jobs, state, HIBERNATE, /* checksLeaks= */ false);
            if (!callsToCheckForLeaks.isEmpty()) {
                addIfPossible(jobs, stateForLeakChecks, callsToCheckForLeaks.remove(), /* checksLeaks= */ true);
            }
        }
        return jobs;
    }

    private void addIfPossible(List<SlowJob> jobs, StartState state, Call hibernate, boolean checksLeaks) {
        Program program = new LargeGuestPrograms(kernel, validStartStates).withHibernation(state, hibernate);
        if (program != null) {
            jobs.add(new SlowJob(SlowPath.HIBERNATION, List.of(program), checksLeaks));
        }
    }

    /** Unusual values should be tested first, and a dimension lists them last, so they are ordered from the end. */
    private Set<StartState> statesWithTags() {
        List<Dimension.Value> values = new ArrayList<>();
        DIMENSIONS.forEach(name -> values.addAll(valuesOfSameDimension(StartState.DEFAULT.get(name))));
        values.sort(Comparator.comparingInt(HibernationJobs::positionFromEnd));
        Set<StartState> states = new LinkedHashSet<>();
        for (Dimension.Value value : values) {
            StartState state = validStartStates.nearestWith(StartState.DEFAULT, List.of(value));
            if (state != null && hasTags(state)) {
                states.add(state);
            }
        }
        return states;
    }

    private static boolean hasTags(StartState state) {
        return !state.is("tags=none") || state.is("guest=tagging");
    }

    private static int positionFromEnd(Dimension.Value value) {
        List<Dimension.Value> values = valuesOfSameDimension(value);
        return values.size() - values.indexOf(value);
    }

    private static List<Dimension.Value> valuesOfSameDimension(Dimension.Value value) {
        return Dimension.ALL.get(value.dimensionIndex()).values();
    }
}
