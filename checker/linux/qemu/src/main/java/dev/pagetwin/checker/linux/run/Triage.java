package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.run.race.RaceStacks;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides which of a kernel's failures are new, groups the failures into bugs, and reports the bugs at the end.
 * {@link SearchDriver} and {@link LitmusRun} use it as follows:
 *
 * <ol>
 *   <li>They pass failures to {@link #judgeFailures} as they find them. Unless a cheap check settles a failure, it is
 *       saved to a temporary file. Then the <em>judge</em> ({@link KernelRun#judge}) repeats the failure, shrinks its
 *       program, and tries the program on the <em>base</em>, which is the kernel without the patch.
 *   <li>They call {@link #report}, which adds the bugs to the run's summary.
 * </ol>
 *
 * <p>A bug is <em>known</em> if the judge excuses it: usually because the base has it too or, without a base, because
 * it is on a list of known bugs. It is <em>new</em> if the judge has confirmed that it is not known. Any other bug is
 * <em>unconfirmed</em>. A new bug fails the run, unless the user's {@code --baseline} file accepts it.
 */
final class Triage {

    private final KernelRun run;
    private final RunContext context;
    private final boolean failFast;

    /** The temporary files, which keep a failure in case the run is killed while the judge works on it. */
    private final InterimFiles interimFiles;

    /** Passes failures to the judge, and groups them into bugs. */
    private final Bugs bugs;

    /** For each bug's failure, the name of the search strategy or litmus test that found it. */
    private final Map<Finding, String> foundBy = new HashMap<>();

    /** The listings given to {@link #setListing}, by the bug's failure. */
    private final Map<Finding, List<String>> listings = new HashMap<>();

    /** The failures given to {@link #addFailureOfBase}. Of several with the same identity, the first is kept. */
    private final Map<Failure.Identity, Finding> baseFailures = new LinkedHashMap<>();

    /** Whether a bug has been found that fails the run. */
    private boolean hasBugThatFailsRun;

    Triage(KernelRun run, boolean failFast) {
        this.run = run;
        this.context = run.context();
        this.failFast = failFast;
        this.interimFiles = new InterimFiles(run.failureReporter());
        this.bugs = new Bugs(run.judge(), interimFiles);
    }

    /**
     * Judges some programs that have failed on the kernel under test, on the base, or on both.
     *
     * @param strategy the name of the search strategy or litmus test that has found them
     * @return the work that this took, in the unit of the search's budget: average system calls
     */
    long judgeFailures(String strategy, List<JobResult.Failed> failedPrograms) {
        long costBefore = run.cost();
        for (JobResult.Failed failed : failedPrograms) {
            List<Failure> onTested = failed.ours();
            Finding onBase = failed.theirs();
            if (onTested.isEmpty()) {
                if (onBase != null) {
                    addFailureOfBase(onBase);
                }
            } else if (!hasEndedEarly() && !repeatsKnownBug(failed.program(), onTested, onBase)) {
                showJudging(onTested.get(0));
                bugs.add(failed.earlier(), failed.program(), onTested);
                creditAddedBugsTo(strategy);
                hasBugThatFailsRun = firstBugThatFailsRun() != null;
            }
        }
        // Remove the progress callback that showJudging() has installed.
        run.judge().reportProgressTo(_ -> {});
        // Release the VMs that the judge has used, so that the threads of the search can use them again.
        run.releaseVms();
        return MeteredKernel.costToSteps(run.cost() - costBefore);
    }

    /** Records {@code strategy} as the finder of each bug that has no finder yet. */
    private void creditAddedBugsTo(String strategy) {
        bugs.all().forEach(bug -> foundBy.putIfAbsent(bug.finding(), strategy));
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
     * Whether a failure is just another case of a known bug, so that the judge can be skipped. One bug of a released
     * kernel can make thousands of programs fail, and the judge needs to see only the first.
     */
    private boolean repeatsKnownBug(Program program, List<Failure> onTested, @Nullable Finding onBase) {
        Finding first = new Finding(program, onTested.get(0));
        if (onBase != null && isSameFailure(onBase.failure(), first.failure())) {
            return matchesKnownBug(first);
        }
        if (run.base() != null) {
            // The base has not failed in the same way, so the patch may be to blame.
            return false;
        }
        // If the program has a second failure, that failure could be new.
        return onTested.size() == 1 && matchesKnownBug(first);
    }

    private boolean matchesKnownBug(Finding finding) {
        return bugs.all().stream()
                .anyMatch(bug -> bug.isKnown() && bug.signature().covers(finding.signature()));
    }

    /**
     * Whether both kernels fail in the same way at the same call. The failures differ if only the tested kernel has
     * also crashed, or has broken a rule for page tables and TLBs (a "breach").
     */
    private static boolean isSameFailure(Failure onBase, Failure onTested) {
        boolean isWorseOnTested = onTested.includesCrashOrBreach() && !onBase.includesCrashOrBreach();
        return onBase.sameAs(onTested) && onBase.call() == onTested.call() && !isWorseOnTested;
    }

    /** Records a failure that the base has shown. The patch may have fixed it. */
    void addFailureOfBase(Finding finding) {
        run.judge().noteFailureOnBase(finding);
        baseFailures.putIfAbsent(finding.failure().identity(), finding);
    }

    /** Makes {@link #report} show a bug's failing program as these lines, in place of its plain calls. */
    void setListing(Bug bug, List<String> listing) {
        listings.put(bug.finding(), listing);
    }

    /**
     * Adds all bugs to the run's summary, and deletes their temporary files.
     *
     * @param completed whether the search ended normally. If not, the file of a failure that is not yet shrunk is kept
     */
    void report(boolean completed) {
        for (Bug bug : bugs.all()) {
            Bug withStacks = RaceStacks.withStacks(bug, run.runner(), context.stop());
            Finding finding = bug.finding();
            List<String> listing = listings.getOrDefault(finding, KernelCex.listing(finding.program()));
            run.reportBug(withStacks, String.valueOf(foundBy.get(finding)), listing);
        }
        interimFiles.deleteAndReturnRemaining(completed).forEach(run.summary()::noteUnshrunkFile);
    }

    /** The first new bug that the file of {@code --baseline} does not accept, or null. Such a bug fails the run. */
    @Nullable
    Bug firstBugThatFailsRun() {
        return bugs.all().stream()
                .filter(bug -> bug.isNew()
                        && !context.baseline().accepts(bug.signature().toString()))
                .findFirst()
                .orElse(null);
    }

    /** The recorded failures of the base, without duplicates. The kernel under test may have some of them too. */
    List<Finding> baseFailures() {
        return List.copyOf(baseFailures.values());
    }

    /**
     * Whether the report withholds the details of any failure of either kernel, because that failure may be a security
     * bug of a released kernel.
     */
    boolean hasPossibleSecurityBug() {
        return bugs.all().stream().anyMatch(run.failureReporter()::isWithheld)
                || baseFailures().stream().anyMatch(finding -> Redaction.withholds(finding));
    }

    /** Whether every bug found so far is a known one. */
    boolean areAllBugsKnown() {
        return bugs.all().stream().allMatch(Bug::isKnown);
    }

    boolean hasBugThatFailsRun() {
        return hasBugThatFailsRun;
    }

    boolean hasUnconfirmedBug() {
        return bugs.all().stream().anyMatch(bug -> !bug.isKnown() && !bug.isNew());
    }

    /** Whether a failure or an interrupt has ended the search. */
    boolean hasEndedEarly() {
        return context.stop().shouldStop() || (failFast && hasBugThatFailsRun);
    }
}
