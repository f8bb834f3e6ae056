package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.index.Index;
import dev.pagetwin.checker.linux.search.index.IndexBuilder;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Loads or builds the index. That takes a whole search of the base, but serves any patch, so it is cached. */
record IndexCache(KernelRun run) {
    private static final double INDEX_PROGRESS = 0.7;

    /** Returns null if there is no base. */
    @Nullable
    Index loadOrBuild(KernelSearch.TreeInputs tree, SearchBudget budget, List<KernelInput> counterexamples) {
        Runner base = run.base();
        VmConfig vm = run.target().base();
        if (base == null || vm == null) {
            return null;
        }
        Capabilities features = tree.baseFeatures().apply(run.features());
        Campaign baseCampaign = new Campaign(vm.withChangedCode(new BitSet()), /* base= */ null, features, Patch.NONE);
        Store cache = new Store(tree.kernels().baseOrPatched().directory(), baseCampaign, run.summary()::noteFileError);
        // The index depends on its budget and on the counterexamples, so they are part of its name.
        String name = "index-"
                + Digest.of(
                        budget.toString(),
                        counterexamples.stream().map(KernelInput::text).collect(Collectors.joining()));
        Index index = cache.read(name, Index.class);
        if (index == null) {
            index = buildIndex(baseCampaign, base.functions(), counterexamples, budget);
            if (!run.context().stop().shouldStop()) {
                cache.write(name, index);
            }
        }
        return index;
    }

    /** Searches the base with the default seed, so that one index serves every {@code --seed}. */
    private Index buildIndex(
            Campaign baseCampaign,
            List<KernelFunction> functions,
            List<KernelInput> counterexamples,
            SearchBudget budget) {
        // Boot separate VMs: the run's own trace this patch's code, and the index must not depend on the patch.
        try (VmPool vms = new VmPool(baseCampaign.vm())) {
            IndexBuilder builder = new IndexBuilder(
                    functions, run.context().progress(), run.context().stop());
            Corpus baseCorpus = new Corpus(
                    new Kernels(baseCampaign.kernel(), Patch.NONE, vms, /* base= */ null), /* indexing= */ true);
            Dice dice = new Dice(SearchSettings.DEFAULT_SEED);
            List<StartState> starts = baseCorpus.validStartStates().covering(dice.split());
            run.releaseVms();
            OverallProgress.beginStage(run.context(), INDEX_PROGRESS);
            SearchPlan plan = new SearchPlan(baseCorpus, starts, /* seeds= */ List.of(), counterexamples, dice);
            Engine engine = run.target().search().engine(baseCampaign, baseCorpus.kernels(), run.context());
            new Scheduler(baseCorpus, plan.forIndex()).run(engine, budget, builder);
            return builder.build(counterexamples.stream().map(KernelInput::name).toList());
        }
    }
}
