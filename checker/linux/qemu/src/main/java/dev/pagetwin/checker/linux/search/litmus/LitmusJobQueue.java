package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides in which order the work for a litmus test runs. A litmus test is a short hand-written program of system
 * calls, and has one <em>case</em> for each choice of its parameters. {@link LitmusSource} adds the work here as {@link
 * Job}s, each of which runs a case once or several times. There are three queues, in this order of priority:
 *
 * <ol>
 *   <li>Single runs and leak checks. They come first, so that a simple bug shows early.
 *   <li><em>Preparations</em>, whose results decide which further runs are made. {@link InjectionCount} counts the
 *       failures that can be injected into a call, and {@link Profiling} finds the moments at which to preempt a call.
 *   <li><em>Schedules</em>. A schedule is one run of a race, in which a call is preempted after a given
 *       <em>delay</em>, a number of instructions.
 * </ol>
 */
final class LitmusJobQueue {
    private static final int SCHEDULES_PER_JOB = 100;

    /** A job, and the case that its result belongs to. */
    private record CaseJob(Litmus.Case testCase, Job job) {}

    /** The delays with which a race has yet to run. An iterator is used, since there may be millions of delays. */
    private record PendingDelays(SweptRace race, Iterator<Integer> delays) {}

    private final Deque<CaseJob> singleRuns = new ArrayDeque<>();

    private final Deque<CaseJob> preparations = new ArrayDeque<>();

    private final Deque<PendingDelays> schedules = new ArrayDeque<>();

    /** The case of each running job, oldest first. Results arrive in the same order. */
    private final Deque<Litmus.Case> running = new ArrayDeque<>();

    /** Only one preparation runs at a time, since profiling needs a VM of its own. */
    private boolean isPreparationRunning;

    /**
     * Adds one run of a variant, which is a case's program in the form in which it runs. A {@link Schedules} job
     * without delays runs the program as it is.
     */
    void addSingleRun(Litmus.Case testCase, Variant variant) {
        // facts() names the values that the test asks to see, such as a call's result.
        singleRuns.add(new CaseJob(testCase, new Schedules(variant, /* delays= */ List.of(), testCase.facts())));
    }

    /** Adds a leak check of a program, ahead of all waiting jobs. */
    void addLeakCheck(Litmus.Case testCase, Program program) {
        singleRuns.addFirst(new CaseJob(testCase, new LeakCheck(List.of(program), /* transitions= */ List.of())));
    }

    void addPreparation(Litmus.Case testCase, Job job) {
        preparations.add(new CaseJob(testCase, job));
    }

    /** Adds one schedule of a race for each of the delays. */
    void addSchedules(SweptRace race, IntStream delays) {
        Iterator<Integer> iterator = delays.iterator();
        if (iterator.hasNext()) {
            schedules.add(new PendingDelays(race, iterator));
        }
    }

    /** Returns a job from the first of the three queues that can give one, or null if none can. */
    @Nullable
    Job next() {
        CaseJob next;
        if (!singleRuns.isEmpty()) {
            next = singleRuns.remove();
        } else if (!preparations.isEmpty() && !isPreparationRunning) {
            isPreparationRunning = true;
            next = preparations.remove();
        } else if (!schedules.isEmpty()) {
            next = nextSchedules();
        } else {
            return null;
        }
        running.add(next.testCase);
        return next.job;
    }

    /** Makes a job of the next delays of the first waiting race. */
    private CaseJob nextSchedules() {
        PendingDelays pending = schedules.element();
        List<Integer> delays = new ArrayList<>();
        while (pending.delays.hasNext() && delays.size() < SCHEDULES_PER_JOB) {
            delays.add(pending.delays.next());
        }
        if (!pending.delays.hasNext()) {
            schedules.remove();
        }
        Litmus.Case testCase = pending.race.testCase();
        return new CaseJob(testCase, new Schedules(pending.race.variant(), delays, testCase.facts()));
    }

    /** Notes that the oldest running job has finished, and returns its case. */
    Litmus.Case finishOldestJob() {
        return running.remove();
    }

    /** Lets the next preparation start. */
    void allowNextPreparation() {
        isPreparationRunning = false;
    }
}
