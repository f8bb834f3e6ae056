package dev.pagetwin.checker.linux.verdict;

import static dev.pagetwin.checker.common.result.Verdict.FAIL;
import static dev.pagetwin.checker.common.result.Verdict.INCONCLUSIVE;
import static dev.pagetwin.checker.common.result.Verdict.PASS;
import static dev.pagetwin.checker.common.result.Verdict.SKIP;
import static dev.pagetwin.checker.common.result.VerdictRow.always;
import static dev.pagetwin.checker.common.result.VerdictRow.otherwise;
import static dev.pagetwin.checker.common.result.VerdictRow.when;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.BehaviourChange;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.GainedFeature;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.IncompleteComparison;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.LostFeature;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.ModelComparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.OnlySkips;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.SearchExtent;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.BugInLitmusTest;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FailureWithoutBase;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FixedFailure;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.TriagedFailure;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootCrash;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootRegression;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.GuestError;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.Prerequisites;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.TestsPrevented;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnmetNeeds;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnprobedBase;
import dev.pagetwin.checker.linux.verdict.ProgramEvidence.ProgramEnd;
import dev.pagetwin.checker.linux.verdict.ProgramEvidence.ProgramProblem;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.NothingToShrink;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedChange;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ShrunkFile;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.ChangedOrdering;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.LockdepBuildStopped;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.LockdepCompileError;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives each {@link Evidence} a verdict, of which the whole run gets the worst. The first matching row decides, and
 * {@code thenKnown} reports a failure without failing the run. The strings are printed in
 * {@code checker/linux/docs/verdicts.md}. Litmus tests also have {@code LitmusVerdicts}.
 */
public final class VerdictTable {
    private static final List<VerdictRow> GUEST_ROWS = List.of(
            always(BootCrash.class).then(FAIL, "A kernel must boot."),
            always(TestsPrevented.class)
                    .then(INCONCLUSIVE, "A baseline may accept a crash at boot, but nothing was tested."),
            when(BootRegression.class, "only files are missing", BootRegression::onlyFilesAreMissing)
                    .then(SKIP, "A patch may remove a knob. The probes find lost features."),
            otherwise(BootRegression.class).then(FAIL, "A request that works on the base must still work."),
            always(GuestError.class).then(INCONCLUSIVE, "A failure of QEMU says nothing about the kernel."),
            when(
                            Prerequisites.class,
                            "the kernel has swap and MTE",
                            kernel -> kernel.hasSwapDevice() && kernel.hasMte())
                    .then(PASS, "The tests can run."),
            otherwise(Prerequisites.class).then(INCONCLUSIVE, "Most tests need both."),
            always(UnmetNeeds.class).then(SKIP, "A kernel need not have every feature."),
            always(UnprobedBase.class).then(INCONCLUSIVE, "A lost feature would go unnoticed."));

    private static final List<VerdictRow> FAILURE_ROWS = List.of(
            when(
                            TriagedFailure.class,
                            "a rule of triage excuses it",
                            failure -> failure.bug().isKnown())
                    .thenKnown("The report names the rule."),
            when(
                            TriagedFailure.class,
                            "it is confirmed as new",
                            failure -> failure.bug().isNew())
                    .then(FAIL, "It repeats, and nothing excuses it."),
            when(TriagedFailure.class, "there is a base", TriagedFailure::hasBase)
                    .then(INCONCLUSIVE, "Nothing shows that the patch is the cause."),
            // There is no base. If a patch is tested but its base is broken, a FailureWithoutBase replaces this result.
            otherwise(TriagedFailure.class).then(FAIL, "The kernel has failed, even if only once."),
            // A general check (an oracle) has found a bug, such as a crash, even if the outcomes are as expected.
            always(BugInLitmusTest.class).then(FAIL, "The oracles apply whatever the test claims."),
            always(FailureWithoutBase.class).then(INCONCLUSIVE, "The failure may be older than the series."),
            always(FixedFailure.class).then(PASS, "Only the base fails."));

    private static final List<VerdictRow> BASE_COMPARISON_ROWS = List.of(
            // Suppose that a patch breaks zswap. All tests of zswap are then skipped, so only this row can fail.
            when(LostFeature.class, "a call of the probe fails", LostFeature::callFails)
                    .then(FAIL, "The tests that need the feature would only be skipped."),
            otherwise(LostFeature.class).then(INCONCLUSIVE, "A call that now does nothing may be a new policy."),
            when(GainedFeature.class, "the base forbids the request", GainedFeature::wasForbidden)
                    .then(FAIL, "A check was lost."),
            otherwise(GainedFeature.class).then(PASS, "The feature is new."),
            when(BehaviourChange.class, "--no-functional-change is given", BehaviourChange::noFunctionalChange)
                    .then(FAIL, "The series claims to change nothing."),
            otherwise(BehaviourChange.class).then(PASS, "The specification allows both behaviours."),
            always(IncompleteComparison.class)
                    .then(INCONCLUSIVE, "The claim of --no-functional-change was not checked."));

    private static final List<VerdictRow> MODEL_COMPARISON_ROWS = List.of(
            when(
                            ModelComparison.class,
                            "no limit explains a difference",
                            model -> !model.unexplainedDifferences().isEmpty())
                    .then(FAIL, "The model does not follow Linux."),
            when(
                            ModelComparison.class,
                            "a listed limit did not show",
                            model -> !model.staleLimits().isEmpty())
                    .then(FAIL, "A stale limit could hide a later difference."),
            otherwise(ModelComparison.class).then(PASS, "Each difference is a listed limit."));

