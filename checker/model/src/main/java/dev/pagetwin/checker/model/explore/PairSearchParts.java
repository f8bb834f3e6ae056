package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;

record PairSearchParts(
        ExplorationSettings settings,
        ActionTable actionTable,
        LoadedState loaded,
        LoadedKernel kernel,
        Implementation impl,
        QuickChecks quick,
        InvariantCoverage coverage,
        ProgressProof progressProof) {}
