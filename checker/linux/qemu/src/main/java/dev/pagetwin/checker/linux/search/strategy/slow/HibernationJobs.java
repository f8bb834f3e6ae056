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
 * Lists the hibernation tests for {@link SlowPaths}. Each test builds a state with MTE tags, hibernates, resumes and
 * reads the pages back.
 *
 * <p>A {@link StartState} describes the folio under test. It has one value for each <em>dimension</em>: for example,
 * the dimension {@code folio} has values such as {@code small} and {@code pmd}.
 */
record HibernationJobs(Capabilities kernel, ValidStartStates validStartStates) {
    /**
     * In one test, the hibernation fails to allocate its n-th buffer for saved tags, and this is n. Other allocations
     * are not counted.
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
     *   <li>The hand-written tests of the {@link Promise}s (the kernel's guarantees to user space) that need a guest
     *       with more RAM. These programs have many kinds of page.
     *   <li>One program for each start state with tags.
     * </ol>
     *
     * <p>Three checks for memory leaks are inserted, one after each of the first three start states. They test a
     * hibernation with a failing allocation, a normal hibernation, and a hibernation whose image does not fit into
     * swap.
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
     * Returns start states with MTE tags. Each is the default state with one of the {@link #DIMENSIONS} changed.
     *
     * <p>Unusual values should be tested first, and a dimension lists them last. So the values are ordered from the
     * end: two dimensions with the values (a1, a2, a3) and (b1, b2) give the order a3, b2, a2, b1, a1.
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
        return Dimension.ALL.get(value.dimensionIndex()).values();
    }
}
