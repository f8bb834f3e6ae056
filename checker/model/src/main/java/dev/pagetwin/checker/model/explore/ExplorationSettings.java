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
 * @param compare how strictly the design is compared with the specification; {@link Compare#RESULTS} counts as
 *     {@link Compare#STATE}. Every search also looks for deadlocks and leaks. With a design, {@link Compare#PROGRESS}
 *     looks for them in every state, and so finds the shortest way to one. Other searches skip the states that the
 *     cheap {@link ProgressProof} covers
 * @param symmetry whether to use symmetry reduction, which merges states that differ only in the numbering of
 *     processes, frames and swap slots. This is sound only if the design does not depend on that numbering
 * @param depth the maximum number of steps, or {@link #NO_DEPTH_LIMIT}
 * @param maxStates once the breadth-first search has found more states than this, it does not go on to the next depth
 * @param wantedFailures selects the failures that end the search; the search ignores other failures, and does not go
 *     past them
 * @param trustsSpecification whether the search of a design skips the invariants, to save time. As long as the design
 *     does exactly what the specification does, they would test only the specification. As soon as the design does
 *     anything else, the search starts again with the invariants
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
     * Settings that explore a whole preset, up to the first failure. Even if {@code symmetry} is true, symmetry
     * reduction stays off where the numbers of frames matter:
     *
     * <ul>
     *   <li>A design on a machine with contpte blocks needs contiguous PFNs.
     *   <li>With dynamic tag storage, the tags of several frames share one block of reserved RAM. Those frames are
     *       interchangeable only if both the design and the preset treat them alike.
     * </ul>
     */
    public static ExplorationSettings wholePreset(Preset preset, @Nullable Design design, boolean symmetry) {
        return new ExplorationSettings(
                preset,
                design,
                Compare.STATE,
                !frameNumbersMatter(preset, design) && symmetry,
                NO_DEPTH_LIMIT,
                /* maxStates= */ Long.MAX_VALUE,
                /* wantedFailures= */ _ -> true,
                /* trustsSpecification= */ false);
    }

    private static boolean frameNumbersMatter(Preset preset, @Nullable Design design) {
        boolean usesContpte = design != null && preset.bounds().cont() > 0;
        boolean designTellsFramesApart = design != null && !design.treatsPagesOfBlockAlike();
        boolean framesAreToldApart = designTellsFramesApart || disablesOperationForOneFrame(preset);
        boolean hasDynamicTagStorage = !preset.bounds().regions().isEmpty();
        return usesContpte || (hasDynamicTagStorage && framesAreToldApart);
    }

    /** Whether {@link Preset#disabled} has an entry such as {@code fault page=p1}. */
    private static boolean disablesOperationForOneFrame(Preset preset) {
        return preset.disabled().stream().anyMatch(entry -> entry.matches(".*=p\\d+"));
    }

    /** A copy with other {@link #wantedFailures}. */
    public ExplorationSettings withWantedFailures(Predicate<Divergence> isWanted) {
        return new ExplorationSettings(
                preset, design, compare, symmetry, depth, maxStates, isWanted, trustsSpecification);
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

    /** The names of the conditions that the design declares, each of which should hold in some state of the search. */
    public List<String> designConditions() {
        return design == null ? List.of() : design.scope().conditionsToReach();
    }
}
