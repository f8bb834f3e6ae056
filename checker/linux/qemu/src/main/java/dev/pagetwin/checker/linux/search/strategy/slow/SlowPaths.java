// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates the test jobs for two kernel features, the <em>slow paths</em>: hibernation ({@link HibernationJobs}) and
 * gigantic pages ({@link GiganticJobs}). Both need a guest with more memory, and one test of either costs as much as
 * hundreds of calls. So a {@link SlowPathSelection} decides which of them are worth testing for a patch.
 */
public final class SlowPaths implements Source {
    /** The results of the whole search so far. */
    private final Corpus corpus;

    /** The first slow job waits until the search has done this much work. A step is the cost of an average call. */
    private final long stepsBeforeStart;

    private final SlowPathSelection selection;
    /** The hibernation jobs that have not started, the most valuable first. */
    private final Deque<SlowJob> hibernations = new ArrayDeque<>();

    private final GiganticJobs giganticJobs;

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
        this.stepsBeforeStart = userWantsAll ? 0 : SearchBudget.BEFORE_SLOW_PATHS;
        this.selection = new SlowPathSelection(corpus, changedFiles, userWantsAll);
        this.giganticJobs = new GiganticJobs(corpus);
        Capabilities kernel = corpus.kernels().features();
        hibernations.addAll(new HibernationJobs(kernel, corpus.validStartStates()).inOrderOfValue());
    }

    @Override
    public @Nullable Job next() {
        if (corpus.total().steps() < stepsBeforeStart) {
            return null;
        }
        for (SlowPath path : selection.takeCandidates()) {
            SlowJob job = path == SlowPath.HIBERNATION ? hibernations.poll() : giganticJobs.poll();
            if (job != null) {
                selection.jobStarted(path);
                return job;
            }
        }
        return null;
    }

    @Override
    public void learn(Job job, JobResult result) {
        SlowJob finished = (SlowJob) job;
        // SLOW_PROGRAMS counts the programs that did not end early, so the rest are the abandoned ones.
        abandonedPrograms += finished.programs().size() - result.statistics().get(Counter.SLOW_PROGRAMS);
        selection.jobFinished(finished.path(), result);
        if (showsThatKernelCannotResume(finished, result)) {
            kernelResumes = false;
            selection.stopTesting(SlowPath.HIBERNATION);
        }
    }

    /** Whether a job has hibernated without a failure, and yet the kernel has never resumed. */
    private boolean showsThatKernelCannotResume(SlowJob finished, JobResult result) {
        boolean hibernatedWithoutLeakCheck = finished.path() == SlowPath.HIBERNATION && !finished.checksLeaks();
        // Each successful resume is counted under PROMISE, the group of counters for the kernel's ABI guarantees.
        long resumesSoFar = corpus.total().statistics().get(CounterGroup.PROMISE, Feature.HIBERNATION.name());
        return hibernatedWithoutLeakCheck && result.failures().isEmpty() && resumesSoFar == 0;
    }

    /** Returns the numbers of tests that were not run, by the label that the report gives them. */
    @Override
    public Map<String, Long> testsLeftOut() {
        String hibernationReason =
                kernelResumes ? whyLeftOut(SlowPath.HIBERNATION) : ", since the kernel did not resume";
        boolean hasGiganticPages = corpus.kernels().features().has(Feature.GIGANTIC);
        long giganticTransitions = hasGiganticPages ? giganticJobs.waitingTransitions() : 0;
        Map<String, Long> counts = new TreeMap<>();
        counts.put("slow programs that ended early", abandonedPrograms);
        counts.put("hibernations" + hibernationReason, (long) hibernations.size());
        counts.put("transitions with " + Feature.GIGANTIC + whyLeftOut(SlowPath.GIGANTIC), giganticTransitions);
        return counts;
    }

    /** Returns the reason to append to a path's label in {@link #testsLeftOut}; empty if it is tested in full. */
    private String whyLeftOut(SlowPath path) {
        return selection.isTestedInFull(path) ? "" : ", since the patch is elsewhere";
    }
}
