package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.guard.DesignOutput;
import dev.pagetwin.checker.design.lines.LineHits;
import dev.pagetwin.checker.design.trace.FieldWriteFinder;
import dev.pagetwin.checker.design.trace.HookRecorder;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.spec.Bounds;
import java.io.Serializable;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets the checker observe a user's design (the implementation under test) while it runs. The checker can see which of
 * the design's methods the modelled kernel calls, what the design prints, and which of its lines have run.
 */
final class UserProbe implements DesignProbe {
    private final UserDesign design;

    /**
     * What one worker process has learnt about the design, when a search is spread over a cluster.
     *
     * @param lines which lines of the design have run
     * @param fieldsWithLeftovers the design's fields that may leak: they still held objects after all pages were freed
     */
    private record WorkerCoverage(LineHits lines, Set<String> fieldsWithLeftovers) implements Serializable {}

    UserProbe(UserDesign design) {
        this.design = design;
    }

    @Override
    public boolean tracesCalls() {
        return true;
    }

    /** Returns a tracer that boots a kernel of the given size, and records that kernel's calls of the design. */
    @Override
    public CallTracer newTracer(Bounds bounds) {
        return new HookRecorder(bounds, recorder -> design.bootWithRecorder(bounds, recorder));
    }

    /** The source line at which the design's method {@code hook} changed a field; null unless exactly one line fits. */
    @Override
    public @Nullable String findLineOfChange(String hook, FieldChange change) {
        return FieldWriteFinder.lineOf(design.type(), hook, change);
    }

    /** Runs the steps again, and shows what the design prints in them. During a search, that output is suppressed. */
    @Override
    public void showOutputOf(Runnable steps) {
        DesignOutput.rerunAndPrint(steps);
    }

    @Override
    public List<String> coverageNotes() {
        return design.lineCoverage().notes();
    }

    /** Called in a worker process. The coordinating process passes the result to {@link #mergeCoverage}. */
    @Override
    public Serializable exportCoverage() {
        return new WorkerCoverage(design.lineCoverage().hits(), Set.copyOf(design.fieldsWithLeftovers()));
    }

    @Override
    public void mergeCoverage(Serializable exported) {
        WorkerCoverage coverage = (WorkerCoverage) exported;
        design.lineCoverage().merge(coverage.lines());
        design.fieldsWithLeftovers().addAll(coverage.fieldsWithLeftovers());
    }
}
