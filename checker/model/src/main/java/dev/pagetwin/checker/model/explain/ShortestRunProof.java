package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Proves by exhaustive search that a counterexample is as short as possible: no shorter run with the machine and the
 * operations of {@link #presetToSearch} fails in the same way. The caller gets the settings of the search from
 * {@link #searchForShorterRun}, runs the search, and passes the result to {@link #shortestCounterexample}.
 *
 * <p>In a <em>race</em>, another CPU accesses memory in the middle of a step. If the counterexample has no race, the
 * search leaves out races too.
 */
public final class ShortestRunProof {
    private final Counterexample cex;
    private final Design design;

    /** The failure that a shorter run must have. */
    private final FailureIdentity identity;

    /**
     * Prepares the proof.
     *
     * @param design the implementation that the counterexample runs on
     * @throws IllegalArgumentException if the counterexample compares only the results of steps, and not the states
     */
    public ShortestRunProof(Counterexample cex, Design design) {
        if (cex.compare() == Compare.RESULTS) {
            throw new IllegalArgumentException("only a counterexample that compares states can be proven shortest");
        }
        this.cex = cex;
        this.design = design;
        this.identity = identityOfFailure(cex, design);
    }

    private static FailureIdentity identityOfFailure(Counterexample cex, Design design) {
        // A counterexample may name the seeded (deliberately planted) bug that it shows.
        String bugId = cex.bug();
        SeededBug bug = bugId == null ? null : SeededBugs.named(bugId);
        // Prefer the failure of a fresh replay to the failure that the counterexample's file records. The file may be
        // out of date. The search would then find no run with that failure, and wrongly conclude that none is shorter.
        Divergence replayed =
                Run.of(cex.bounds(), design, cex.compare(), cex.ops()).divergence();
        Divergence divergence = replayed == null ? cex.divergence() : replayed;
        // To show the same seeded bug, a shorter run must also break the properties that this bug is known to break.
        List<String> mustBreak = bug != null && bug.isShownBy(divergence) ? bug.propertiesToBreak() : List.of();
        return FailureIdentity.of(divergence).withViolatedProperties(mustBreak);
    }

    /** The settings of a search for a shorter run with the same failure. */
    public ExplorationSettings searchForShorterRun() {
        // Symmetry reduction merges states that differ only in their numbering. Of a design's own data, it sees only
        // the saved tags of each swap slot. If the design has more data, the reduction could miss a shorter run.
        boolean isSymmetryReductionSafe = design.addsOnlyTagsPerSlot();
        int maxSteps = Math.max(1, cex.steps().size() - 1);
        // With races, the search could save a step by moving a load or store into the middle of another step. That run
        // would be shorter, but no easier to understand.
        boolean hasRace = cex.ops().stream().anyMatch(Raced.class::isInstance);
        Preset preset = hasRace ? presetToSearch() : presetToSearch().withoutRaces();
        return ExplorationSettings.wholePreset(preset, design, isSymmetryReductionSafe)
                .withCompare(cex.compare())
                .withWantedFailures(identity::matches)
                .withDepthLimit(maxSteps);
    }

    /**
     * The preset (a machine size and the enabled operations) in which to search. This is the preset that the
     * counterexample names, if it has the same machine size and enables all of the counterexample's steps. Otherwise it
     * is a new preset with all operations.
     */
    private Preset presetToSearch() {
        Preset named = Presets.named(cex.preset());
        if (named != null && named.bounds().equals(cex.bounds())) {
            Set<Op> enabledSteps = new HashSet<>();
            named.alphabet().forEach(enabledSteps::addAll);
            // A preset lists each step only in a basic form, for example without a race.
            List<Op> basicSteps = cex.ops().stream().map(Preset::basicFormOf).toList();
            if (enabledSteps.containsAll(basicSteps)) {
                return named;
            }
        }
        Set<String> disabledOperations = Set.of();
        return new Preset(
                cex.preset(), "counterexample bounds", cex.bounds(), Preset.OPTIONAL_PATHS, disabledOperations);
    }

    /**
     * The counterexample, or a shorter one if found, marked as proven shortest.
     *
     * @param answer the result of the search that {@link #searchForShorterRun} describes. That search must not have
     *     stopped at a resource limit
     */
    public Counterexample shortestCounterexample(ExplorationResult answer) {
        List<Op> shorter = answer.failingSteps();
        // The 80 in "5 of 80 steps". Null if the counterexample was never longer than it is now.
        Integer lengthBeforeShrinking = cex.minimal().from();
        int steps = cex.steps().size();
        // The search's depth limit is at least 1. So for a counterexample of one step, what it finds is not shorter.
        if (shorter == null || steps == 1) {
            return cex.withMinimal(new Minimal(steps, lengthBeforeShrinking, Minimal.Claim.SHORTEST));
        }
        int originalLength = lengthBeforeShrinking == null ? steps : lengthBeforeShrinking;
        Minimal minimal = new Minimal(shorter.size(), originalLength, Minimal.Claim.SHORTEST);
        return cex.withRun(
                ExhaustiveTraceSimplifier.simplifyKeepingLength(
                        presetToSearch(), design, cex.compare(), shorter, identity.broken()),
                minimal);
    }
}
