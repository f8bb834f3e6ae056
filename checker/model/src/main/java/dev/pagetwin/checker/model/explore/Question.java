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
 * @param preset the bounds and the enabled operations
 * @param design the implementation to compare with the specification, or null for the specification alone
 * @param compare {@link Compare#STATE} or {@link Compare#REFINEMENT}, which both check progress too; {@link
 *     Compare#PROGRESS} does so in each state on its own, and so finds the nearest one that stalls
 * @param symmetry whether to merge states that differ only in the numbering of ids; sound only if the design does not
 *     depend on that numbering
 * @param depth the maximum number of steps, or {@link #ANY}
 * @param maxStates the number of states beyond which no further level is expanded
 * @param wanted selects the divergences that end the search; other divergences only prune their branch
 * @param trustsSpecification whether to skip the invariants for as long as the design is exactly in the specification's
 *     states, where they would judge only the specification. Their preconditions are then not counted
 */
public record Question(
        Preset preset,
        @Nullable Design design,
        Compare compare,
        boolean symmetry,
        int depth,
        long maxStates,
        Predicate<Divergence> wanted,
        boolean trustsSpecification) {
    /** No depth limit. */
    public static final int ANY = Integer.MAX_VALUE;

    /**
     * Explores a whole preset up to the first divergence. Disables symmetry reduction with contpte blocks, which depend
     * on actual PFNs, and with dynamic tag storage unless both the design and the preset treat the pages of a block
     * alike.
     */
    public static Question all(Preset preset, @Nullable Design design, boolean symmetry) {
        boolean folds = design != null && preset.bounds().cont() > 0;
        boolean pagesAlike = (design == null || design.treatsPagesOfBlockAlike()) && !namesFrames(preset);
        boolean stores = !preset.bounds().regions().isEmpty() && !pagesAlike;
        return new Question(
                preset,
                design,
                Compare.STATE,
                symmetry && !folds && !stores,
                ANY,
                Long.MAX_VALUE,
                divergence -> true,
                /* trustsSpecification= */ false);
    }

    /** Whether the preset disables an operation for some frames, as in {@code fault page=p1}. */
    private static boolean namesFrames(Preset preset) {
        return preset.frozen().stream().anyMatch(entry -> entry.matches(".*=p\\d+"));
    }

    /** A copy that reports only matching divergences. */
    public Question onlyMatching(Predicate<Divergence> value) {
        return new Question(preset, design, compare, symmetry, depth, maxStates, value, trustsSpecification);
    }

    /** A copy with a depth limit. */
    public Question within(int steps) {
        return new Question(preset, design, compare, symmetry, steps, maxStates, wanted, trustsSpecification);
    }

    /** A copy with a limit on the number of states. */
    public Question upTo(long states) {
        return new Question(preset, design, compare, symmetry, depth, states, wanted, trustsSpecification);
    }

    /** A copy that judges the design in this way. */
    public Question comparing(Compare comparison) {
        return new Question(preset, design, comparison, symmetry, depth, maxStates, wanted, trustsSpecification);
    }

    /** A copy with another {@link #trustsSpecification}. */
    public Question trusting(boolean trusts) {
        return new Question(preset, design, compare, symmetry, depth, maxStates, wanted, trusts);
    }

    /** The design's own conditions that the search must reach. */
    public List<String> sometimes() {
        return design == null ? List.of() : design.sometimes();
    }
}
