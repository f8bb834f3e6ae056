package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The parameters of an exhaustive search: what to explore, how to compare, and when to stop. {@link Exploration} runs
 * the search.
 *
 * @param preset the size of the machine and the enabled operations
 * @param design the implementation to compare with the specification, or null for the specification alone
 * @param compare how the design is judged. {@link Compare#STATE} and {@link Compare#REFINEMENT} both check progress
 *     too. {@link Compare#PROGRESS} checks it directly in every state, and so finds the nearest state that stalls
 * @param symmetry whether to merge states that differ only in the numbering of ids; sound only if the design does not
 *     depend on that numbering
 * @param depth the maximum number of steps, or {@link #NO_DEPTH_LIMIT}
 * @param maxStates the number of states beyond which no further level is expanded
 * @param wantedFailures selects the failures that end the search; the search ignores other failures, and does not go
 *     past them
 * @param trustsSpecification whether to save time by skipping the invariants for as long as the design stays exactly in
 *     the specification's states, where they would only judge the specification. Their preconditions are then not
 *     counted
 */
public record ExplorationSettings(
        Preset preset,
        @Nullable Design design,
        Compare compare,
        boolean symmetry,
        int depth,
        long maxStates,
        Predicate<Divergence> wantedFailures,
        boolean trustsSpecification) {
    /** No depth limit. */
    public static final int NO_DEPTH_LIMIT = Integer.MAX_VALUE;

    /**
     * Explores a whole preset up to the first divergence. Disables symmetry reduction with contpte blocks, which depend
     * on actual PFNs, and with dynamic tag storage unless both the design and the preset treat the pages of a block
     * alike.
     */
    public static ExplorationSettings wholePreset(Preset preset, @Nullable Design design, boolean symmetry) {
        boolean usesContpte = design != null && preset.bounds().cont() > 0;
        boolean pagesAlike = (design == null || design.treatsPagesOfBlockAlike()) && !namesFrames(preset);
        boolean framesMatterForTagStorage = !preset.bounds().regions().isEmpty() && !pagesAlike;
        return new ExplorationSettings(
                preset,
                design,
                Compare.STATE,
                symmetry && !usesContpte && !framesMatterForTagStorage,
                NO_DEPTH_LIMIT,
                Long.MAX_VALUE,
                divergence -> true,
                /* trustsSpecification= */ false);
    }

    /** Whether the preset disables an operation for particular frames, with an entry such as {@code fault page=p1}. */
    private static boolean namesFrames(Preset preset) {
        return preset.frozen().stream().anyMatch(entry -> entry.matches(".*=p\\d+"));
    }

    /** A copy that reports only matching divergences. */
    public ExplorationSettings onlyMatching(Predicate<Divergence> value) {
        return new ExplorationSettings(preset, design, compare, symmetry, depth, maxStates, value, trustsSpecification);
    }

    /** A copy with a depth limit. */
    public ExplorationSettings withDepthLimit(int steps) {
        return new ExplorationSettings(
                preset, design, compare, symmetry, steps, maxStates, wantedFailures, trustsSpecification);
    }

    /** A copy with a limit on the number of states. */
    public ExplorationSettings withMaxStates(long states) {
        return new ExplorationSettings(
                preset, design, compare, symmetry, depth, states, wantedFailures, trustsSpecification);
    }

    /** A copy that judges the design in this way. */
    public ExplorationSettings withCompare(Compare comparison) {
        return new ExplorationSettings(
                preset, design, comparison, symmetry, depth, maxStates, wantedFailures, trustsSpecification);
    }

    /** A copy with another {@link #trustsSpecification}. */
    public ExplorationSettings withTrustInSpecification(boolean trusts) {
        return new ExplorationSettings(preset, design, compare, symmetry, depth, maxStates, wantedFailures, trusts);
    }

    /** The design's own conditions that the search must reach. */
    public List<String> designConditions() {
        return design == null ? List.of() : design.conditionsToReach();
    }
}
