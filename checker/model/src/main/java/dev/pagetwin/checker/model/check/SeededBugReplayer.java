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

/** A seeded bug's file passes if its steps still fail as recorded, and pass on the reference design. */
final class SeededBugReplayer {
    private final Replay verifier = new Replay(Run::of);

    private final List<TestResult> notReproduced = new ArrayList<>();

    private final Set<String> reproducedBugIds = new HashSet<>();

    /**
     * If only details such as the wording differ, the file passes with a remark that it is out of date.
     *
     * @throws BadInput if the replay would take too long
     */
    TestResult replay(CexFile file, String bug, Design design) {
        Counterexample cex = file.counterexample();
        CexFiles.rejectIfProblem(file, ReplayCost.errorIfTooLongToRun(cex));
        // findings() is strict. reproduces() tests only the results and the failure.
        List<String> problems = verifier.findings(cex, design, Designs.reference());
        String message = String.join("; ", problems);
        if (!problems.isEmpty() && !Reproduction.reproduces(cex, design, Designs.reference())) {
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

    List<TestResult> notReproduced() {
        return notReproduced;
    }

    Map<String, Boolean> isReproducedById() {
        Map<String, Boolean> isReproducedById = new LinkedHashMap<>();
        SeededBugs.ALL.forEach(bug -> isReproducedById.put(bug.id(), reproducedBugIds.contains(bug.id())));
        return isReproducedById;
    }
}
