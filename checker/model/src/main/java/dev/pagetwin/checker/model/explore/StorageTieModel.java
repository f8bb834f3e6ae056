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
 * Checks that the full specification refines {@link DynamicTagStorage}, the core (small specification) of dynamic tag
 * storage. Each state is mapped to a state of the core, and steps of the core must lead from there to the core state of
 * each successor.
 *
 * <p>Any operation may take any core steps. So the check shows that a transition is safe, but not that it does what was
 * asked. The core has no tag values, so the check does not find a lost tag; {@link StorageStates} says what else it
 * cannot see. No implementation runs: {@code explore} compares that with the full specification.
 */
public final class StorageTieModel extends TieModel {
    private static final List<String> STEPS = CoreStep.namesOf(DynamicTagStorage.class);

    /** @throws IllegalArgumentException unless the tie {@link #covers} the preset */
    public StorageTieModel(Preset preset) {
        super(
                ExplorationSettings.wholePreset(preset, /* design= */ null, /* symmetry= */ true),
                DynamicTagStorage.class,
                covers(preset));
    }

    /** Whether the preset lends tag storage to the page allocator. With {@code claim=always} it never does. */
    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        return !bounds.regions().isEmpty() && bounds.profile().claim() != Profile.Claim.ALWAYS;
    }

    @Override
    public String name() {
        return "the specification in " + settings.preset().name();
    }

    /** How often each step of the core was taken. */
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
