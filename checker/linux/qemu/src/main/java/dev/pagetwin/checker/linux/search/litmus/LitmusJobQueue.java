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
 * Orders the jobs of a litmus test. Single runs and leak checks come first, so that a simple bug shows early. Then come
 * the preparations, which decide further runs, and then the schedules of races.
 */
final class LitmusJobQueue {
    private static final int SCHEDULES_PER_JOB = 100;

    private record CaseJob(Litmus.Case testCase, Job job) {}

    /** An iterator, since there may be millions of delays. */
    private record PendingDelays(SweptRace race, Iterator<Integer> delays) {}

    private final Deque<CaseJob> singleRuns = new ArrayDeque<>();

    private final Deque<CaseJob> preparations = new ArrayDeque<>();

    private final Deque<PendingDelays> schedules = new ArrayDeque<>();

    /** The case of each running job, oldest first. Results arrive in the same order. */
    private final Deque<Litmus.Case> running = new ArrayDeque<>();

    /** Only one preparation runs at a time, since profiling needs a VM of its own. */
    private boolean isPreparationRunning;

    /** A {@link Schedules} job without delays runs the program as it is. */
    void addSingleRun(Litmus.Case testCase, Variant variant) {
        singleRuns.add(new CaseJob(testCase, new Schedules(variant, /* delays= */ List.of(), testCase.facts())));
    }

    void addLeakCheck(Litmus.Case testCase, Program program) {
        singleRuns.addFirst(new CaseJob(testCase, new LeakCheck(List.of(program), /* transitions= */ List.of())));
    }

    void addPreparation(Litmus.Case testCase, Job job) {
        preparations.add(new CaseJob(testCase, job));
    }

    void addSchedules(SweptRace race, IntStream delays) {
        Iterator<Integer> iterator = delays.iterator();
        if (iterator.hasNext()) {
            schedules.add(new PendingDelays(race, iterator));
        }
    }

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

    Litmus.Case finishOldestJob() {
        return running.remove();
    }

    void allowNextPreparation() {
        isPreparationRunning = false;
    }
}
