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

/** Watches a search: it takes each failure to the judge, saves it at once, shows the progress, and says when to end. */
final class Triage implements Scheduler.Listener {
    private final KernelRun run;
    private final RunContext context;
    private final boolean failFast;
    private final Predicate<BitSet> incomplete;
    private final InterimFiles files;
    private final Bugs bugs;
    private final TriageAllowance allowance;
    private final Map<Finding, String> foundBy = new HashMap<>();
    private final Map<Failure.Identity, Finding> ofBase = new LinkedHashMap<>();
    private Extension extension = new Extension();
    private LongSupplier reused = () -> 0;
    private long lastReused;
    private long start;
    private boolean failed;

    Triage(KernelRun run, boolean failFast, Predicate<BitSet> incomplete) {
        this.run = run;
        this.context = run.context();
        this.failFast = failFast;
        this.allowance = new TriageAllowance(context.budget());
        this.incomplete = incomplete;
        this.files = new InterimFiles(run.failures());
        this.bugs = new Bugs(run.judge(), files);
    }

    /**
     * Runs the search, and reports its bugs even if QEMU fails.
     *
     * @return the differences from the base, or null if the search has {@link #endedEarly}: nobody then waits for the
     *     rest
     */
    @Nullable
    Comparison run(Corpus corpus, Scheduler scheduler, Engine engine, SearchBudget budget) {
        // After an early failure the same search goes on, and so does its clock.
        if (!failed) {
            begin(engine);
        }
        boolean whole = false;
        try {
            scheduler.run(engine, budget, this);
            context.progress().at("confirming differences", 0, 0);
            Comparison comparison = endedEarly() ? null : Comparison.of(corpus, context.stop());
            if (comparison != null) {
                judge(Strategy.DIRECTED.toString(), comparison.failures());
            }
            whole = true;
            // An interrupt leaves differences unconfirmed, which must not read as none.
            return context.stop().requested() ? null : comparison;
        } finally {
            // The lines that have run count even if QEMU fails.
            run.runner().coverage().or(corpus.total().coverage());
            report(whole);
        }
    }

    /**
     * Runs the first steps of a search, and returns whether a new failure or an interrupt has decided the run. The
     * engine stays open, and the bugs wait for {@link #run}, unless QEMU fails.
     */
    boolean decidesWithin(long steps, Corpus corpus, Scheduler scheduler, Engine engine) {
        begin(engine);
        try {
            scheduler.runUntil(steps, engine, this);
            return failed || context.stop().requested();
        } catch (RuntimeException e) {
            engine.close();
            run.runner().coverage().or(corpus.total().coverage());
            report(false);
            throw e;
        }
    }

    private void begin(Engine engine) {
        extension = new Extension();
        reused = engine instanceof Journal journal ? journal::reused : () -> 0;
        lastReused = 0;
        start = System.nanoTime();
    }

    /** Reports all bugs. Unless the work was {@code whole}, the files of unshrunk failures stay. */
    void report(boolean whole) {
        bugs.all()
                .forEach(bug -> run.report(
                        RaceStacks.addTo(bug, run.runner(), context.stop()),
                        String.valueOf(foundBy.get(bug.finding()))));
        files.end(whole).forEach(run.summary()::unshrunk);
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

    @Override
    public long take(Strategy strategy, JobResult result) {
        extension.add(result);
        return allowance.charge(judge(strategy.toString(), result.failures()), failed);
    }

    /** Judges the failures of a job, and returns the steps that this has cost. */
    long judge(String strategy, List<JobResult.Failed> failures) {
        long before = run.cost();
        for (JobResult.Failed failure : failures) {
            if (failure.ours().isEmpty()) {
                Finding onBase = failure.theirs();
                if (onBase != null) {
                    failsOnBase(onBase);
                }
            } else if (!endedEarly() && !isRepeat(failure)) {
                showJudging(failure.ours().get(0));
                bugs.add(failure.earlier(), failure.program(), failure.ours());
                bugs.all().forEach(bug -> foundBy.putIfAbsent(bug.finding(), strategy));
                failed = newBug() != null;
            }
        }
        run.judge().watch(activity -> {});
        run.releaseVms();
        return Subject.steps(run.cost() - before);
    }

    /** Names a failure at once, since confirming and shrinking it can take long. */
    private void showJudging(Failure failure) {
        String found = "found " + failure.title();
        context.progress().at(found + "; confirming it", 0, 0);
        run.judge().watch(activity -> context.progress().at(found + "; " + activity, 0, 0));
    }

    /** A bug of a released kernel fails thousands of transitions, and the judge needs to see only the first. */
    private boolean isRepeat(JobResult.Failed failure) {
        Finding ours = new Finding(failure.program(), failure.ours().get(0));
        Finding theirs = failure.theirs();
        boolean sameOnBase = theirs != null
                && theirs.failure().sameAs(ours.failure())
                && theirs.failure().call() == ours.failure().call()
                && (theirs.failure().crashed() || !ours.failure().crashed());
        // A known leak must not hide the next one in the list.
        return (run.base() == null && failure.ours().size() == 1 || sameOnBase)
                && bugs.all().stream()
                        .anyMatch(bug -> bug.known() && bug.signature().covers(ours.signature()));
    }

    void failsOnBase(Finding finding) {
        run.judge().failsOnBase(finding);
        ofBase.putIfAbsent(finding.failure().identity(), finding);
    }

    /** Failures of the base that the kernel under test has not shown on the same program; one for each title. */
    List<Finding> ofBase() {
        return List.copyOf(ofBase.values());
    }

    /** Whether a failure of either kernel may be a security bug of a released one. */
    boolean withholdsAny() {
        return bugs.all().stream().anyMatch(bug -> run.failures().of(bug).withheld(bug.finding()))
                || ofBase().stream().anyMatch(finding -> Redaction.withholds(finding));
    }

    boolean allKnown() {
        return bugs.all().stream().allMatch(Bug::known);
    }

    /** Whether a failure or an interrupt has ended the search. */
    boolean endedEarly() {
        return context.stop().requested() || failFast && failed;
    }

    @Override
    public boolean requested() {
        Duration time = context.budget().time();
        return endedEarly() || time != null && elapsedMillis() >= time.toMillis();
    }

    /** The time of {@code --for} starts when the saved results are used up. */
    private long elapsedMillis() {
        if (reused.getAsLong() > lastReused) {
            lastReused = reused.getAsLong();
            start = System.nanoTime();
        }
        return Duration.ofNanos(System.nanoTime() - start).toMillis();
    }

    @Override
    public boolean wantsMore(Corpus corpus) {
        BitSet executed = (BitSet) corpus.total().coverage().clone();
        executed.or(run.runner().coverage());
        boolean unconfirmed = bugs.all().stream().anyMatch(bug -> !bug.known() && !bug.isNew());
        String reason = extension.reason(corpus, unconfirmed, incomplete.test(executed));
        if (failed || reason == null) {
            return false;
        }
        OverallProgress.stage(context, 0.5);
        run.summary().detail(Topic.BUDGET, "raised, for " + reason);
        return true;
    }

    @Override
    public void progress(long spent, long budget) {
        Duration time = context.budget().time();
        String activity = "searching, " + Phrases.count(spent, "step") + (failed ? ", a failure is saved" : "");
        context.progress()
                .at(activity, time == null ? spent : elapsedMillis(), time == null ? budget : time.toMillis());
    }
}
