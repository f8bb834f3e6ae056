// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates the test jobs for two kernel features, the <em>slow paths</em>. Both need a guest with more memory, and one
 * test of either costs as much as hundreds of calls:
 *
 * <ul>
 *   <li>Hibernation, with the tests of {@link HibernationJobs}.
 *   <li>Gigantic pages, by repeating the calls that the search has made on hugetlb pages.
 * </ul>
 *
 * <p>A {@link SlowPath} is tested in full if the user has asked for it, if there is no patch, or if the patch changes
 * one of the path's source files.
 *
 * <p>Otherwise the path gets at most one job, as a <em>trial</em>. The trial runs only if the search has spent its
 * usual budget, and a function that the patch changes has still not run. If the trial runs changed code that nothing
 * else has run, the path is then tested in full.
 */
public final class SlowPaths implements Source {
    /** The most programs with gigantic pages in one job. */
    private static final int GIGANTIC_PER_JOB = 8;

    /** The results of the whole search so far. */
    private final Corpus corpus;

    private final Capabilities kernel;
    private final LargeGuestPrograms largeGuestPrograms;
    /** The first slow job waits until the search has done this much work. A step is the cost of an average call. */
    private final long stepsBeforeStart;

    private final Set<SlowPath> testedInFull = EnumSet.noneOf(SlowPath.class);
    /** The paths that the kernel supports, that are not tested in full, and that have not had their trial. */
    private final Deque<SlowPath> awaitingTrial = new ArrayDeque<>();
    /** The hibernation jobs that have not started, the most valuable first. */
    private final Deque<SlowJob> hibernations = new ArrayDeque<>();
    /**
     * The earlier tests of single calls ("transitions") on hugetlb pages that are yet to be repeated with gigantic
     * pages.
     */
    private final CorpusQueue hugetlbTransitions;
    /** The paths that have a job in progress. */
    private final Set<SlowPath> running = EnumSet.noneOf(SlowPath.class);
    /** The code that the whole search had run when the latest slow job began, to tell what that job adds. */
    private BitSet coverageBeforeLastJob = new BitSet();
    /** The number of programs that ended early, for the report. */
    private long abandonedPrograms;

    /** Becomes false if the kernel does not come back from hibernation. No further hibernation is then tried. */
    private boolean kernelResumes = true;

    /**
     * Plans the slow paths that the kernel has.
     *
     * @param changedFiles the files that the patch changes, relative to the tree
     * @param userWantsAll whether the user wants all paths, whatever the patch
     */
    public SlowPaths(Corpus corpus, Collection<String> changedFiles, boolean userWantsAll) {
        this.corpus = corpus;
        this.kernel = corpus.kernels().features();
        this.largeGuestPrograms = new LargeGuestPrograms(kernel, corpus.validStartStates());
        this.stepsBeforeStart = userWantsAll ? 0 : SearchBudget.BEFORE_SLOW_PATHS;
        this.hugetlbTransitions = CorpusQueue.once(
                corpus, transition -> transition.program().uses(Arg.HUGETLB) && transition.hasNoInjectedFailure());
        for (SlowPath path : SlowPath.values()) {
            if (kernel.has(path.feature)) {
                boolean patchChangesItsFiles = changedFiles.stream().anyMatch(path.files.asPredicate());
                if (userWantsAll || patchChangesItsFiles || changedFiles.isEmpty()) {
                    testedInFull.add(path);
                } else {
                    awaitingTrial.add(path);
                }
            }
        }
        hibernations.addAll(new HibernationJobs(kernel, corpus.validStartStates()).inOrderOfValue());
    }

    /** Returns the next job. Each path has one job at a time, so that it needs only one guest. */
    @Override
    public @Nullable Job next() {
        long spent = corpus.total().steps();
        if (spent < stepsBeforeStart) {
            return null;
        }
        boolean isTrialDue = spent > SearchBudget.FOR_PATCH.steps() && someChangedFunctionHasNotRun();
        List<SlowPath> candidates = new ArrayList<>();
        if (isTrialDue && !awaitingTrial.isEmpty()) {
            candidates.add(awaitingTrial.remove());
        }
        for (SlowPath path : testedInFull) {
            if (!running.contains(path)) {
                candidates.add(path);
            }
        }
        for (SlowPath path : candidates) {
            SlowJob job = path == SlowPath.HIBERNATION ? hibernations.poll() : nextGiganticJob();
            if (job != null) {
                coverageBeforeLastJob = (BitSet) corpus.total().coverage().clone();
                running.add(path);
                return job;
            }
        }
        return null;
    }

    private boolean someChangedFunctionHasNotRun() {
        return corpus.maxUsefulDistance() == Corpus.Distance.ELSEWHERE;
    }

    /** Returns a job that repeats the next hugetlb transitions with gigantic pages, or null if none is waiting. */
    private @Nullable SlowJob nextGiganticJob() {
        List<Program> programs = new ArrayList<>();
        while (programs.size() < GIGANTIC_PER_JOB) {
            Transition transition = hugetlbTransitions.poll();
            if (transition == null) {
                break;
            }
            Program program = largeGuestPrograms.withGiganticPage(transition.after());
            if (program != null) {
                programs.add(program);
            }
        }
        return programs.isEmpty() ? null : new SlowJob(SlowPath.GIGANTIC, programs, /* checksLeaks= */ false);
    }

    @Override
    public void learn(Job job, JobResult result) {
        SlowJob finished = (SlowJob) job;
        Code changed = corpus.kernels().patch().changed();
        // SLOW_PROGRAMS counts the programs that did not end early, so the rest are the abandoned ones.
        abandonedPrograms += finished.programs().size() - result.statistics().get(Counter.SLOW_PROGRAMS);
        Code changedCodeRun = Code.of(result.coverage()).within(changed);
        boolean ranNewChangedCode = changedCodeRun.countStretchesNotCoveredBy(coverageBeforeLastJob) > 0;
        if (ranNewChangedCode) {
            testedInFull.add(finished.path());
        }
        running.remove(finished.path());
        boolean hibernatedWithoutLeakCheck = finished.path() == SlowPath.HIBERNATION && !finished.checksLeaks();
        // Each successful resume is counted under PROMISE, the group of counters for the kernel's ABI guarantees.
        long resumesSoFar = corpus.total().statistics().get(CounterGroup.PROMISE, Feature.HIBERNATION.text());
        if (hibernatedWithoutLeakCheck && result.failures().isEmpty() && resumesSoFar == 0) {
            // The kernel neither failed nor resumed, so further hibernations would be wasted.
            kernelResumes = false;
            testedInFull.remove(finished.path());
        }
    }

    /** Returns the numbers of tests that were not run, by the label that the report gives them. */
    @Override
    public Map<String, Long> testsLeftOut() {
        String hibernationReason =
                kernelResumes ? whyLeftOut(SlowPath.HIBERNATION) : ", since the kernel did not resume";
        long giganticTransitions = kernel.has(Feature.GIGANTIC) ? hugetlbTransitions.waitingCount() : 0;
        Map<String, Long> counts = new TreeMap<>();
        counts.put("slow programs that ended early", abandonedPrograms);
        counts.put("hibernations" + hibernationReason, (long) hibernations.size());
        counts.put("transitions with " + Feature.GIGANTIC + whyLeftOut(SlowPath.GIGANTIC), giganticTransitions);
        return counts;
    }

    /** Returns the reason to append to a path's label in {@link #testsLeftOut}; empty if it is tested in full. */
    private String whyLeftOut(SlowPath path) {
        return testedInFull.contains(path) ? "" : ", since the patch is elsewhere";
    }
}
