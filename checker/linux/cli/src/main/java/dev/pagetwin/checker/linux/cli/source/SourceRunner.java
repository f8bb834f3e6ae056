package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.csource.InheritedFailures;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs {@code check} or {@code replay} on single C files. If they are patched, {@link PatchJudge} judges only the
 * patch.
 */
public final class SourceRunner {
    private final SourceDesign design;

    private final Compare compare;

    private final RunContext context;
    private final PatchedSourceReport report;
    private final PatchJudge judge;

    private List<String> reviewNotes = List.of();

    public SourceRunner(SourceDesign design, Compare compare, RunContext context) {
        this(design, compare, context, SignaturePrefix.of(design));
    }

    public SourceRunner(SourceDesign design, Compare compare, RunContext context, SignaturePrefix prefix) {
        this.design = design;
        this.compare = compare;
        this.context = context;
        this.report = new PatchedSourceReport(prefix);
        this.judge = new PatchJudge(design, report, context);
    }

    /** A counterexample that fails on the unpatched files too is skipped. */
    public RunResult replay(List<Path> files) {
        return judge.runAndJudge(tested -> new FileCheck(tested, compare, context).run(files));
    }

    /** The search goes on past failures that are inherited, or that {@code --baseline} accepts. */
    public RunResult check(RandomCheck.Settings settings) {
        return judge.runAndJudge(tested -> searchAtRandom(tested, settings));
    }

    private RunResult searchAtRandom(SourceDesign tested, RandomCheck.Settings settings) {
        RandomCheck check = new RandomCheck(tested, compare, settings, context, found -> recordIfNotNew(tested, found));
        // The search limits the length of its summary, so tell it how many lines the report will add.
        check.leaveRoomFor(() -> judge.countAddedSummaryLines(tested));
        RunResult result = check.run();
        reviewNotes = check.reviewNotes();
        return result;
    }

    private boolean recordIfNotNew(SourceDesign tested, RandomSearch.FailingRun found) {
        InheritedFailures inherited = tested.inheritedFailures();
        if (inherited != null
                && inherited.recordIfInherited(found.preset().bounds(), compare, found.ops(), found.divergence())) {
            return true;
        }
        return report.recordIfAccepted(FailureResults.signature(found.divergence()), context.baseline());
    }

    /**
     * The advisory rules that the last {@link #check} saw broken. They fail nothing, but a person should review the
     * code.
     */
    public List<String> reviewNotes() {
        return reviewNotes;
    }
}
