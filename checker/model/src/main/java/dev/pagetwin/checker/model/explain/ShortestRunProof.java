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
 * Proves by exhaustive search that no shorter run fails in the same way. The caller runs {@link #searchForShorterRun},
 * and passes the result to {@link #shortestCounterexample}.
 */
public final class ShortestRunProof {
    private final Counterexample cex;
    private final Design design;

    private final FailureIdentity identity;

    /** @throws IllegalArgumentException if the counterexample compares only the results of steps, and not the states */
    public ShortestRunProof(Counterexample cex, Design design) {
        if (cex.compare() == Compare.RESULTS) {
            throw new IllegalArgumentException("only a counterexample that compares states can be proven shortest");
        }
        this.cex = cex;
        this.design = design;
        this.identity = identityOfFailure(cex, design);
    }

    private static FailureIdentity identityOfFailure(Counterexample cex, Design design) {
        String bugId = cex.bug();
        SeededBug bug = bugId == null ? null : SeededBugs.named(bugId);
        // Prefer a fresh replay. If the file is out of date, the search would find no run with its failure, and wrongly
        // conclude that none is shorter.
        Divergence replayed =
                Run.of(cex.bounds(), design, cex.compare(), cex.ops()).divergence();
        Divergence divergence = replayed == null ? cex.divergence() : replayed;
        // To show the same seeded bug, a shorter run must also break the properties that this bug is known to break.
        List<String> mustBreak = bug != null && bug.isShownBy(divergence) ? bug.propertiesToBreak() : List.of();
        return FailureIdentity.of(divergence).withViolatedProperties(mustBreak);
    }

    public ExplorationSettings searchForShorterRun() {
        // Of a design's data, symmetry reduction sees only each slot's saved tags. With more, it could miss a run.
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

    private Preset presetToSearch() {
        Preset named = Presets.named(cex.preset());
        if (named != null && named.bounds().equals(cex.bounds())) {
            Set<Op> enabledSteps = new HashSet<>();
            named.alphabet().forEach(enabledSteps::addAll);
            List<Op> basicSteps = cex.ops().stream().map(Preset::basicFormOf).toList();
            if (enabledSteps.containsAll(basicSteps)) {
                return named;
            }
        }
        return CounterexampleDrafts.presetWithAllOperations(cex);
    }

    /** The search that gave {@code answer} must not have stopped at a resource limit. */
    public Counterexample shortestCounterexample(ExplorationResult answer) {
        List<Op> shorter = answer.failingSteps();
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
