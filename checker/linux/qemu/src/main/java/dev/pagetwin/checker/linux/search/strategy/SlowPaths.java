// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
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
import java.util.function.Function;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests the two features that need a guest with more memory, and where one test costs as much as hundreds of calls:
 *
 * <ul>
 *   <li><em>Hibernation.</em> A program builds a state with MTE tags, hibernates, resumes and reads the pages back.
 *   <li><em>Gigantic pages.</em> The hugetlb transitions of the corpus are repeated with gigantic pages.
 * </ul>
 *
 * <p>Each of the two is a <em>slow path</em>. A path is tested if it is <em>relevant</em>: the user has asked for it,
 * there is no patch, or the patch changes one of its source files. A path that is not relevant may get one trial job.
 * That happens if a changed function has still not run when the search has used its usual budget. If the trial runs
 * changed code that nothing else has run, the path becomes relevant.
 *
 * <p>The search takes jobs from {@link #next}, and hands their results to {@link #learn}. Its budget is measured in
 * <em>steps</em>. The {@link Corpus} holds its <em>transitions</em>, each a call that was tested in one state of
 * memory. A {@link StartState} describes a prepared mapping. It has one <em>value</em> in each <em>dimension</em>; for
 * example, {@code folio=contpte} is a value of the dimension {@code folio}.
 */
public final class SlowPaths implements Source {
    /** The most programs with gigantic pages in one job. */
    private static final int GIGANTIC_PER_JOB = 8;

    /**
     * One hibernation has an injected failure, and this is the number of the allocation that fails. The number is meant
     * to hit the allocation of a buffer for saved tags.
     */
    private static final int FAILING_TAG_BUFFER = 8;

    private static final Call HIBERNATE = Call.of(CallType.HIBERNATE);

    /**
     * The dimensions of a start state that matter to hibernation, which saves the tags of page frames. The most
     * important is first.
     */
    private static final List<String> DIMENSIONS =
            List.of("folio", "guest", "place", "backing", "contents", "tags", "sharing", "vma");

    /** A slow path, with the feature that it needs and a pattern for its source files. */
    enum Path {
        HIBERNATION(Feature.HIBERNATION, "^kernel/power/|^arch/arm64/.*(hibernate|suspend|sleep|trans_pgd|/mte\\.)"),
        GIGANTIC(Feature.GIGANTIC, "hugetlb");

        final Feature feature;
        final Pattern files;

        Path(Feature feature, String files) {
            this.feature = feature;
            this.files = Pattern.compile(files);
        }
    }

    private final Corpus corpus;
    private final Capabilities kernel;
    /** How much budget the rest of the search spends before the first slow job. */
    private final long stepsBeforeStart;
    /** The paths that are tested in full; see the class comment. */
    private final Set<Path> relevant = EnumSet.noneOf(Path.class);
    /** The other paths that the kernel has, until they have had their one trial job. */
    private final Deque<Path> awaitingTrial = new ArrayDeque<>();
    /** The hibernation jobs that have not started, the most valuable first. */
    private final Deque<Run> hibernations = new ArrayDeque<>();
    /** The tested calls on hugetlb pages that have yet to be repeated with gigantic pages. */
    private final CorpusQueue hugetlbTransitions;
    /** The paths that have a job in progress. */
    private final Set<Path> running = EnumSet.noneOf(Path.class);
    /** The code that the whole search had run when the latest slow job began, to tell what that job adds. */
    private BitSet coverageBeforeLastJob = new BitSet();
    /** The number of programs that ended early, for the report. */
    private long abandonedPrograms;

    /** Becomes false if the kernel does not come back from hibernation. No further hibernation is then tried. */
    private boolean kernelResumes = true;

    /**
     * Plans the slow paths that the kernel has.
     *
     * @param files the files that the patch changes, relative to the tree
     * @param asked whether the user wants all paths, whatever the patch
     */
    public SlowPaths(Corpus corpus, Collection<String> files, boolean asked) {
        this.corpus = corpus;
        this.kernel = corpus.kernels().features();
        this.stepsBeforeStart = asked ? 0 : SearchBudget.BEFORE_SLOW_PATHS;
        this.hugetlbTransitions = CorpusQueue.once(
                corpus,
                transition -> transition.program().uses(Arg.HUGETLB)
                        && !transition.move().injected());
        for (Path path : Path.values()) {
            if (kernel.has(path.feature)) {
                boolean patchChangesItsFiles = files.stream().anyMatch(path.files.asPredicate());
                if (asked || patchChangesItsFiles || files.isEmpty()) {
                    relevant.add(path);
                } else {
                    awaitingTrial.add(path);
                }
            }
        }
        planHibernations();
    }

    /**
     * Queues all hibernations. The budget lets only the first few run, so the order matters:
     *
     * <ol>
     *   <li>The fixed programs that need the larger guest, among the tests of the {@link Promise}s (the kernel's
     *       guarantees to user space). These programs have many kinds of page.
     *   <li>One program for each start state with tags.
     * </ol>
     *
     * <p>A check for memory leaks is queued after each of the first three start states. These checks run a hibernation
     * with a failing allocation, a normal hibernation, and a hibernation whose image does not fit into swap.
     */
    private void planHibernations() {
        for (Promise promise : Promise.ALL) {
            for (Program program : promise.programs()) {
                // Arg.RAM asks for a larger guest. lacks() returns null if the kernel has every feature that the
                // program needs.
                if (program.uses(Arg.RAM) && kernel.lacks(program) == null) {
                    hibernations.add(new Run(Path.HIBERNATION, List.of(program), /* checksLeaks= */ false));
                }
            }
        }
        Deque<Call> callsToCheckForLeaks = new ArrayDeque<>(List.of(
                HIBERNATE.with(Arg.FAIL_NTH, FAILING_TAG_BUFFER), HIBERNATE, HIBERNATE.with(Arg.NO_ROOM, true)));
        // The leak checks use a large folio if the kernel has mTHP.
        StartState stateForLeakChecks = StartState.parse(kernel.has(Feature.MTHP) ? "folio=contpte" : "default");
        for (StartState state : statesWithTags()) {
            planHibernation(state, HIBERNATE, /* checksLeaks= */ false);
            if (!callsToCheckForLeaks.isEmpty()) {
                planHibernation(stateForLeakChecks, callsToCheckForLeaks.remove(), /* checksLeaks= */ true);
            }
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
        values.sort(Comparator.comparingInt(SlowPaths::positionFromEnd));
        Set<StartState> states = new LinkedHashSet<>();
        for (Dimension.Value value : values) {
            // vary() returns a valid state like the default that has this value, or null if there is no such state.
            StartState state = corpus.validStartStates().vary(StartState.DEFAULT, List.of(value));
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

    /** Queues a job that builds a state, makes a hibernate call and reads the pages back, if that is possible. */
    private void planHibernation(StartState state, Call call, boolean checksLeaks) {
        Program program = programInLargerGuest(new State(state), setup -> setup.with(Arg.RAM, "large"), List.of(call));
        if (program != null) {
            hibernations.add(new Run(Path.HIBERNATION, List.of(program), checksLeaks));
        }
    }

    /** Returns a job that repeats the next hugetlb transitions with gigantic pages, or null if none is waiting. */
    private @Nullable Run nextGiganticJob() {
        List<Program> programs = new ArrayList<>();
        while (programs.size() < GIGANTIC_PER_JOB) {
            Transition transition = hugetlbTransitions.poll();
            if (transition == null) {
                break;
            }
            Program program = withGiganticPage(transition.after());
            if (program != null) {
                programs.add(program);
            }
        }
        return programs.isEmpty() ? null : new Run(Path.GIGANTIC, programs, /* checksLeaks= */ false);
    }

    /** Returns the program of a state, with its folio replaced by one gigantic page. Null if that is impossible. */
    private @Nullable Program withGiganticPage(State state) {
        StartState singlePage =
                corpus.validStartStates().vary(state.start(), List.of(Dimension.value("folio=hugetlb-pmd")));
        if (singlePage == null) {
            return null;
        }
        // The state now has one PMD-sized hugetlb page. The largest hugetlb order turns that into a gigantic page.
        return programInLargerGuest(
                new State(singlePage, state.moves()),
                setup -> setup.with(Arg.RAM, "gigantic").with(Arg.HUGETLB, Arg.HUGETLB.max()),
                /* more= */ List.of());
    }

    /**
     * Returns a program for a larger guest. It builds a state, makes the calls in {@code more}, and reads the pages
     * back. Returns null if one of these calls is impossible.
     *
     * @param resize changes the program's setup call so that it asks for a larger guest
     */
    private @Nullable Program programInLargerGuest(State state, Function<Call, Call> resize, List<Call> more) {
        AddressSpace small = AddressSpace.of(kernel, state);
        if (small == null) {
            return null;
        }
        Call largerSetup = resize.apply(small.program().setup());
        // An AddressSpace models the effect of calls. Model the same calls again, after the new setup call.
        AddressSpace large = small.replaying(largerSetup, small.program(more).calls());
        return large == null ? null : large.program(large.readBack());
    }

    /** Returns the next job. Each path has one job at a time, so that it needs only one guest. */
    @Override
    public @Nullable Job next() {
        long spent = corpus.total().steps();
        if (spent < stepsBeforeStart) {
            return null;
        }
        // A trial is due if the search has gone beyond its usual budget, and a changed function has still not run. The
        // distance FAR means the latter.
        boolean isTrialDue =
                spent > SearchBudget.FOR_PATCH.steps() && corpus.maxUsefulDistance() == Corpus.Distance.FAR;
        List<Path> candidates = new ArrayList<>();
        if (isTrialDue && !awaitingTrial.isEmpty()) {
            candidates.add(awaitingTrial.remove());
        }
        for (Path path : relevant) {
            if (!running.contains(path)) {
                candidates.add(path);
            }
        }
        for (Path path : candidates) {
            Run job = path == Path.HIBERNATION ? hibernations.poll() : nextGiganticJob();
            if (job != null) {
                coverageBeforeLastJob = (BitSet) corpus.total().coverage().clone();
                running.add(path);
                return job;
            }
        }
        return null;
    }

    /** Runs whole programs on the guest of a slow path. */
    record Run(Path path, List<Program> programs, boolean checksLeaks) implements Job {

        @Override
        public void run(Worker worker) {
            // shouldStop() tells whether the search is to stop.
            for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
                Program program = programs.get(i);
                List<Outcome> outcomes = checksLeaks
                        ? LeakCheck.test(worker, List.of(program))
                        : List.of(runWithoutLeakCheck(worker, program));
                outcomes.forEach(outcome -> compareAndCount(worker, outcome));
            }
        }

        /**
         * Checks a run for a regression against the unpatched kernel, and counts it. The report lists hibernation as a
         * {@link Promise}, a guarantee to user space, so each resume counts as a test of that promise.
         */
        private void compareAndCount(Worker worker, Outcome ours) {
            worker.compare(ours);
            // The run has ended early for a reason that is no bug, such as a lack of memory. It is not counted.
            if (ours.abandoned() != null) {
                return;
            }
            boolean hibernates = ours.program().calls().contains(HIBERNATE);
            boolean resumed = hibernates && hasResumed(ours);
            worker.count(Counter.SLOW_PROGRAMS, 1);
            worker.count(CounterGroup.PROMISE, Feature.HIBERNATION.text(), resumed ? 1 : 0);
            if (hibernates) {
                worker.count(
                        CounterGroup.BROKEN_PROMISE,
                        Feature.HIBERNATION.text(),
                        ours.failures().size());
            }
        }

        /** Whether a program's hibernate call has returned 0, and nothing has failed. */
        private static boolean hasResumed(Outcome outcome) {
            int callNumber = outcome.program().calls().indexOf(HIBERNATE) + 1;
            Trace.Completion hibernation = outcome.trace().completion(callNumber);
            return outcome.failure() == null
                    && hibernation != null
                    && hibernation.seen().result() == 0;
        }

        private static Outcome runWithoutLeakCheck(Worker worker, Program program) {
            Outcome outcome = worker.runWhole(program);
            worker.report(/* earlier= */ List.of(), outcome, /* theirs= */ null);
            return outcome;
        }
    }

    @Override
    public void learn(Job job, JobResult result) {
        Run run = (Run) job;
        Code changed = corpus.kernels().patch().changed();
        // The counter has only the programs that were not abandoned.
        abandonedPrograms += run.programs.size() - result.statistics().get(Counter.SLOW_PROGRAMS);
        Code changedCodeRun = Code.of(result.coverage()).within(changed);
        boolean ranNewChangedCode = changedCodeRun.missingIn(coverageBeforeLastJob) > 0;
        if (ranNewChangedCode) {
            relevant.add(run.path);
        }
        running.remove(run.path);
        boolean hibernatedWithoutLeakCheck = run.path == Path.HIBERNATION && !run.checksLeaks;
        long resumesSoFar = corpus.total().statistics().get(CounterGroup.PROMISE, Feature.HIBERNATION.text());
        if (hibernatedWithoutLeakCheck && result.failures().isEmpty() && resumesSoFar == 0) {
            // The kernel neither failed nor resumed, so further hibernations would be wasted.
            kernelResumes = false;
            relevant.remove(run.path);
        }
    }

    /** Returns the numbers of tests that were not run, by the label that the report gives them. */
    @Override
    public Map<String, Long> leftOut() {
        String hibernationReason = kernelResumes ? whyLeftOut(Path.HIBERNATION) : ", since the kernel did not resume";
        long giganticTransitions = kernel.has(Feature.GIGANTIC) ? hugetlbTransitions.waiting() : 0;
        Map<String, Long> counts = new TreeMap<>();
        counts.put("slow programs that ended early", abandonedPrograms);
        counts.put("hibernations" + hibernationReason, (long) hibernations.size());
        counts.put("transitions with " + Feature.GIGANTIC + whyLeftOut(Path.GIGANTIC), giganticTransitions);
        return counts;
    }

    /** Returns the reason to append to a path's label in {@link #leftOut}; empty if the path is relevant. */
    private String whyLeftOut(Path path) {
        return relevant.contains(path) ? "" : ", since the patch is elsewhere";
    }
}
