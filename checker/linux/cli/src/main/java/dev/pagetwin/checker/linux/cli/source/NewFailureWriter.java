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
 * Handles the failure that {@code explore} finds in C files of the kernel. A new failure is saved as a counterexample.
 * But if the files fail without the user's patch too, the result is INCONCLUSIVE: an exhaustive search ends at its
 * first failure, so it has not tested the patch.
 *
 * <p>Give this writer to the search, and then pass the search's result through {@link #finalResult}.
 */
public final class NewFailureWriter implements FailureWriter {
    private final SignaturePrefix signaturePrefix;
    private final RunContext context;

    /** Stays empty, unless the search finds a failure that the unpatched files have too. */
    private final List<TestResult> inconclusive = new ArrayList<>();

    /** Creates the writer for a search of {@code design}, the compiled C files. */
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

    /** Returns the search's own result, or INCONCLUSIVE if a failure of the unpatched files has ended the search. */
    public RunResult finalResult(RunResult ofSearch) {
        return inconclusive.isEmpty() ? ofSearch : new RunResult(inconclusive, List.of());
    }
}
