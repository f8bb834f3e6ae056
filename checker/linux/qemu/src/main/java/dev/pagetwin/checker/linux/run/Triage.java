package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.run.race.RaceStacks;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges the failures of a search or a litmus test, groups them into bugs, and reports these at the end.
 * {@link SearchDriver} and {@link LitmusRun} use it in two steps:
 *
 * <ol>
 *   <li>{@link #judge} takes the failures of each job. A failure is saved at once ({@link InterimFiles}). Then it is
 *       repeated, its program is minimised, and it is tried on the base (the kernel without the patch).
 *   <li>{@link #report} adds the bugs to the run's summary.
 * </ol>
 *
 * <p>A bug is <em>known</em> if the base or a list of known bugs has it too, <em>new</em> if the judge has confirmed
 * that it is not known, and otherwise <em>unconfirmed</em>.
 */
final class Triage {

    private final KernelRun run;
    private final RunContext context;
    private final boolean failFast;

    private final InterimFiles interimFiles;
    /** Passes failures to the judge, and groups them into bugs. */
    private final Bugs bugs;

    /** The name of the strategy that found each bug. */
    private final Map<Finding, String> foundBy = new HashMap<>();

    /** The failures that only the base has shown. Of several with the same title, the first is kept. */
    private final Map<Failure.Identity, Finding> baseFailures = new LinkedHashMap<>();

    /** Whether a bug has been found that fails the run. */
    private boolean hasNewBug;

    Triage(KernelRun run, boolean failFast) {
        this.run = run;
        this.context = run.context();
        this.failFast = failFast;
        this.interimFiles = new InterimFiles(run.failureReporter());
        this.bugs = new Bugs(run.judge(), interimFiles);
    }

    /** Judges the failures of a job, and returns what this has cost, in steps of the search budget. */
    long judge(String strategy, List<JobResult.Failed> failures) {
        long costBefore = run.cost();
        for (JobResult.Failed failure : failures) {
            boolean failsOnlyOnBase = failure.ours().isEmpty();
            if (failsOnlyOnBase) {
                Finding onBase = failure.theirs();
                if (onBase != null) {
                    addFailureOfBase(onBase);
                }
            } else if (!hasEndedEarly() && !repeatsKnownBug(failure)) {
                showJudging(failure.ours().get(0));
                bugs.add(failure.earlier(), failure.program(), failure.ours());
                // A bug that has no strategy yet has just been added.
                bugs.all().forEach(bug -> foundBy.putIfAbsent(bug.finding(), strategy));
                hasNewBug = firstNewBug() != null;
            }
        }
        // Remove the watcher that showJudging() has installed.
        run.judge().reportProgressTo(activity -> {});
        // Hand the judge's guests back to the threads of the search.
        run.releaseVms();
        return MeteredKernel.steps(run.cost() - costBefore);
    }

    /** Names a failure at once, since confirming and shrinking it can take long. */
    private void showJudging(Failure failure) {
        String found = "found " + failure.title();
        context.progress().at(found + "; confirming it", /* steps= */ 0, /* max= */ 0);
        run.judge()
                .reportProgressTo(
                        activity -> context.progress().at(found + "; " + activity, /* steps= */ 0, /* max= */ 0));
    }

    /**
     * Whether a failure is just another case of a known bug. A bug of a released kernel fails thousands of programs,
     * and the judge needs to see only the first.
     */
    private boolean repeatsKnownBug(JobResult.Failed failure) {
        Finding onTested = new Finding(failure.program(), failure.ours().get(0));
        Finding onBase = failure.theirs();
        boolean sameOnBase = onBase != null && isSameFailure(onBase.failure(), onTested.failure());
        // Without a base, the judge can be skipped only for a program with a single failure. Otherwise a known first
        // failure would hide the program's other failures.
        boolean soleFailureWithoutBase = run.base() == null && failure.ours().size() == 1;
        if (!soleFailureWithoutBase && !sameOnBase) {
            return false;
        }
        return bugs.all().stream()
                .anyMatch(bug -> bug.isKnown() && bug.signature().covers(onTested.signature()));
    }

    /** Whether both kernels fail in the same way at the same call, and the tested kernel does not crash alone. */
    private static boolean isSameFailure(Failure onBase, Failure onTested) {
        boolean onlyTestedCrashed = onTested.includesCrash() && !onBase.includesCrash();
        return onBase.sameAs(onTested) && onBase.call() == onTested.call() && !onlyTestedCrashed;
    }

    /** Records a failure that only the base has shown. The patch may have fixed it. */
    void addFailureOfBase(Finding finding) {
        run.judge().noteFailureOnBase(finding);
        baseFailures.putIfAbsent(finding.failure().identity(), finding);
    }

    /**
     * Adds all bugs to the run's summary, and deletes their temporary files.
     *
     * @param completed whether the search ended normally; otherwise the files of unshrunk failures stay
     */
    void report(boolean completed) {
        for (Bug bug : bugs.all()) {
            Bug withStacks = RaceStacks.withStacks(bug, run.runner(), context.stop());
            run.reportBug(withStacks, String.valueOf(foundBy.get(bug.finding())));
        }
        interimFiles.deleteAndReturnRemaining(completed).forEach(run.summary()::reportUnshrunkFile);
    }

    /** The first new bug that the file of {@code --baseline} does not accept, or null. Such a bug fails the run. */
    @Nullable
    Bug firstNewBug() {
        return bugs.all().stream()
                .filter(bug -> bug.isNew()
                        && !context.baseline().accepts(bug.signature().toString()))
                .findFirst()
                .orElse(null);
    }

    /** Failures of the base that the kernel under test has not shown on the same program; one for each title. */
    List<Finding> baseFailures() {
        return List.copyOf(baseFailures.values());
    }

    /**
     * Whether the report withholds the details of any failure of either kernel, because that failure may be a security
     * bug of a released kernel.
     */
    boolean hasPossibleSecurityBug() {
        return bugs.all().stream()
                        .anyMatch(bug -> run.failureReporter().forBug(bug).isWithheld(bug.finding()))
                || baseFailures().stream().anyMatch(finding -> Redaction.withholds(finding));
    }

    /** Whether every bug found so far is a known one. */
    boolean areAllBugsKnown() {
        return bugs.all().stream().allMatch(Bug::isKnown);
    }

    /** Whether a bug has been found that fails the run. */
    boolean hasNewBug() {
        return hasNewBug;
    }

    boolean hasUnconfirmedBug() {
        return bugs.all().stream().anyMatch(bug -> !bug.isKnown() && !bug.isNew());
    }

    /** Whether a failure or an interrupt has ended the search. */
    boolean hasEndedEarly() {
        return context.stop().shouldStop() || (failFast && hasNewBug);
    }
}
