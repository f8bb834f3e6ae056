package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.Reproduction;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Replays the counterexample files of <em>seeded bugs</em>, which pagetwin keeps on purpose. Such a file passes if its
 * steps still fail as recorded, and pass on the reference design. This class also remembers which bugs were reproduced,
 * for the summary.
 */
final class SeededBugReplayer {
    /** Compares the run of a seeded bug with what its file records. */
    private final Replay verifier = new Replay(Run::of);

    /** See {@link #notReproduced()}. */
    private final List<TestResult> notReproduced = new ArrayList<>();

    /** The ids of the seeded bugs that have failed as recorded. */
    private final Set<String> reproducedBugIds = new HashSet<>();

    /**
     * Checks that a seeded bug still fails. If it fails as recorded, and only details such as the wording differ, the
     * file passes with a remark that it is out of date.
     *
     * @param design the implementation that has the bug
     * @throws BadInput if the replay would take too long
     */
    TestResult replay(CexFile file, String bug, Design design) {
        Counterexample cex = file.counterexample();
        CexFiles.rejectIfProblem(file, ReplayCost.errorIfTooLongToRun(cex));
        // findings() is the strict check, which lists every difference from the file. reproduces() is the lenient
        // check, which tests only the results and the failure.
        List<String> problems = verifier.findings(cex, design, Designs.reference());
        String message = String.join("; ", problems);
        if (!problems.isEmpty() && !Reproduction.reproduces(cex, design, Designs.reference())) {
            // The signature is the text by which a user can list this failure as known.
            TestResult result = ModelVerdicts.judge(new RecordedFailure(file.name(), /* reproduces= */ false, message))
                    .withDetail("If the file is out of date, record it again or delete it.")
                    .withSignature(cex.id() + ": " + message)
                    .withLocation(Locations.ofStaleFile(file.name()));
            notReproduced.add(result);
            return result;
        }
        reproducedBugIds.add(bug);
        String outdated = problems.isEmpty() ? "" : ". The file is out of date: " + message;
        Run replayed = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        String sentence = FailureSentence.of(cex.withThrowSiteOf(replayed.divergence()));
        return ModelVerdicts.judge(new RecordedFailure(file.name(), /* reproduces= */ true, sentence + outdated));
    }

    /** The results of the files whose seeded bugs did not show as recorded. */
    List<TestResult> notReproduced() {
        return notReproduced;
    }

    /** For the id of each seeded bug, whether a file has reproduced the bug. */
    Map<String, Boolean> isReproducedById() {
        Map<String, Boolean> isReproducedById = new LinkedHashMap<>();
        SeededBugs.ALL.forEach(bug -> isReproducedById.put(bug.id(), reproducedBugIds.contains(bug.id())));
        return isReproducedById;
    }
}
