package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.util.ArrayList;
import java.util.List;

/**
 * Saves a new failure that {@code explore} finds in C files. A failure of the base is INCONCLUSIVE, since the search
 * ends there and has not tested the patch. Pass the search's result through {@link #finalResult}.
 */
public final class NewFailureWriter implements FailureWriter {
    private final SignaturePrefix signaturePrefix;
    private final RunContext context;

    private final List<TestResult> inconclusive = new ArrayList<>();

    public NewFailureWriter(SourceDesign design, RunContext context) {
        this.signaturePrefix = SignaturePrefix.of(design);
        this.context = context;
    }

    @Override
    public TestResult write(Counterexample cex, Design design, List<String> notes) {
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        if (design.failsWithoutPatch(cex.bounds(), cex.compare(), replay)) {
            String reason = "the base fails too (" + cex.divergence().brief()
                    + "), and an exhaustive search cannot go on past that; use pagetwin linux check";
            inconclusive.add(ModelVerdicts.judge(new Gaps("search", List.of(reason))));
            return inconclusive.get(0);
        }
        TestResult failure = FailureResults.fileWriter(context).write(cex, design, notes);
        return signaturePrefix.addToSignatureOf(failure);
    }

    public RunResult finalResult(RunResult ofSearch) {
        return inconclusive.isEmpty() ? ofSearch : new RunResult(inconclusive, List.of());
    }
}
