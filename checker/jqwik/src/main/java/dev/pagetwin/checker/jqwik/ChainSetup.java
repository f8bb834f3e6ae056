package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.function.Predicate;

/** @param allowed the user's restriction of the operations, which shrinking obeys too */
record ChainSetup(Design design, Preset preset, Compare compare, Predicate<Op> allowed, Path reports) {
    ChainSetup withPreset(Preset other) {
        return new ChainSetup(design, other, compare, allowed, reports);
    }
}
