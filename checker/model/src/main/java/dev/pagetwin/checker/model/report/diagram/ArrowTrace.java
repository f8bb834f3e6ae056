package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;

/** Steps from boot, of which the last takes an {@link Arrow}. They prove that the arrow can occur. */
public record ArrowTrace(Arrow arrow, Preset preset, List<Op> steps) {
    public OpKind operation() {
        return Ops.kindOf(steps.getLast());
    }

    /** Whether the preset saves tags at unmap, as SPARC ADI does. */
    public boolean isSparcAdi() {
        return preset.bounds().profile().save() == Profile.SaveAt.UNMAP;
    }
}
