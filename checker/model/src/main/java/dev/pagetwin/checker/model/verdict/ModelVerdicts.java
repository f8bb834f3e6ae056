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
 * The table that turns {@link ModelEvidence} into a verdict, for the command line and for JUnit. The first row that
 * matches decides. The strings are for the manual: {@code checker/docs/verdicts.md} shows the same rows.
 */
public final class ModelVerdicts {
    static final List<VerdictRow> ROWS = List.of(
            always(Diverged.class).then(FAIL, "The design differs from the specification."),
            always(KnownFailure.class).thenKnown("A baseline or the unpatched file has it too."),
            when(Agreed.class, "a line has another result than it expects", steps -> steps.wrongResult() != null)
                    .then(FAIL, "The file's `= RESULT` is wrong."),
            when(
                            Agreed.class,
                            "a line has no effect",
                            steps -> !steps.withoutEffect().isEmpty())
                    .then(INCONCLUSIVE, "The file may not test what it means to."),
            otherwise(Agreed.class).then(PASS, "The steps and their cleanup have passed."),
            always(Inapplicable.class).then(SKIP, "The report says why the file cannot run."),
            always(UnusableFile.class).then(INCONCLUSIVE, "The other files still run, and the exit code is 2."),
            when(RecordedFailure.class, "it reproduces", RecordedFailure::reproduces)
                    .then(REPRODUCED, "The checker still finds this seeded bug."),
            otherwise(RecordedFailure.class).then(FAIL, "The file does not show its bug."),
            when(Shrunk.class, "it has finished", Shrunk::finished).then(PASS, "The file is as short as it says."),
            otherwise(Shrunk.class).then(INCONCLUSIVE, "A shorter file may exist."),
            when(RandomRuns.class, "a step has run", runs -> runs.steps() > 0)
                    .then(PASS, "No run in this preset has failed."),
            otherwise(RandomRuns.class).then(SKIP, "The search ended earlier."),
            when(Explored.class, "there is no gap", search -> search.gaps().isEmpty())
                    .then(PASS, "Every state has passed, and can make progress."),
            otherwise(Explored.class)
                    .then(INCONCLUSIVE, "The preset was not exhausted, or a case that it must reach never ran."),
            when(CoreSearch.class, "it has a trace", search -> !search.trace().isEmpty())
                    .then(FAIL, "A short specification breaks its invariant, or the model differs from it."),
            when(CoreSearch.class, "it is exhausted", CoreSearch::exhausted)
                    .then(PASS, "Every state and transition has passed."),
            otherwise(CoreSearch.class).then(INCONCLUSIVE, "The search was interrupted, or ran out of memory."),
            when(Gaps.class, "there is none", check -> check.gaps().isEmpty())
                    .then(PASS, "All that the check requires has run."),
            otherwise(Gaps.class).then(INCONCLUSIVE, "What did not run was not tested."),
            when(Hunted.class, "the bug was found", Hunted::found)
                    .then(REPRODUCED, "The search finds it without its file."),
            otherwise(Hunted.class).then(INCONCLUSIVE, "A longer search may find it."),
            when(Reviewed.class, "a bug was found", Reviewed::foundBug).then(FAIL, "The reviewer's concern is real."),
            when(Reviewed.class, "every search is complete", Reviewed::complete)
                    .then(PASS, "The model has no such bug."),
            otherwise(Reviewed.class).then(INCONCLUSIVE, "A search met a limit."));

    private ModelVerdicts() {}

    public static TestResult judge(ModelEvidence evidence) {
        return evidence.addDetails(VerdictRow.matching(ROWS, evidence).result(evidence.test(), evidence.message()));
    }
}
