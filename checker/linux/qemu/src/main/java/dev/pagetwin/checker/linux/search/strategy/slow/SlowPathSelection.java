// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Decides which {@link SlowPath}s are worth their cost for a patch. The slow paths are hibernation and gigantic pages.
 *
 * <p>A path is tested in full if the user has asked for it, if there is no patch, or if the patch changes one of the
 * path's source files.
 *
 * <p>Otherwise the path gets at most one job, as a <em>trial</em>. The trial runs only if the search has spent its
 * usual budget, and a function that the patch changes has still not run. If the trial runs changed code that nothing
 * else has run, the path is then tested in full.
 */
final class SlowPathSelection {
    /** The results of the whole search so far. */
    private final Corpus corpus;

    private final Set<SlowPath> testedInFull = EnumSet.noneOf(SlowPath.class);
    /** The paths that the kernel supports, that are not tested in full, and that have not had their trial. */
    private final Deque<SlowPath> awaitingTrial = new ArrayDeque<>();
    /** The paths that have a job in progress. */
    private final Set<SlowPath> running = EnumSet.noneOf(SlowPath.class);
    /** The code that the whole search had run when the latest slow job began, to tell what that job adds. */
    private BitSet coverageBeforeLastJob = new BitSet();

    SlowPathSelection(Corpus corpus, Collection<String> changedFiles, boolean userWantsAll) {
        this.corpus = corpus;
        for (SlowPath path : SlowPath.values()) {
            if (corpus.kernels().features().has(path.feature)) {
                boolean patchChangesItsFiles = changedFiles.stream().anyMatch(path.files.asPredicate());
                if (userWantsAll || patchChangesItsFiles || changedFiles.isEmpty()) {
                    testedInFull.add(path);
                } else {
                    awaitingTrial.add(path);
                }
            }
        }
    }

    /**
     * Returns the paths that may start a job now, in order of preference. A path whose trial is due comes first, and is
     * offered only this once. Each path has one job at a time, so that it needs only one guest.
     */
    List<SlowPath> takeCandidates() {
        boolean isTrialDue = corpus.total().steps() > SearchBudget.FOR_PATCH.steps() && someChangedFunctionHasNotRun();
        List<SlowPath> candidates = new ArrayList<>();
        if (isTrialDue && !awaitingTrial.isEmpty()) {
            candidates.add(awaitingTrial.remove());
        }
        for (SlowPath path : testedInFull) {
            if (!running.contains(path)) {
                candidates.add(path);
            }
        }
        return candidates;
    }

    private boolean someChangedFunctionHasNotRun() {
        return corpus.maxUsefulDistance() == Corpus.Distance.ELSEWHERE;
    }

    void jobStarted(SlowPath path) {
        coverageBeforeLastJob = (BitSet) corpus.total().coverage().clone();
        running.add(path);
    }

    /** Takes the result of a job. If the job was the first to run some changed code, its path is now tested in full. */
    void jobFinished(SlowPath path, JobResult result) {
        Code changed = corpus.kernels().patch().changed();
        Code changedCodeRun = Code.of(result.coverage()).within(changed);
        boolean ranNewChangedCode = changedCodeRun.countRunsNotCoveredBy(coverageBeforeLastJob) > 0;
        if (ranNewChangedCode) {
            testedInFull.add(path);
        }
        running.remove(path);
    }

    void stopTesting(SlowPath path) {
        testedInFull.remove(path);
    }

    boolean isTestedInFull(SlowPath path) {
        return testedInFull.contains(path);
    }
}
