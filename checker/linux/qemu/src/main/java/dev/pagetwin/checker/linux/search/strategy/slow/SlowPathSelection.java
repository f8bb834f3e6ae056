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
 * Decides which {@link SlowPath}s are worth their cost. A path that neither the user nor the patch's files call for
 * gets one job, a <em>trial</em>, if a changed function has still not run after the usual budget. A trial that runs new
 * changed code has the path tested in full.
 */
final class SlowPathSelection {
    private final Corpus corpus;

    private final Set<SlowPath> testedInFull = EnumSet.noneOf(SlowPath.class);
    private final Deque<SlowPath> awaitingTrial = new ArrayDeque<>();
    private final Set<SlowPath> running = EnumSet.noneOf(SlowPath.class);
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
     * A due trial comes first, and is offered only once. Each path has one job at a time, so it needs only one guest.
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