    private static final List<VerdictRow> EXTENT_ROWS = List.of(
            when(
                            SearchExtent.class,
                            "fewer than " + SearchExtent.MIN_TESTS + " tests were judged (none, for replays alone)",
                            SearchExtent::hasTooFewTests)
                    .then(INCONCLUSIVE, "So few tests say nothing about a kernel."),
            when(SearchExtent.class, "over half of the programs ended early", SearchExtent::isMostlyAbandoned)
                    .then(INCONCLUSIVE, "Their remaining calls were not tested."),
            otherwise(SearchExtent.class).then(PASS, "The search found no new failure."),
            always(OnlySkips.class).then(INCONCLUSIVE, "Lines that ran at boot do not make a test."),
            when(LineCoverage.class, "the coverage gate finds a shortfall", LineCoverage::fallsShort)
                    .then(INCONCLUSIVE, "Code that did not run was not tested."),
            otherwise(LineCoverage.class).then(PASS, "Enough changed lines ran for --fail-under."));

    private static final List<VerdictRow> REPLAY_ROWS = List.of(
            when(ReplayedFile.class, "every call ran as specified", file -> file.end() == ReplayEnd.COMPLETED)
                    .then(PASS, "The kernel does not show this bug."),
            when(ReplayedFile.class, "the kernel cannot run the file", file -> file.end() == ReplayEnd.NOT_APPLICABLE)
                    .then(SKIP, "The report names the obstacle."),
            otherwise(ReplayedFile.class).then(INCONCLUSIVE, "The program ended early."),
            when(ReplayedChange.class, "the program ended early", ReplayedChange::endedEarly)
                    .then(INCONCLUSIVE, "The value was not read."),
            when(
                            ReplayedChange.class,
                            "the kernels differ under --no-functional-change",
                            change -> change.differs() && change.noFunctionalChange())
                    .then(FAIL, "The series claims to change nothing."),
            otherwise(ReplayedChange.class).then(PASS, "The specification allows the value."),
            when(
                            NothingToShrink.class,
                            "every call ran as specified",
                            input -> input.replay().end() == ReplayEnd.COMPLETED)
                    .then(FAIL, "The file is no counterexample for this kernel."),
            otherwise(NothingToShrink.class).then(INCONCLUSIVE, "The file did not run to its end."),
            // The program fails from its first call. The only question left is whether it could be saved.
            when(ShrunkFile.class, "it was written", ShrunkFile::written)
                    .then(PASS, "It fails from the initial state."),
            otherwise(ShrunkFile.class).then(INCONCLUSIVE, "The result is lost."));

    private static final List<VerdictRow> USER_PROGRAM_ROWS = List.of(
            when(
                            ProgramProblem.class,
                            "the base has it, the program ended, and it is no complaint of a new test",
                            ProgramProblem::isExcusedByBase)
                    .thenKnown("The problem is older than the series."),
            when(
                            ProgramProblem.class,
                            "the base has it or does not finish, or it depends on the start time",
                            ProgramProblem::isUnattributed)
                    .then(INCONCLUSIVE, "Nothing shows that the patch is the cause."),
            when(
                            ProgramProblem.class,
                            "an existing selftest complains, and there is no base",
                            ProgramProblem::isOldTestWithoutBase)
                    .then(INCONCLUSIVE, "Many selftests have cases that this guest cannot pass."),
            when(ProgramProblem.class, "the baseline lists it", ProgramProblem::isListed)
                    .thenKnown("The kernel is known to have this bug."),
            otherwise(ProgramProblem.class).then(FAIL, "It repeats, and nothing excuses it."),
            // The "limit" here is the program's budget, and has nothing to do with the limits of the model.
            when(ProgramEnd.class, "a limit or a known failure has ended it", VerdictTable::wasCutShort)
                    .then(INCONCLUSIVE, "The rest of the program did not run."),
            when(ProgramEnd.class, "a case has passed", ProgramEnd::passedAnyCase)
                    .then(PASS, "The program ran without a new problem."),
            otherwise(ProgramEnd.class).then(SKIP, "The program has tested nothing."));

    private static final List<VerdictRow> SERIES_ROWS = List.of(
            always(LockdepCompileError.class).then(FAIL, "The base builds with the same config."),
            always(LockdepBuildStopped.class).then(INCONCLUSIVE, "The changed locking was not checked."),
            // The "last line" is that of the report.
            always(ChangedOrdering.class)
                    .then(SKIP, "The guest shows no weak memory ordering. The last line says so."));

    /** In the order of the manual. */
    static final List<VerdictRow> ROWS = Stream.of(
                    GUEST_ROWS,
                    FAILURE_ROWS,
                    BASE_COMPARISON_ROWS,
                    MODEL_COMPARISON_ROWS,
                    EXTENT_ROWS,
                    REPLAY_ROWS,
                    USER_PROGRAM_ROWS,
                    SERIES_ROWS)
            .flatMap(List::stream)
            .toList();

    private VerdictTable() {}

    private static boolean wasCutShort(ProgramEnd end) {
        boolean hasExitedOrWasKilled = end.run().hasEnded();
        return end.hasUsedUpBudget() || !hasExitedOrWasKilled;
    }

    public static TestResult judge(Evidence evidence) {
        VerdictRow row = VerdictRow.matching(ROWS, evidence);
        TestResult result = row.result(evidence.test(), evidence.message());
        return evidence.addDetails(result);
    }

    public static boolean passes(Evidence evidence) {
        return VerdictRow.matching(ROWS, evidence).verdict() == PASS;
    }
}
