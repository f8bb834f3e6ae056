// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy.slow;

import static dev.pagetwin.checker.linux.search.strategy.slow.SlowJob.HIBERNATE;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.Promise;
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
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

    /** Repeats transitions on smaller hugetlb pages with a gigantic page. */
    private static final class GiganticJobs {
        private static final int PROGRAMS_PER_JOB = 8;

        private final LargeGuestPrograms largeGuestPrograms;
        private final CorpusQueue hugetlbTransitions;

        GiganticJobs(Corpus corpus) {
            this.largeGuestPrograms = new LargeGuestPrograms(corpus.kernels().features(), corpus.validStartStates());
            this.hugetlbTransitions = CorpusQueue.once(
                    corpus, transition -> transition.program().uses(Arg.HUGETLB) && transition.hasNoInjectedFailure());
        }

        @Nullable
        SlowJob poll() {
            List<Program> programs = new ArrayList<>();
            while (programs.size() < PROGRAMS_PER_JOB) {
                Transition transition = hugetlbTransitions.nextTransition();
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

        long waitingTransitions() {
            return hugetlbTransitions.waitingCount();
        }
    }

    /** The hibernation tests: each builds a state with tags, hibernates, resumes and reads the pages back. */
    private record HibernationJobs(Capabilities kernel, ValidStartStates validStartStates) {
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

    /**
     * Decides which {@link SlowPath}s are worth their cost. A path that neither the user nor the patch's files call for
     * gets one job, a <em>trial</em>, if a changed function has still not run after the usual budget. A trial that runs
     * new changed code has the path tested in full.
     */
    private static final class SlowPathSelection {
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
         * A due trial comes first, and is offered only once. Each path has one job at a time, so it needs only one
         * guest.
         */
        List<SlowPath> takeCandidates() {
            boolean isTrialDue =
                    corpus.total().steps() > SearchBudget.FOR_PATCH.steps() && someChangedFunctionHasNotRun();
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
}
