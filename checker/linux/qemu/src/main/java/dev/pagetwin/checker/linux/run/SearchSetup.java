package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What is needed to start a search. {@code resumeStore} is null without {@code --resume}.
 *
 * @param campaign is sent to a cluster's workers, and is the key of saved results
 * @param changedFunctions the names of the tested kernel's functions that contain changed instructions
 */
record SearchSetup(
        KernelRun run,
        Campaign campaign,
        Kernels kernels,
        ValidStartStates validStarts,
        Set<String> changedFunctions,
        @Nullable Store resumeStore) {
    /** Running a search to its end closes the engine. Otherwise the caller must close it. */
    record Search(Corpus corpus, List<StartState> starts, Scheduler scheduler, Engine engine) {}

    static SearchSetup of(KernelRun run) {
        KernelTarget target = run.target();
        VmConfig baseVm = target.base();
        Runner baseRunner = run.base();

        BitSet changedInstructions = target.vm().changedCode();
        List<KernelFunction> functions =
                changedInstructions.isEmpty() ? List.of() : run.runner().functions();
        BitSet changedInBase = baseVm == null ? new BitSet() : baseVm.changedCode();
        Patch patch = Patch.of(changedInstructions, functions, changedInBase);
        Set<String> changedFunctions = functions.stream()
                .filter(function -> function.has(patch.changed()))
                .map(KernelFunction::name)
                .collect(Collectors.toSet());

        Campaign campaign = new Campaign(target.vm(), baseVm, run.features(), patch);
        Kernels kernels = new Kernels(
                run.features(), patch, run.runner().image(), baseRunner == null ? null : baseRunner.image());
        ValidStartStates validStarts = new ValidStartStates(run.features());

        Path resume = target.search().resume();
        // The results may show security bugs, so they go to a subdirectory that only the user can read.
        Store resumeStore = resume == null
                ? null
                : new Store(resume.resolve("private"), campaign, run.context().errors());
        return new SearchSetup(run, campaign, kernels, validStarts, changedFunctions, resumeStore);
    }

    /** Starts an engine, which with {@code --resume} saves and reuses its results. */
    Search open(SearchPlan plan, List<Scheduler.Share> shares, long singleThreadedSteps) {
        Engine engine = run.target().search().engine(campaign, kernels, singleThreadedSteps, run.context());
        Store store = resumeStore;
        if (store != null) {
            engine = new Journal(store, engine, run.context().stop());
        }
        return new Search(plan.corpus(), plan.starts(), new Scheduler(plan.corpus(), shares), engine);
    }

    boolean isChangedByPatch(KernelFunction baseFunction) {
        // patch().old() has the base's instructions that the patch changes or deletes.
        return changedFunctions.contains(baseFunction.name())
                || baseFunction.has(campaign.patch().old());
    }
}
