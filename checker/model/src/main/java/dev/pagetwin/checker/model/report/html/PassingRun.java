package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Steps on which the specification and the reference implementation agree, shown on the same kind of page as a
 * counterexample.
 */
public record PassingRun(Preset preset, List<Counterexample.Step> steps, RecordedRun recording) {
    /** @throws IllegalStateException if the two diverge */
    public static PassingRun of(Preset preset, List<Op> ops) {
        RecordedRun recording = RecordedRun.of(preset.bounds(), Designs.reference(), Compare.STATE, ops);
        Divergence divergence = recording.divergence();
        if (divergence != null) {
            throw new IllegalStateException("the reference implementation " + divergence.summary());
        }
        List<Counterexample.Step> steps = new ArrayList<>();
        for (Op op : ops) {
            Machine before = recording.snapshots().get(steps.size()).spec().machine();
            steps.add(new Counterexample.Step(op, op.apply(before).result()));
        }
        return new PassingRun(preset, List.copyOf(steps), recording);
    }

    /** {@code remarks} are by step number, from 1. */
    public String html(String title, Map<Integer, String> remarks) {
        return CexPage.ofPassing(title, preset.name(), recording, Designs.reference())
                .withRemarks(remarks)
                .html();
    }
}
