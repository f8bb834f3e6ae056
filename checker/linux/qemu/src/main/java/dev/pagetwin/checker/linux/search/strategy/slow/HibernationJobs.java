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

/**
 * Lists the hibernation tests for {@link SlowPaths}. Each builds a state with MTE tags, hibernates, resumes and reads
 * the pages back.
 */
record HibernationJobs(Capabilities kernel, ValidStartStates validStartStates) {
    /**
     * One hibernation has an injected failure, and this is the number of the allocation that fails. The number is meant
     * to hit the allocation of a buffer for saved tags.
     */
    private static final int FAILING_TAG_BUFFER = 8;

    /**
     * The dimensions of a start state that matter to hibernation, which saves the tags of page frames. The most
     * important is first.
     */
    private static final List<String> DIMENSIONS =
            List.of("folio", "guest", "place", "backing", "contents", "tags", "sharing", "vma");

    /**
     * Returns all jobs. The budget lets only the first few run, so the order matters:
     *
     * <ol>
     *   <li>The fixed programs that need the larger guest, among the tests of the {@link Promise}s (the kernel's
     *       guarantees to user space). These programs have many kinds of page.
     *   <li>One program for each start state with tags.
     * </ol>
     *
     * <p>A check for memory leaks follows each of the first three start states. These checks run a hibernation
     * with a failing allocation, a normal hibernation, and a hibernation whose image does not fit into swap.
     */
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
        // The leak checks use a large folio if the kernel has mTHP.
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

    /**
     * Returns start states with MTE tags. Each is the default state, changed to have one value of the {@link
     * #DIMENSIONS}. A dimension lists its least usual values last, and these should be tested first. So the last values
     * of all dimensions come first, then their last values but one, and so on.
     */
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

    /** Whether the process or its KVM guest has stored tags in a state. */
    private static boolean hasTags(StartState state) {
        return !state.is("tags=none") || state.is("guest=tagging");
    }

    /** Returns 1 for the last value of a dimension, 2 for the last but one, and so on. */
    private static int positionFromEnd(Dimension.Value value) {
        List<Dimension.Value> values = valuesOfSameDimension(value);
        return values.size() - values.indexOf(value);
    }

    private static List<Dimension.Value> valuesOfSameDimension(Dimension.Value value) {
        return Dimension.ALL.get(value.dimension()).values();
    }
}
