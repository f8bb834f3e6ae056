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
 * Ties {@link DynamicTagStorage} to the full specification: core steps lead from the view of each state to the view of
 * each successor.
 *
 * <p>No table says which steps an operation may take. So the tie shows that a transition is safe, and not that it does
 * what was asked. The core has no values of tags, so the tie does not show a lost tag. {@link StorageStates} says what
 * else it does not see. No implementation runs: {@code explore} compares that with the full specification.
 */
public final class StorageTieModel extends TieModel {
    private static final List<String> STEPS = CoreStep.namesOf(DynamicTagStorage.class);

    /** @throws IllegalArgumentException unless the tie {@link #covers} the preset */
    public StorageTieModel(Preset preset) {
        super(Question.all(preset, null, /* symmetry= */ true), DynamicTagStorage.class, covers(preset));
    }

    /** Whether the preset lends tag storage to the page allocator. With {@code claim=always} it never does. */
    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        return !bounds.regions().isEmpty() && bounds.profile().claim() != Profile.Claim.ALWAYS;
    }

    @Override
    public String name() {
        return "the specification in " + question.preset().name();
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
            return StorageStates.of(state);
        }

        @Override
        boolean isExplained(int action, TakenStep step, DynamicTagStorage before, DynamicTagStorage after, Sink sink) {
            return StorageExplainer.explains(step.op(), before, after, name -> sink.count(STEPS.indexOf(name)));
        }
    }
}
