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
 * The jobs for hibernation and gigantic pages. Both need a guest with more memory, and one test costs as much as
 * hundreds of calls.
 */
public final class SlowPaths implements Source {
    private final Corpus corpus;

    private final long stepsBeforeStart;

    private final SlowPathSelection selection;
    private final Deque<SlowJob> hibernations = new ArrayDeque<>();

    private final GiganticJobs giganticJobs;

    private long abandonedPrograms;

    private boolean kernelResumes = true;

    /** {@code changedFiles} are relative to the tree. */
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
        abandonedPrograms += finished.programs().size() - result.statistics().get(Counter.SLOW_PROGRAMS);
        selection.jobFinished(finished.path(), result);
        if (showsThatKernelCannotResume(finished, result)) {
            kernelResumes = false;
            selection.stopTesting(SlowPath.HIBERNATION);
        }
    }

    private boolean showsThatKernelCannotResume(SlowJob finished, JobResult result) {
        boolean hibernatedWithoutLeakCheck = finished.path() == SlowPath.HIBERNATION && !finished.checksLeaks();
        long resumesSoFar = corpus.total().statistics().get(CounterGroup.PROMISE, Feature.HIBERNATION.name());
        return hibernatedWithoutLeakCheck && result.failures().isEmpty() && resumesSoFar == 0;
    }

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

    private String whyLeftOut(SlowPath path) {
        return selection.isTestedInFull(path) ? "" : ", since the patch is elsewhere";
    }
}
