package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A serialisable {@link ExplorationSettings} for remote workers. A null {@code design} means the specification alone.
 *
 * @param profileDesign the design to which the preset is adapted; it also gives the mode of comparison
 * @param bugId the seeded bug whose divergences to report, or null for all
 */
public record PairModelSource(
        String preset,
        @Nullable DesignName design,
        DesignName profileDesign,
        boolean symmetry,
        int depth,
        long maxStates,
        @Nullable String bugId)
        implements ModelSource {
    private static final long serialVersionUID = 1L;

    @Override
    public Model model() {
        return new PairModel(settings());
    }

    public ExplorationSettings settings() {
        Preset named = Presets.get(preset);
        DesignName wanted = design;
        Preset fitting = profileDesign.bug() == null
                ? PresetVariants.forExhaustiveSearch(named, profileDesign.design())
                : DesignPresets.withProfileOfDesign(named, profileDesign.design());
        ExplorationSettings unbounded = new ExplorationSettings(
                fitting,
                wanted == null ? null : wanted.design(),
                profileDesign.compare(),
                symmetry,
                depth,
                maxStates,
                _ -> true,
                /* trustsSpecification= */ false);
        String bug = bugId;
        return bug == null ? unbounded : unbounded.withWantedFailures(DesignName.requireSeededBug(bug)::isShownBy);
    }
}
