package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Has failures judged, groups them into bugs, and reports these at the end. A bug is known if the judge excuses it, new
 * if the judge has confirmed that it is not known, and otherwise unconfirmed.
 */
final class Triage {

    private final KernelRun run;
    private final RunContext context;
    private final boolean failFast;

    private final InterimFiles interimFiles;

    private final Bugs bugs;

    /** For each bug's failure, the name of the search strategy or litmus test that found it. */
    private final Map<Finding, String> foundBy = new HashMap<>();

    private final Map<Finding, List<String>> listings = new HashMap<>();

    /** The first failure of each identity is kept. */
    private final Map<Failure.Identity, Finding> baseFailures = new LinkedHashMap<>();

    private boolean hasBugThatFailsRun;

    Triage(KernelRun run, boolean failFast) {
        this.run = run;
        this.context = run.context();
        this.failFast = failFast;
        this.interimFiles = new InterimFiles(run.failureReporter());
        this.bugs = new Bugs(run.judge(), interimFiles);
    }

    /** {@code strategy} names what has found them. Returns the work that this took, in steps. */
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

    /** One bug of a released kernel can make thousands of programs fail, and the judge needs to see only the first. */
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

    /** The failures differ if only the tested kernel has also crashed, or has a breach. */
    private static boolean isSameFailure(Failure onBase, Failure onTested) {
        boolean isWorseOnTested = onTested.includesCrashOrBreach() && !onBase.includesCrashOrBreach();
        return onBase.sameAs(onTested) && onBase.call() == onTested.call() && !isWorseOnTested;
    }

    void addFailureOfBase(Finding finding) {
        run.judge().noteFailureOnBase(finding);
        baseFailures.putIfAbsent(finding.failure().identity(), finding);
    }

    void setListing(Bug bug, List<String> listing) {
        listings.put(bug.finding(), listing);
    }

    /** Unless the search has {@code completed}, the file of a failure that is not yet shrunk is kept. */
    void report(boolean completed) {
        for (Bug bug : bugs.all()) {
            Bug withStacks = RaceStacks.withStacks(bug, run.runner(), context.stop());
            Finding finding = bug.finding();
            List<String> listing = listings.getOrDefault(finding, KernelCex.listing(finding.program()));
            run.reportBug(withStacks, String.valueOf(foundBy.get(finding)), listing);
        }
        interimFiles.deleteAndReturnRemaining(completed).forEach(run.summary()::noteUnshrunkFile);
    }

    @Nullable
    Bug firstBugThatFailsRun() {
        return bugs.all().stream()
                .filter(bug -> bug.isNew()
                        && !context.baseline().accepts(bug.signature().toString()))
                .findFirst()
                .orElse(null);
    }

    /** The kernel under test may have some of these too. */
    List<Finding> baseFailures() {
        return List.copyOf(baseFailures.values());
    }

    /** Covers the failures of both kernels. */
    boolean hasPossibleSecurityBug() {
        return bugs.all().stream().anyMatch(run.failureReporter()::isWithheld)
                || baseFailures().stream().anyMatch(finding -> Redaction.withholds(finding));
    }

    boolean areAllBugsKnown() {
        return bugs.all().stream().allMatch(Bug::isKnown);
    }

    boolean hasBugThatFailsRun() {
        return hasBugThatFailsRun;
    }

    boolean hasUnconfirmedBug() {
        return bugs.all().stream().anyMatch(bug -> !bug.isKnown() && !bug.isNew());
    }

    boolean hasEndedEarly() {
        return context.stop().shouldStop() || (failFast && hasBugThatFailsRun);
    }

    /**
     * Saves failures during the search, so that none is lost if the run is killed: first as {@code NAME-unshrunk.cex},
     * and once a new bug is shrunk, as {@code NAME-interim.cex}.
     */
    static final class InterimFiles implements Bugs.Listener {
        private final FailureReporter failureReporter;
        private final Set<Path> unshrunkFiles = new TreeSet<>();
        private final Set<Path> shrunkFiles = new HashSet<>();
        private boolean hasEveryWriteSucceeded = true;

        InterimFiles(FailureReporter failureReporter) {
            this.failureReporter = failureReporter;
        }

        /** Returns the action that deletes the unshrunk files again. */
        @Override
        public Runnable save(Finding finding) {
            write(finding, failureReporter.isWithheldUntilJudged(finding), "-unshrunk", unshrunkFiles);
            return () -> unshrunkFiles.removeIf(InterimFiles::delete);
        }

        @Override
        public void found(Bug bug) {
            if (bug.isKnown()) {
                return;
            }
            boolean wroteNewFile = write(bug.finding(), failureReporter.isWithheld(bug), "-interim", shrunkFiles);
            if (wroteNewFile) {
                unshrunkFiles.removeIf(InterimFiles::delete);
            }
        }

        /**
         * Unless the search has {@code completed}, the files of failures that were never shrunk stay, and are returned.
         */
        Set<Path> deleteAndReturnRemaining(boolean completed) {
            shrunkFiles.removeIf(InterimFiles::delete);
            if (completed) {
                unshrunkFiles.removeIf(InterimFiles::delete);
            }
            return unshrunkFiles;
        }

        /** Returns true if the write worked and the file is new. */
        private boolean write(Finding finding, boolean withheld, String suffix, Set<Path> written) {
            String name = FailureReporter.fileNameStem(finding) + suffix + Counterexamples.EXTENSION;
            Path file = failureReporter.path(name, withheld);
            // Stop trying after the first failed write, so that a full disk is reported only once.
            if (hasEveryWriteSucceeded) {
                hasEveryWriteSucceeded = failureReporter.writeCounterexample(finding, file, withheld);
            }
            return hasEveryWriteSucceeded && written.add(file);
        }

        private static boolean delete(Path file) {
            return file.toFile().delete() || !Files.exists(file);
        }
    }
}
