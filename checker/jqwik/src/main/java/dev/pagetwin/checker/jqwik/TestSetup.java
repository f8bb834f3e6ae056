package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.report.Scope;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tuple.Tuple2;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;

/** Turns the settings of a {@link LockstepChains} into jqwik's chains, or into runs of pagetwin's engine. */
record TestSetup(LockstepChains settings) {
    /** @throws BadInput if the restrictions leave no operation */
    RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        ChainStatistics statistics = prepareStatistics();
        if (!settings.isBesideSearch) {
            statistics.addUntested("real sizes, seeded bugs and exhaustive searches, which LockstepContract has");
        }
        RandomGenerator<Preset> anyPreset =
                MmArbitraries.presets(settings.presets, settings.design).generator(genSize);
        Map<Preset, MmActions> actions = new ConcurrentHashMap<>();
        // Not flatMap: jqwik never shrinks a chain behind that.
        return random -> {
            Preset preset = anyPreset.next(random).value();
            Preset machine = MmArbitraries.variants(preset, settings.design)
                    .generator(genSize)
                    .next(random)
                    .value();
            MmActions ofPreset =
                    actions.computeIfAbsent(preset, key -> new MmActions(preset, settings.allowed, settings.maxSteps));
            return new RerunnableChain(
                    chains(machine, ofPreset, statistics).generator(genSize).next(random));
        };
    }

    private Arbitrary<LockstepChain> chains(Preset machine, MmActions actions, ChainStatistics statistics) {
        // Only the first run counts. The later ones belong to its shrinking.
        AtomicInteger boots = new AtomicInteger();
        ActionChainArbitrary<Twin> chains = actions.chains(() -> new Twin(
                machine.bounds(),
                settings.design,
                settings.compare,
                boots.incrementAndGet() == 1 ? statistics.start("chain", settings.design, machine) : Observer.NONE));
        if (settings.design.triesLocks()) {
            chains = chains.withAction(16, actions.callWithBusyLock());
        }
        for (Tuple2<Integer, OwnAction> own : settings.ownActions) {
            chains = chains.withAction(own.get1(), own.get2());
        }
        ChainSetup setup =
                new ChainSetup(settings.design, machine, settings.compare, settings.allowed, settings.reports);
        Consumer<Twin> afterRun = twin -> {
            if (boots.get() == 1) {
                statistics.ended(twin);
            }
        };
        return chains.map(chain -> new LockstepChain(chain, setup, actions::end, afterRun));
    }

    /** The runs of pagetwin's own engine in the same presets. */
    RunSchedule schedule() {
        return new RunSchedule(
                settings.design,
                settings.compare,
                settings.asked,
                hasNamedPresets() ? List.of() : SeededBugRun.committed());
    }

    /** Prepares a test that runs pagetwin's own engine, with the same restrictions. */
    EngineRuns engine() {
        prepareStatistics();
        return new EngineRuns(settings.allowed, settings.maxSteps, settings.reports);
    }

    private boolean hasNamedPresets() {
        return !settings.asked.equals(Presets.forRandomTests());
    }

    private ChainStatistics prepareStatistics() {
        if (Ops.KINDS.stream().noneMatch(settings::canTake)) {
            throw new BadInput("the restrictions allow no operation");
        }
        ChainStatistics statistics = ChainStatistics.current();
        statistics.expectRuns(settings.reports);
        if (settings.maxSteps < Integer.MAX_VALUE) {
            statistics.addUntested("runs of more than " + Phrases.count(settings.maxSteps, "step"));
        }
        if (!settings.isBesideSearch) {
            statistics.judge(settings.design);
            statistics.addUntested(Scope.LINUX);
            for (String reason : DesignPresets.skipReasons(settings.asked, settings.design)) {
                // What a built-in design lacks is no gap in its test, unless the test has asked for it.
                if (hasNamedPresets() || settings.design instanceof UserDesign) {
                    statistics.addUntested("what does not apply: " + reason);
                } else {
                    statistics.addInventory("what does not apply: " + reason);
                }
            }
            DesignPresets.notes(settings.asked, settings.design).forEach(statistics::addInventory);
            if (settings.fullCoverage) {
                statistics.require(
                        hasNamedPresets() ? settings.presets : List.of(),
                        Ops.KINDS.stream().filter(settings::canTake).toList());
            }
        }
        return statistics;
    }
}
