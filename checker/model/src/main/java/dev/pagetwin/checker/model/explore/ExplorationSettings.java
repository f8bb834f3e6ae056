package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The parameters of an exhaustive search.
 *
 * @param design null for the specification alone
 * @param compare {@link Compare#RESULTS} counts as {@link Compare#STATE}. Every search looks for deadlocks and leaks,
 *     but only {@link Compare#PROGRESS} on a design does so in every state, and so finds the shortest way to one
 * @param symmetry merges states that differ only in their numbering. Sound only if the design ignores that
 * @param maxStates once the search has found more, it does not go on to the next depth
 * @param wantedFailures these end the search. It ignores other failures, and does not go past them
 * @param trustsSpecification skips the invariants, to save time, until the design leaves the specification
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
    public static final int NO_DEPTH_LIMIT = Integer.MAX_VALUE;

    /**
     * Symmetry stays off where frame numbers matter: contpte needs contiguous PFNs, thresholds lie between numbers, and
     * the frames of one block of tag storage are interchangeable only if both the design and the preset treat them
     * alike.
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
        return usesContpte || preset.triesBulkCalls() || (hasDynamicTagStorage && framesAreToldApart);
    }

    /** Whether {@link Preset#disabled} has an entry such as {@code fault page=p1}. */
    private static boolean disablesOperationForOneFrame(Preset preset) {
        return preset.disabled().stream().anyMatch(entry -> entry.matches(".*=p\\d+"));
    }

    public ExplorationSettings withWantedFailures(Predicate<Divergence> isWanted) {
        return new ExplorationSettings(
                preset, design, compare, symmetry, depth, maxStates, isWanted, trustsSpecification);
    }

    public ExplorationSettings withDepthLimit(int steps) {
        return new ExplorationSettings(
                preset, design, compare, symmetry, steps, maxStates, wantedFailures, trustsSpecification);
    }

    public ExplorationSettings withMaxStates(long states) {
        return new ExplorationSettings(
                preset, design, compare, symmetry, depth, states, wantedFailures, trustsSpecification);
    }

    public ExplorationSettings withCompare(Compare comparison) {
        return new ExplorationSettings(
                preset, design, comparison, symmetry, depth, maxStates, wantedFailures, trustsSpecification);
    }

    public ExplorationSettings withTrustInSpecification(boolean trusts) {
        return new ExplorationSettings(preset, design, compare, symmetry, depth, maxStates, wantedFailures, trusts);
    }

    public List<String> designConditions() {
        return design == null ? List.of() : design.scope().conditionsForExhaustiveSearch();
    }
}
