package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Handles the failures of a running search, and tells the {@link Scheduler} when to end it.
 *
 * <p>The scheduler passes each job's result to {@link #take}. Each failure in it is saved at once
 * ({@link InterimFiles}), and goes to the judge, which repeats it, shrinks it, and tries it on the base (the kernel
 * without the patch) to see whether it is new. At the end, {@link #report} adds the bugs to the run's summary. The
 * search ends at an interrupt, when its budget is used up and {@link Extension} sees no reason for more, or with
 * {@code --fail-fast} at the first new bug. {@link LitmusRun} calls {@link #judge} and {@link #report} directly,
 * without a scheduler.
 *
 * <p>To <em>shrink</em> a failure is to minimise its program. A {@link Bug} is a group of failures with one
 * <em>signature</em>, the text that identifies a failure across runs. A bug is <em>known</em> if the base or a list of
 * known bugs has it too, and <em>new</em> if the judge has confirmed that it is not known. Otherwise the bug is
 * <em>unconfirmed</em>. Even a new bug does not fail the run if the file of {@code --baseline} lists its signature.
 *
 * <p>Work is counted in steps, each a fixed number of guest instructions. A job reports each failing program as a
 * {@link JobResult.Failed}. Its {@code ours()} lists the program's failures on the kernel under test, and its
 * {@code theirs()} is the program's failure on the base, if any.
 */
final class Triage implements Scheduler.Listener {
    /** The share of the remaining progress bar that an extension of the search takes. */
    private static final double EXTENSION_PROGRESS = 0.5;

    private final KernelRun run;
    private final RunContext context;
    private final boolean failFast;

    /**
     * Is given the kernel instructions that have run. Returns true if the coverage of the patch's lines is still too
     * low, so that the search should be extended.
     */
    private final Predicate<BitSet> needsMoreCoverage;

    private final InterimFiles interimFiles;
    /** Passes failures to the judge, and groups them into bugs. */
    private final Bugs bugs;
    /** An extra budget for judging failures, so that shrinking an old bug does not use up the search's own budget. */
    private final TriageAllowance allowance;

    /** The name of the strategy that found each bug. */
    private final Map<Finding, String> foundBy = new HashMap<>();

    /** The failures that only the base has shown. Of several failures with the same title, the first is kept. */
    private final Map<Failure.Identity, Finding> baseFailures = new LinkedHashMap<>();

    /** Watches the results of jobs for signs that a longer search could find a bug. */
    private Extension extension = new Extension();

    /** Gives the number of steps whose results {@code --resume} has taken from disk so far. */
    private LongSupplier reusedSteps = () -> 0;

    /** The value of {@link #reusedSteps} when the clock was last read. */
    private long lastReusedSteps;

    /** The {@code System.nanoTime} from which the time limit of the option {@code --for} is counted. */
    private long startNanos;

    /** Whether a bug has been found that fails the run. */
    private boolean hasNewBug;

    Triage(KernelRun run, boolean failFast, Predicate<BitSet> needsMoreCoverage) {
        this.run = run;
        this.context = run.context();
        this.failFast = failFast;
        this.allowance = new TriageAllowance(context.budget());
        this.needsMoreCoverage = needsMoreCoverage;
        this.interimFiles = new InterimFiles(run.failures());
        this.bugs = new Bugs(run.judge(), interimFiles);
    }

    /**
     * Runs the search to its end, and reports its bugs even if QEMU fails.
     *
     * @return the confirmed differences from the base, or null if the search has {@link #endedEarly}
     */
    @Nullable
    Comparison run(Corpus corpus, Scheduler scheduler, Engine engine, SearchBudget budget) {
        // hasNewBug is already set only if decidesWithin() has found a bug. Then this method continues the same search,
        // so the clock must not start again.
        if (!hasNewBug) {
            begin(engine);
        }
        boolean completed = false;
        try {
            scheduler.run(engine, budget, this);
            context.progress().at("confirming differences", /* steps= */ 0, /* max= */ 0);
            // Repeat the calls in which the two kernels have differed, to confirm the differences. These runs may show
            // further failures, which are judged as finds of the directed strategy.
            Comparison comparison = endedEarly() ? null : Comparison.of(corpus, context.stop());
            if (comparison != null) {
                judge(Strategy.DIRECTED.toString(), comparison.failures());
            }
            completed = true;
            // An interrupt leaves differences unconfirmed. Return null then, so that the report does not claim that
            // there are no differences.
            return context.stop().shouldStop() ? null : comparison;
        } finally {
            // Add the search's coverage to the run's coverage, even if QEMU has failed.
            run.runner().coverage().or(corpus.total().coverage());
            report(completed);
        }
    }

    /**
     * Runs the first steps of a search, and returns whether a new failure or an interrupt has decided the run. The
     * engine stays open, and the bugs are reported later by {@link #run}. If QEMU fails, though, the engine is closed
     * and the bugs are reported at once.
     */
    boolean decidesWithin(long steps, Corpus corpus, Scheduler scheduler, Engine engine) {
        begin(engine);
        try {
            scheduler.runUntil(steps, engine, this);
            return hasNewBug || context.stop().shouldStop();
        } catch (RuntimeException e) {
            engine.close();
            run.runner().coverage().or(corpus.total().coverage());
            report(/* completed= */ false);
            throw e;
        }
    }

    /** Starts the clock for a new search. */
    private void begin(Engine engine) {
        extension = new Extension();
        reusedSteps = engine instanceof Journal journal ? journal::reused : () -> 0;
        lastReusedSteps = 0;
        startNanos = System.nanoTime();
    }

    /**
     * Adds all bugs to the run's summary, and deletes their temporary files.
     *
     * @param completed whether the search ended normally; otherwise the files of unshrunk failures stay
     */
    void report(boolean completed) {
        for (Bug bug : bugs.all()) {
            // If the bug needs a race, add the kernel stacks at which its threads switch.
            Bug withStacks = RaceStacks.addTo(bug, run.runner(), context.stop());
            run.report(withStacks, String.valueOf(foundBy.get(bug.finding())));
        }
        // end() deletes the temporary files, and returns the files that stay.
        interimFiles.end(completed).forEach(run.summary()::reportUnshrunkFile);
    }

    /** The first bug that fails the run, or null. */
    @Nullable
    Bug newBug() {
        return bugs.all().stream()
                .filter(bug -> bug.isNew()
                        && !context.baseline().accepts(bug.signature().toString()))
                .findFirst()
                .orElse(null);
    }

    /** Judges the failures of a job, and returns the steps to charge to the search's budget for that. */
    @Override
    public long take(Strategy strategy, JobResult result) {
        extension.add(result);
        long judgingSteps = judge(strategy.toString(), result.failures());
        // The search pays only for the steps that the allowance does not cover.
        return allowance.charge(judgingSteps, hasNewBug);
    }

    /** Judges the failures of a job, and returns the steps that this has cost. */
    long judge(String strategy, List<JobResult.Failed> failures) {
        long before = run.cost();
        for (JobResult.Failed failure : failures) {
            boolean failsOnlyOnBase = failure.ours().isEmpty();
            if (failsOnlyOnBase) {
                Finding onBase = failure.theirs();
                if (onBase != null) {
                    failsOnBase(onBase);
                }
            } else if (!endedEarly() && !repeatsKnownBug(failure)) {
                showJudging(failure.ours().get(0));
                // This runs the judge. earlier() has the programs that ran before the failing program.
                bugs.add(failure.earlier(), failure.program(), failure.ours());
                // A bug that has no strategy yet has just been added.
                bugs.all().forEach(bug -> foundBy.putIfAbsent(bug.finding(), strategy));
                hasNewBug = newBug() != null;
            }
        }
        // Stop showing the judge's progress: see showJudging.
        run.judge().reportProgressTo(activity -> {});
        // Hand the judge's guests back to the threads of the search.
        run.releaseVms();
        // Convert the runners' cost into steps of the search's budget.
        return Subject.steps(run.cost() - before);
    }

    /** Names a failure at once, since confirming and shrinking it can take long. */
    private void showJudging(Failure failure) {
        String found = "found " + failure.title();
        context.progress().at(found + "; confirming it", /* steps= */ 0, /* max= */ 0);
        run.judge().reportProgressTo(activity -> context.progress().at(found + "; " + activity, /* steps= */ 0, /* max= */ 0));
    }

    /**
     * Whether a failure is just another case of a known bug. A bug of a released kernel fails thousands of programs,
     * and the judge needs to see only the first.
     */
    private boolean repeatsKnownBug(JobResult.Failed failure) {
        Finding onTested = new Finding(failure.program(), failure.ours().get(0));
        Finding onBase = failure.theirs();
        // The base must fail in the same way at the same call. A crash that only the tested kernel has makes the
        // failure a different one.
        boolean sameOnBase = onBase != null
                && onBase.failure().sameAs(onTested.failure())
                && onBase.failure().call() == onTested.failure().call()
                && (onBase.failure().crashed() || !onTested.failure().crashed());
        // Without a base, the judge can be skipped only for a program with a single failure. Otherwise a known first
        // failure would hide the program's other failures.
        boolean soleFailureWithoutBase = run.base() == null && failure.ours().size() == 1;
        if (!soleFailureWithoutBase && !sameOnBase) {
            return false;
        }
        return bugs.all().stream()
                .anyMatch(bug -> bug.isKnown() && bug.signature().covers(onTested.signature()));
    }

    /** Records a failure that only the base has shown. The patch may have fixed it. */
    void failsOnBase(Finding finding) {
        run.judge().noteFailureOnBase(finding);
        baseFailures.putIfAbsent(finding.failure().identity(), finding);
    }

    /** Failures of the base that the kernel under test has not shown on the same program; one for each title. */
    List<Finding> baseFailures() {
        return List.copyOf(baseFailures.values());
    }

    /**
     * Whether the report withholds the details of any failure of either kernel, because that failure may be a security
     * bug of a released kernel.
     */
    boolean withholdsAny() {
        return bugs.all().stream().anyMatch(bug -> run.failures().of(bug).withheld(bug.finding()))
                || baseFailures().stream().anyMatch(finding -> Redaction.withholds(finding));
    }

    /** Whether every bug found so far is a known one. */
    boolean allKnown() {
        return bugs.all().stream().allMatch(Bug::isKnown);
    }

    /** Whether a failure or an interrupt has ended the search. */
    boolean endedEarly() {
        return context.stop().shouldStop() || (failFast && hasNewBug);
    }

    /** Whether the search should stop now: it has ended early, or the time of {@code --for} is up. */
    @Override
    public boolean shouldStop() {
        Duration time = context.budget().time();
        return endedEarly() || (time != null && elapsedMillis() >= time.toMillis());
    }

    /**
     * The time spent so far. A search with {@code --resume} first reuses its saved results. The clock restarts whenever
     * more results have been reused, so that only new work counts.
     */
    private long elapsedMillis() {
        if (reusedSteps.getAsLong() > lastReusedSteps) {
            lastReusedSteps = reusedSteps.getAsLong();
            startNanos = System.nanoTime();
        }
        return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
    }

    /** Whether to extend a search that has used up its default budget. */
    @Override
    public boolean wantsMore(Corpus corpus) {
        BitSet executed = (BitSet) corpus.total().coverage().clone();
        executed.or(run.runner().coverage());
        boolean unconfirmed = bugs.all().stream().anyMatch(bug -> !bug.isKnown() && !bug.isNew());
        // Why the search should go on, or null if there is no reason.
        String reason = extension.reason(corpus, unconfirmed, needsMoreCoverage.test(executed));
        if (hasNewBug || reason == null) {
            return false;
        }
        OverallProgress.stage(context, EXTENSION_PROGRESS);
        run.summary().detail(Topic.BUDGET, "raised, for " + reason);
        return true;
    }

    @Override
    public void progress(long spent, long budget) {
        Duration time = context.budget().time();
        String activity = "searching, " + Phrases.count(spent, "step") + (hasNewBug ? ", a failure is saved" : "");
        if (time == null) {
            context.progress().at(activity, spent, budget);
        } else {
            context.progress().at(activity, elapsedMillis(), time.toMillis());
        }
    }
}
