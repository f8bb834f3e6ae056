package dev.pagetwin.checker.model.verdict;

import static dev.pagetwin.checker.common.result.Verdict.FAIL;
import static dev.pagetwin.checker.common.result.Verdict.INCONCLUSIVE;
import static dev.pagetwin.checker.common.result.Verdict.PASS;
import static dev.pagetwin.checker.common.result.Verdict.REPRODUCED;
import static dev.pagetwin.checker.common.result.Verdict.SKIP;
import static dev.pagetwin.checker.common.result.VerdictRow.always;
import static dev.pagetwin.checker.common.result.VerdictRow.otherwise;
import static dev.pagetwin.checker.common.result.VerdictRow.when;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.model.verdict.RunEvidence.Agreed;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.RunEvidence.KnownFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.Shrunk;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Explored;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Hunted;
import dev.pagetwin.checker.model.verdict.SearchEvidence.RandomRuns;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import java.util.List;

/**
 * Decides whether a check has passed, for the command line and for JUnit. A check only records what it has observed, as
 * {@link ModelEvidence}. The table in this class turns that evidence into a verdict, such as PASS or FAIL.
 *
 * <p>A row names a kind of evidence, perhaps a condition, and then the verdict with its reason. {@code when} makes a
 * row with a condition, {@code otherwise} the row for the rest of that kind, and {@code always} the only row of a kind.
 * The first row that matches decides. The strings are for the manual: {@code checker/docs/verdicts.md} shows the same
 * rows.
 *
 * <p>In those strings, the <em>design</em> is the code under test, which manages memory tags. A <em>seeded bug</em> is
 * kept on purpose, to test that pagetwin finds it.
 */
public final class ModelVerdicts {
    static final List<VerdictRow> ROWS = List.of(
            // A step of the design has disagreed with the specification.
            always(Diverged.class).then(FAIL, "The design has left the specification."),
            // A failure that is listed in the user's file of accepted failures (the baseline), or that also occurs
            // without the user's patch. It is reported, but does not fail the run.
            always(KnownFailure.class).thenKnown("A baseline or the unpatched file has it too."),
            // The design has agreed with the specification. If the steps come from a hand-written file, each line is a
            // step, and may state the result that it expects.
            when(Agreed.class, "a line has another result than it expects", steps -> steps.wrongResult() != null)
                    .then(FAIL, "The file makes a claim."),
            when(
                            Agreed.class,
                            "a line has no effect",
                            steps -> !steps.withoutEffect().isEmpty())
                    .then(INCONCLUSIVE, "The file may not test what it means to."),
            otherwise(Agreed.class).then(PASS, "The steps and their cleanup have passed."),
            // The test does not apply to this design.
            always(Inapplicable.class).then(SKIP, "The report names the obstacle."),
            always(UnusableFile.class).then(INCONCLUSIVE, "The other files still run, and the exit code is 2."),
            // A counterexample file was replayed on the design that it was recorded with, usually a seeded bug.
            when(RecordedFailure.class, "it reproduces", RecordedFailure::reproduces)
                    .then(REPRODUCED, "The checker still finds this seeded bug."),
            otherwise(RecordedFailure.class).then(FAIL, "The file is no counterexample for its bug."),
            // A counterexample was shortened.
            when(Shrunk.class, "it has finished", Shrunk::finished).then(PASS, "The file is as short as it says."),
            otherwise(Shrunk.class).then(INCONCLUSIVE, "A shorter file may exist."),
            // Random runs in one preset, which is a machine size with a set of enabled operations.
            when(RandomRuns.class, "a step has run", runs -> runs.steps() > 0)
                    .then(PASS, "No run in this preset has failed."),
            otherwise(RandomRuns.class).then(SKIP, "The search ended earlier."),
            // The exhaustive search of one preset. A gap is something that it should have covered, but did not.
            when(Explored.class, "there is no gap", search -> search.gaps().isEmpty())
                    .then(PASS, "Every state has passed, and can make progress."),
            otherwise(Explored.class)
                    .then(INCONCLUSIVE, "The preset was not exhausted, or did not reach what it is for."),
            // The exhaustive search of a core, which is a small specification of one subsystem, or the check that the
            // full specification behaves as the core does. The trace is the steps of a failure.
            when(CoreSearch.class, "it has a trace", search -> !search.trace().isEmpty())
                    .then(FAIL, "A core breaks its invariant, or an operation leaves a core."),
            when(CoreSearch.class, "it is exhausted", CoreSearch::exhausted)
                    .then(PASS, "Every state and transition has passed."),
            otherwise(CoreSearch.class).then(INCONCLUSIVE, "The search was interrupted, or ran out of memory."),
            // The list of what a whole check has left untested.
            when(Gaps.class, "there is none", check -> check.gaps().isEmpty())
                    .then(PASS, "All that the check requires has run."),
            otherwise(Gaps.class).then(INCONCLUSIVE, "What did not run was not tested."),
            // A search for a seeded bug, without the help of its counterexample file.
            when(Hunted.class, "the bug was found", Hunted::found)
                    .then(REPRODUCED, "The search finds it without its file."),
            otherwise(Hunted.class).then(INCONCLUSIVE, "A longer search may find it."),
            // The searches that answer the questions from the review of a kernel patch.
            when(Reviewed.class, "a bug was found", Reviewed::foundBug).then(FAIL, "The reviewer's concern is real."),
            when(Reviewed.class, "every search is complete", Reviewed::complete)
                    .then(PASS, "The model has no such bug."),
            otherwise(Reviewed.class).then(INCONCLUSIVE, "A search met a limit."));

    private ModelVerdicts() {}

    /** Returns the test result for a piece of evidence, with the verdict of the first row that matches. */
    public static TestResult judge(ModelEvidence evidence) {
        return evidence.addDetails(VerdictRow.matching(ROWS, evidence).result(evidence.test(), evidence.message()));
    }
}
