package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.kernel.campaign.ClusterEngine;
import dev.pagetwin.checker.kernel.campaign.Journal;
import dev.pagetwin.checker.kernel.explore.AimedSearch;
import dev.pagetwin.checker.kernel.explore.Engine;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Explorer;
import dev.pagetwin.checker.kernel.explore.Kernels;
import dev.pagetwin.checker.kernel.explore.Root;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.text.Phrases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Connects a breadth-first search of a kernel to its engine, its journals and the progress line. */
final class BreadthFirst implements Explorer.Monitor {
    private final Campaign campaign;
    private final SearchSettings settings;
    private final RunContext context;
    private final Kernels kernels;
    private final Vm.Image unpatched;
    private final List<Journal> journals = new ArrayList<>();
    private @Nullable Journal resumed;

    /** {@code base} gives the VMs of the campaign's base, if it has one. */
    BreadthFirst(
            Campaign campaign, Vm.Image tested, Vm.@Nullable Image base, SearchSettings settings, RunContext context) {
        this.campaign = campaign;
        this.settings = settings;
        this.context = context;
        this.kernels = new Kernels(campaign.kernel(), campaign.vm().marks(), tested, base);
        this.unpatched = base == null ? tested : base;
    }

    Kernels kernels() {
        return kernels;
    }

    Exploration complete(ExploreRequest request, Explorer.Triage triage) {
        Cluster cluster = settings.cluster();
        Engine engine = cluster == null
                ? local(kernels)
                : new ClusterEngine(cluster, settings.width(context), settings.cache(), settings.mirror())
                        .expanding(campaign, this);
        return new Explorer(kernels, resuming(engine), triage, this)
                .explore(request.rootsOn(campaign.kernel()), request.depth());
    }

    /** What is known about the base, in a directory of the cache. Without a base it is about the kernel itself. */
    Journal ofBase(Path cache) {
        VmConfig base =
                Objects.requireNonNullElse(campaign.base(), campaign.vm()).withMarks(new BitSet());
        Engine engine = local(new Kernels(campaign.kernel(), new BitSet(), unpatched, null));
        Journal journal = new Journal(cache, campaign.on(base, null), engine, this);
        journals.add(journal);
        return journal;
    }

    /** Its rounds are too short for a cluster. */
    Exploration aimed(AimedSearch.Plan plan, Journal ofBase, Explorer.Triage triage, AimedSearch.Others others) {
        VmConfig base = campaign.base();
        BitSet functions = triage.runner().functionsWith(campaign.vm().marks());
        triage.runner().close();
        Kernels aimed = kernels.aimed(functions, base == null ? new BitSet() : base.marks());
        return new AimedSearch(aimed, resuming(local(aimed)), triage, this, plan)
                .search(Root.all(campaign.kernel()), ofBase, others);
    }

    private Engine local(Kernels of) {
        return Engine.threads(of, settings.localThreads(context), this);
    }

    private Engine resuming(Engine engine) {
        Path directory = settings.resume();
        if (directory == null) {
            return engine;
        }
        Journal journal = new Journal(directory.resolve("private"), campaign, engine, this);
        journals.add(journal);
        resumed = journal;
        return journal;
    }

    void describe(KernelSummary summary) {
        Journal journal = resumed;
        if (journal != null) {
            summary.line(
                    Topic.RESUMED, Phrases.count(journal.reused(), "transition") + " were saved for these kernels");
        }
        journals.forEach(one -> Stream.ofNullable(one.problem()).forEach(summary::problem));
    }

    @Override
    public boolean requested() {
        return context.stop().requested();
    }

    @Override
    public void stage(double share) {
        OverallProgress.stage(context, share);
    }

    @Override
    public void progress(String doing, long done, long all) {
        context.progress().at(doing, done, all);
    }
}
