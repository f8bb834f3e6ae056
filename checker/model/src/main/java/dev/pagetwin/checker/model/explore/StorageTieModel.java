package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.explore.core.StorageExplainer;
import dev.pagetwin.checker.model.explore.core.StorageStates;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;

/**
 * Ties the full specification to the core {@link DynamicTagStorage}. Any steps of the core may explain any operation,
 * so it shows that an operation is safe, not that it does what was asked. {@link StorageStates} says what it cannot
 * see.
 */
public final class StorageTieModel extends TieModel {
    private static final List<String> STEPS = CoreStep.namesOf(DynamicTagStorage.class);

    /** @throws IllegalArgumentException unless this search {@link #covers} the preset */
    public StorageTieModel(Preset preset) {
        super(
                ExplorationSettings.wholePreset(preset, /* design= */ null, /* symmetry= */ true),
                DynamicTagStorage.class,
                covers(preset));
    }

    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        boolean hasTagStorage = !bounds.regions().isEmpty();
        // With Claim.ALWAYS, tag storage is set aside at boot, and never lent.
        return hasTagStorage && bounds.profile().claim() != Profile.Claim.ALWAYS;
    }

    @Override
    public String name() {
        return "the specification in " + settings.preset().name();
    }

    @Override
    public List<String> counters() {
        return STEPS;
    }

    @Override
    MachineExpander newExpander() {
        return new StorageExpander();
    }

    private final class StorageExpander extends SpecTieExpander<DynamicTagStorage> {
        StorageExpander() {
            super(StorageTieModel.this);
        }

        @Override
        DynamicTagStorage coreOf(Machine state) {
            return StorageStates.coreViewOf(state);
        }

        @Override
        boolean isExplained(int action, TakenStep step, DynamicTagStorage before, DynamicTagStorage after, Sink sink) {
            return StorageExplainer.explains(step.op(), before, after, name -> sink.count(STEPS.indexOf(name)));
        }
    }
}
