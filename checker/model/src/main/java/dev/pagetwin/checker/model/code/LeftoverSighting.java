package dev.pagetwin.checker.model.code;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;

/** What to repeat to see a design's leftover again. */
public sealed interface LeftoverSighting {
    record InRun(Bounds bounds, List<Op> ops) implements LeftoverSighting {}

    record InSearch(List<Preset> presets, long seed, long steps) implements LeftoverSighting {}
}
