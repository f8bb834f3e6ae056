package dev.pagetwin.checker.search;

import java.util.List;

/**
 * The biases of random testing, each with the check that compensates for it. The figures come from {@link Generator}
 * and {@link Weights}. {@code pagetwin-dev blindspots} reports the resulting coverage gaps.
 */
public final class Assumptions {
    /** All assumptions, in the order in which they affect a run. */
    public static final List<Assumption> ALL = List.of(
            new Assumption(
                    "A run starts with an empty address space and free memory, and has 20 to 250 steps; most are short.",
                    "explore has no depth limit; pagetwin-dev large keeps one kernel running."),
            new Assumption(
                    "Runs use only the preset's operations and arguments, within its small bounds.",
                    "each code path has its own presets, small-mix has all paths; pagetwin-dev large uses a full-size kernel."),
            new Assumption(
                    "Operation weights are fixed: steps that finish work are common, destructive steps are rare.",
                    "a third of the runs rarely finish calls, to favour races; explore takes every enabled step."),
            new Assumption(
                    "A third of the runs disable one operation in eight. In presets with all optional code paths, "
                            + "half of the runs use none of them and the rest use half.",
                    "the other runs and explore use all operations of the preset."),
            new Assumption(
                    "Two runs in three prefer the first few pages, swap slots and addresses, so that steps collide.",
                    "the third has no preference; explore --symmetry off checks whether numbering matters."),
            new Assumption(
                    "Allocation failures and busy pages are chosen one time in ten; in a quarter of the runs, "
                            + "one in two.",
                    "explore takes every choice."),
            new Assumption(
                    "Each operation is tried with up to 32 random argument lists, so one that accepts "
                            + "few of them is rarely generated.",
                    "small presets have few argument lists; explore tries every operation in every state."),
            new Assumption(
                    "One step in 25 (in 8 when favouring races) is meant to be rejected: of 33 samples, the "
                            + "one with the most interesting reason, or every fourth time the first rejected one.",
                    "explore checks every rejection in every state."),
            new Assumption(
                    "Generation is not coverage-guided; each run is independent and can be replayed alone.",
                    "blindspots measures coverage gaps against a coverage target."),
            new Assumption(
                    "Nothing else runs between two steps.", "large runs a background workload on the same kernel."));

    /**
     * One bias of random testing.
     *
     * @param what the assumption
     * @param lifted the check that does not make it
     */
    public record Assumption(String what, String lifted) {}

    private Assumptions() {}
}
