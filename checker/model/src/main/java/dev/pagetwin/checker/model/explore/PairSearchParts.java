package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;

/**
 * The objects of one search thread that a {@link PairExpander} shares with its helpers, such as
 * {@link PairStepRunner} and {@link PairStepJudge}.
 *
 * @param loaded the specification's half of the state that is being expanded
 * @param kernel the implementation's half of that state
 * @param impl the checker's view of the kernel, through which steps are run and states are read
 */
record PairSearchParts(
        ExplorationSettings settings,
        ActionTable actionTable,
        LoadedState loaded,
        LoadedKernel kernel,
        Implementation impl,
        QuickChecks quick,
        InvariantCoverage coverage,
        ProgressProof progressProof) {}
