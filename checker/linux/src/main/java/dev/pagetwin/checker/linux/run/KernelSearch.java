package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Promise;
import dev.pagetwin.checker.linux.compare.Comparison;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.replay.KernelInput;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Index;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Strategy.Name;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.strategy.BreadthFirst;
import dev.pagetwin.checker.linux.search.strategy.FaultInjection;
import dev.pagetwin.checker.linux.search.strategy.Races;
import dev.pagetwin.checker.linux.search.strategy.RandomPrograms;
import dev.pagetwin.checker.linux.search.strategy.SavedPrograms;
import dev.pagetwin.checker.linux.search.strategy.SlowPaths;
import dev.pagetwin.checker.linux.state.Dice;
import dev.pagetwin.checker.linux.state.StartState;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.vm.VmConfig;
import dev.pagetwin.checker.linux.vm.VmPool;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The commands {@code check} and {@code explore}: it connects the strategies to an engine, the judge and the report. */
final class KernelSearch {
    /**
     * What the check of a patch needs beyond that of a kernel.
     *
     * @param index the budget of the index of the base
     * @param features those of the base, given those of the tested kernel
     * @param incomplete whether changed lines that did not run are worth a longer search
     * @param leads transitions to make before those of the index
     */
    record Tree(
            BuiltSeries kernels,
            SearchBudget index,
            UnaryOperator<Capabilities> features,
            SearchReport.Policy policy,
            Predicate<BitSet> incomplete,
            List<State> leads) {}

    /** That of the search that {@code --resume} goes on with. */
    private record Seed(long value) {}

    private final KernelRun run;
    private final KernelTarget target;
    private final RunContext context;
    private final Campaign campaign;
    private final Corpus corpus;
    private final @Nullable Store saved;
    private final long seed;
    private final Set<String> changedFunctions = new HashSet<>();

    KernelSearch(KernelRun run) {
        this.run = run;
        this.target = run.target();
        this.context = run.context();
        VmConfig base = target.base();
        Runner unpatched = run.base();
        BitSet changed = target.vm().changedCode();
        List<KernelFunction> functions =
                changed.isEmpty() ? List.of() : run.runner().functions();
        Patch patch = Patch.of(changed, functions, base == null ? new BitSet() : base.changedCode());
        changedFunctions.addAll(functions.stream()
                .filter(one -> one.has(patch.changed()))
                .map(KernelFunction::name)
                .toList());
        this.campaign = new Campaign(target.vm(), base, run.features(), patch);
        this.corpus = new Corpus(
                new Kernels(run.features(), patch, run.runner().image(), unpatched == null ? null : unpatched.image()),
                false);
        Path resume = target.search().resume();
        // A subdirectory can be made owner-only without changing the user's directory.
        Store store = resume == null ? null : new Store(resume.resolve("private"), campaign, context.errors());
        Seed earlier = store == null || target.search().seeded() ? null : store.read("seed", Seed.class);
        this.saved = store;
        this.seed = earlier == null ? context.seed() : earlier.value;
        if (store != null) {
            store.write("seed", new Seed(seed));
        }
    }

    /** The budget that the user's options leave of a default one. */
    static SearchBudget budget(RunContext context, SearchBudget standard) {
        Long steps = context.budget().steps();
        return steps != null
                ? SearchBudget.of(steps)
                : context.budget().time() == null ? standard : SearchBudget.UNLIMITED;
    }

    /** Searches with the chosen strategies, within a budget. {@code tree} is null for a kernel image. */
    void check(@Nullable Tree tree) {
        List<KernelInput> inputs =
                target.regressions().stream().map(KernelInputs::read).toList();
        Index index = tree == null || !corpus.kernels().directed() ? null : index(tree, inputs);
        Dice dice = new Dice(seed);
        // The patch may have broken a feature that the states of the index use.
        Predicate<StartState> valid = start -> corpus.valid().vary(start, start.values()) != null;
        List<StartState> starts = index == null || !index.starts().stream().allMatch(valid)
                ? corpus.valid().covering(dice.split())
                : index.starts();
        Predicate<KernelFunction> changed = one -> changedFunctions.contains(one.name())
                || one.has(campaign.patch().old());
        List<State> seeds = index == null || tree == null
                ? List.of()
                : Stream.concat(tree.leads.stream(), index.entering(changed).stream())
                        .filter(one -> valid.test(one.start()))
                        .toList();
        Set<Name> chosen = target.search().strategies();

        List<BreadthFirst.Mechanism> mechanisms = chosen.contains(Name.BREADTH_FIRST)
                ? BreadthFirst.Mechanism.CHECK
                : List.of(BreadthFirst.Mechanism.SEED);
        Set<String> redundant = index == null || !chosen.contains(Name.BREADTH_FIRST)
                ? Set.of()
                : index.redundant(names(inputs), changed);
        List<String> files = tree == null ? List.of() : tree.kernels.changedFiles();
        Map<Name, Strategy> strategies = new EnumMap<>(Name.class);
        strategies.put(Name.BREADTH_FIRST, BreadthFirst.sampling(corpus, starts, seeds, dice.split(), mechanisms));
        strategies.put(Name.REPLAY, new SavedPrograms(inputs, redundant, dice.split()).with(Promise.ALL));
        strategies.put(Name.FAULT_INJECTION, new FaultInjection(corpus, seeds, dice.split()));
        strategies.put(Name.RACES, new Races(corpus, dice.split()));
        strategies.put(Name.RANDOM, new RandomPrograms(corpus, starts, dice.split()));
        strategies.put(Name.SLOW_PATHS, new SlowPaths(corpus, files, chosen.size() < Name.values().length));
        // These need calls that are known to reach the patch.
        boolean needsCalls =
                Stream.of(Name.RACES, Name.FAULT_INJECTION, Name.SLOW_PATHS).anyMatch(chosen::contains);
        strategies.keySet().removeIf(name -> !chosen.contains(name) && !(needsCalls && name == Name.BREADTH_FIRST));
        for (Name name : Name.values()) {
            if (!chosen.contains(name)) {
                String helps = strategies.containsKey(name) ? "; it only finds calls for the others" : "";
                run.summary().line(Topic.SKIPPED, name + ", because of --strategy" + helps);
                run.summary().caveat("only some strategies ran");
            }
        }
        Triage triage = new Triage(run, target.failFast(), tree == null ? ran -> false : tree.incomplete);
        Stream.ofNullable(index).forEach(known -> known.failures().forEach(triage::failsOnBase));
        SearchBudget budget = budget(context, tree == null ? SearchBudget.FOR_KERNEL : SearchBudget.FOR_PATCH);
        search(strategies, budget, triage, starts, 0, tree == null ? SearchReport.Policy.LENIENT : tree.policy);
    }

