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
 * Proves by exhaustive search that no shorter run on the same machine has the failure of a counterexample. The caller
 * explores the {@link #searchForShorterRun}, and passes the result to {@link #shortestCounterexample}.
 *
 * <p>If the counterexample has no race, only runs without one are searched.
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
     * @throws IllegalArgumentException if the counterexample does not compare states
     */
    public ShortestRunProof(Counterexample cex, Design design) {
        if (cex.compare() == Compare.RESULTS) {
            throw new IllegalArgumentException("only a counterexample that compares states can be proven shortest");
        }
        this.cex = cex;
        this.design = design;
        String id = cex.bug();
        SeededBug bug = id == null ? null : SeededBugs.named(id);
        // The failure is taken from a replay. If the one in the file were out of date, no run would match it, and any
        // length would count as proven.
        Divergence replayed =
                Run.of(cex.bounds(), design, cex.compare(), cex.ops()).divergence();
        Divergence divergence = replayed == null ? cex.divergence() : replayed;
        this.identity = FailureIdentity.of(divergence)
                .withViolatedProperties(bug != null && bug.isShownBy(divergence) ? bug.propertiesToBreak() : List.of());
    }

    /** The search for a shorter run with the same failure. Unnecessary for a one-step counterexample. */
    public ExplorationSettings searchForShorterRun() {
        // Symmetry reduction could merge states that differ in a design's other data, and so miss a shorter run.
        boolean symmetry = design.savesTagsBySlot();
        int maxSteps = Math.max(1, cex.steps().size() - 1);
        // A race can stand for a step of its own, and would make the run shorter but no simpler.
        boolean races = cex.ops().stream().anyMatch(Raced.class::isInstance);
        return ExplorationSettings.wholePreset(
                        races ? presetToSearch() : presetToSearch().withoutRaces(), design, symmetry)
                .withCompare(cex.compare())
                .onlyMatching(identity::matches)
                .withDepthLimit(maxSteps);
    }

    /** The counterexample's preset if it matches the steps and bounds; otherwise all operations within the bounds. */
    private Preset presetToSearch() {
        Preset named = Presets.named(cex.preset());
        if (named != null && named.bounds().equals(cex.bounds())) {
            Set<Op> alphabet = new HashSet<>();
            named.alphabet().forEach(alphabet::addAll);
            if (alphabet.containsAll(cex.ops().stream().map(Preset::letterOf).toList())) {
                return named;
            }
        }
        return new Preset(cex.preset(), "counterexample bounds", cex.bounds(), Preset.MORE, Set.of());
    }

    /**
     * The counterexample, or a shorter one if found, marked as proven shortest.
     *
     * @param answer the result of exploring {@link #searchForShorterRun}; must not have hit a resource limit
     */
    public Counterexample shortestCounterexample(ExplorationResult answer) {
        List<Op> shorter = answer.failingSteps();
        Integer from = cex.minimal().from();
        int steps = cex.steps().size();
        if (shorter == null || steps == 1) {
            return cex.withMinimal(new Minimal(steps, from, Minimal.Claim.SHORTEST));
        }
        Minimal minimal = new Minimal(shorter.size(), from == null ? steps : from, Minimal.Claim.SHORTEST);
        return cex.withRun(
                ExhaustiveTraceSimplifier.simplifyKeepingLength(
                        presetToSearch(), design, cex.compare(), shorter, identity.broken()),
                minimal);
    }
}
