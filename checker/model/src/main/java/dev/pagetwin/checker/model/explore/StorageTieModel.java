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
 * An exhaustive search that checks the full specification against {@link DynamicTagStorage}. That class is the
 * <em>core</em> (small specification) of dynamic tag storage, which lends RAM that is reserved for tags to programs.
 * For each operation, the search maps the states before and after it to states of the core. Steps of the core must lead
 * from the one state to the other.
 *
 * <p>The search accepts any steps of the core for any operation. So it shows that an operation is safe, but not that it
 * does what was asked. The core has no tag values, so the search does not find a lost tag; {@link StorageStates} says
 * what else it cannot see. No implementation runs here. The command {@code explore} compares the implementation with
 * the full specification.
 */
public final class StorageTieModel extends TieModel {
    private static final List<String> STEPS = CoreStep.namesOf(DynamicTagStorage.class);

    /**
     * @param preset the size of the machine and the enabled operations
     * @throws IllegalArgumentException unless this search {@link #covers} the preset
     */
    public StorageTieModel(Preset preset) {
        super(
                ExplorationSettings.wholePreset(preset, /* design= */ null, /* symmetry= */ true),
                DynamicTagStorage.class,
                covers(preset));
    }

    /** Whether the preset's machine has tag storage, and lends it to the page allocator. */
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

    /** The names of the search's counters. There is one for each step of the core, to count how often it was taken. */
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