    /** The transitions that ran changed code and were the first to do something. The last move of each is its call. */
    List<State> hits() {
        return corpus.entries().stream()
                .map(Corpus.Entry::transition)
                .filter(Transition::ranPatch)
                .map(one -> one.from().then(one.move()))
                .distinct()
                .toList();
    }

    /** Makes every call in every state. With a patch, failures are injected into the calls that reach it. */
    void explore(ExploreRequest request, SearchReport.Policy policy) {
        List<StartState> starts = request.starts(corpus.valid(), new Dice(seed));
        Map<Name, Strategy> strategies =
                new EnumMap<>(Map.of(Name.BREADTH_FIRST, BreadthFirst.complete(corpus, starts, request.depth())));
        if (corpus.kernels().directed()) {
            strategies.put(Name.FAULT_INJECTION, new FaultInjection(corpus, List.of(), new Dice(seed)));
        }
        search(
                strategies,
                SearchBudget.UNLIMITED,
                new Triage(run, true, ran -> false),
                starts,
                request.depth(),
                policy);
    }

    private void search(
            Map<Name, Strategy> strategies,
            SearchBudget budget,
            Triage triage,
            List<StartState> starts,
            int depth,
            SearchReport.Policy policy) {
        Scheduler scheduler = new Scheduler(corpus, strategies);
        Engine engine = target.search().engine(campaign, corpus.kernels(), context);
        Store store = saved;
        Journal journal = store == null ? null : new Journal(store, engine, context.stop());
        run.releaseVms();
        OverallProgress.stage(context, 0.85);
        Comparison comparison = triage.run(
                corpus,
                scheduler,
                journal == null ? engine : journal,
                budget,
                () -> journal == null ? 0 : journal.reused());
        if (journal != null) {
            run.summary()
                    .line(
                            Topic.RESUMED,
                            Phrases.count(journal.reused(), "step") + " were saved for these kernels and this seed");
        }
        run.runner().coverage().or(corpus.total().coverage());
        corpus.entries().stream()
                .filter(entry -> entry.transition().ranPatch() && entry.rank() <= 2)
                .forEach(entry -> run.samples().add(entry.transition().program()));
        run.summary().detail(Topic.SEARCHED, "seed " + seed);

        new SearchReport(corpus, scheduler.rows(), starts, depth, comparison, triage).addTo(run, policy);
        run.findFixed(triage.ofBase());
    }

    /** From the cache, or else from a search of the base. Null if there is no base. */
    private @Nullable Index index(Tree tree, List<KernelInput> inputs) {
        Runner base = run.base();
        VmConfig vm = target.base();
        if (base == null || vm == null) {
            return null;
        }
        Capabilities features = tree.features.apply(run.features());
        Campaign ofBase = new Campaign(vm.withChangedCode(new BitSet()), null, features, Patch.NONE);
        Store store = new Store(tree.kernels.first().directory(), ofBase, run.summary()::problem);
        String name = "index-"
                + Digest.of(
                        tree.index.toString(),
                        inputs.stream().map(KernelInput::text).collect(Collectors.joining()));
        Index index = store.read(name, Index.class);
        if (index != null) {
            return index;
        }
        // VMs of its own, since those of the base report the code that this patch changes.
        try (VmPool vms = new VmPool(ofBase.vm())) {
            Index.Builder builder = new Index.Builder(base.functions(), context.progress(), context.stop());
            Corpus all = new Corpus(new Kernels(features, Patch.NONE, vms, null), true);
            Dice dice = new Dice(tree.kernels.seed());
            List<StartState> starts = all.valid().covering(dice.split());
            run.releaseVms();
            OverallProgress.stage(context, 0.7);
            Map<Name, Strategy> strategies = new EnumMap<>(Name.class);
            strategies.put(
                    Name.BREADTH_FIRST,
                    BreadthFirst.sampling(all, starts, List.of(), dice.split(), BreadthFirst.Mechanism.INDEX));
            strategies.put(Name.REPLAY, new SavedPrograms(inputs, Set.of(), dice.split()));
            strategies.put(Name.FAULT_INJECTION, new FaultInjection(all, List.of(), dice.split()));
            strategies.put(Name.RANDOM, new RandomPrograms(all, starts, dice.split()));
            new Scheduler(all, strategies)
                    .run(target.search().engine(ofBase, all.kernels(), context), tree.index, builder);
            index = builder.build(starts, names(inputs));
            if (!context.stop().requested()) {
                store.write(name, index);
            }
        }
        return index;
    }

    private static List<String> names(List<KernelInput> inputs) {
        return inputs.stream().map(KernelInput::name).toList();
    }
}
