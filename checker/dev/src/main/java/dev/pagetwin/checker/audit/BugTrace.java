package dev.pagetwin.checker.audit;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.twin.Ablation;
import dev.pagetwin.checker.twin.Divergence;
import dev.pagetwin.checker.twin.OracleCheck;
import dev.pagetwin.checker.twin.OracleChecks;
import dev.pagetwin.checker.twin.Twin;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A seeded bug and a trace that reproduces it.
 *
 * @param ops the steps of its counterexample
 * @param preset the model configuration to search
 * @param whole the failure with all checks on; may precede the last step if the counterexample compares only results
 * @param compared the failure with only comparisons on, or null
 * @param named the failure with only invariants on, or null
 */
record BugTrace(
        SeededBug bug,
        List<Op> ops,
        Preset preset,
        Divergence whole,
        @Nullable Divergence compared,
        @Nullable Divergence named) {
    /** @throws IllegalArgumentException if the trace passes with all checks on, or its preset is unknown */
    static BugTrace of(SeededBug bug, Counterexample cex) {
        Preset preset = Presets.get(cex.preset());
        Preset fitting = preset.withBounds(cex.bounds());
        Divergence whole = run(Ablation.NOTHING, bug, fitting, cex.ops());
        if (whole == null) {
            throw new IllegalArgumentException(cex.id() + ": the whole oracle finds nothing");
        }
        return new BugTrace(
                bug,
                cex.ops(),
                fitting,
                whole,
                run(Ablation.of(OracleChecks.expandName(OracleChecks.PROPERTIES)), bug, fitting, cex.ops()),
                run(Ablation.of(OracleChecks.expandName(OracleChecks.COMPARISONS)), bug, fitting, cex.ops()));
    }

    /** The failure when only checks of this kind (comparisons or invariants) are on. */
    @Nullable
    Divergence among(OracleCheck part) {
        return part.isProperty() ? named : compared;
    }

    /** Replays the trace with some checks off. Returns the failure, or null. */
    @Nullable
    Divergence run(Ablation off) {
        return run(off, bug, preset, ops);
    }

    /** Whether these steps reproduce the bug with all checks on. */
    boolean isShownBy(List<Op> steps) {
        Divergence all = run(Ablation.NOTHING, bug, preset, steps);
        return all != null && bug.shownBy(all);
    }

    private static @Nullable Divergence run(Ablation off, SeededBug bug, Preset preset, List<Op> steps) {
        Twin twin = Twin.without(off, preset.bounds(), bug.design());
        for (Op op : steps) {
            Divergence divergence = twin.step(op);
            if (divergence != null) {
                return divergence;
            }
        }
        return null;
    }
}
