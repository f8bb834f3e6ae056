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

final class UserProbe implements DesignProbe {
    private final UserDesign design;

    /** What one worker of a cluster has learnt. A field with leftovers held objects after all pages were freed. */
    private record WorkerCoverage(LineHits lines, Set<String> fieldsWithLeftovers) implements Serializable {}

    UserProbe(UserDesign design) {
        this.design = design;
    }

    @Override
    public boolean tracesCalls() {
        return true;
    }

    @Override
    public CallTracer newTracer(Bounds bounds) {
        return new HookRecorder(bounds, recorder -> design.bootWithRecorder(bounds, recorder));
    }

    /** The source line at which the design's method {@code hook} changed a field; null unless exactly one line fits. */
    @Override
    public @Nullable String findLineOfChange(String hook, FieldChange change) {
        return FieldWriteFinder.lineOf(design.type(), hook, change);
    }

    @Override
    public void showOutputOf(Runnable steps) {
        DesignOutput.rerunAndPrint(steps);
    }

    @Override
    public List<String> coverageNotes() {
        return design.lineCoverage().notes();
    }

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
