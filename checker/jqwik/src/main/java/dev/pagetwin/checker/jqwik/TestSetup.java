package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.random.generate.Opening;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.RejectionRanks;
import dev.pagetwin.checker.model.random.generate.ThresholdOpenings;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.Tuple.Tuple2;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;

/**
 * Sets up a test from the user's {@link LockstepChains}, and tells the {@link ChainStatistics} what it must cover and
 * what it leaves untested.
 */
record TestSetup(LockstepChains settings) {
    /**
     * The percentage of chains that run on a wide machine, if the preset and {@link #allowsCallsOnRanges} permit that.
     */
    private static final int PERCENT_WIDE = 40;

    private static final int PERCENT_OPENINGS = 20;

    /** More actions would only lead away from the rare state. */
    private static final int MAX_ACTIONS_IN_RARE_STATE = 20;

    /** A sweep takes more steps than the rest of its chain. */
    private static final int CHAINS_PER_SWEEP_OF_REJECTIONS = 4;

    private static final int MAX_ACTIONS_AFTER_OPENING = 40;

    /** To list every step of the machine takes too long, so single steps after an opening keep to so many pages. */
    private static final int VAS_OF_STEPS_AFTER_OPENING = 4;

    // The weights of the optional actions, relative to the weights in MmActions.chains.
    private static final int SNAPSHOT_WEIGHT = 4;
    private static final int BUSY_LOCK_WEIGHT = 16;
    private static final int EACH_REJECTION_WEIGHT = 4;

    /** @throws BadInput if the user's restrictions leave no operation */
    RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        ChainStatistics statistics = prepareStatistics();
        if (!settings.leavesCoverageToSearch) {
            statistics.addUntested("real sizes, seeded bugs and exhaustive searches, which LockstepContract has");
        }
        if (settings.isBuiltIn && !allowsCallsOnRanges()) {
            statistics.addUntested("whole calls on ranges, which cannot keep to presets or restrictions");
        }
        return new ChainGenerator(statistics, genSize);
    }

    /**
     * Whether the chains may make calls on whole ranges of pages. These calls test the optimised loops of pagetwin's
     * built-in designs. Such a call takes many kinds of steps, so it is left out if the user has restricted the
     * operations or named the presets.
     */
    private boolean allowsCallsOnRanges() {
        return settings.isBuiltIn && !settings.isRestricted && !hasNamedPresets();
    }

    /** Unless the user has named presets, the search also replays the counterexamples of the seeded bugs. */
    RunSchedule searchSchedule() {
        return new RunSchedule(
                settings.design,
                settings.compare,
                settings.requestedPresets,
                hasNamedPresets() ? List.of() : SeededBugRun.committed());
    }

    SearchRunExecutor searchExecutor() {
        prepareStatistics();
        return new SearchRunExecutor(settings.allowed, settings.maxSteps, settings.reports);
    }

    private boolean hasNamedPresets() {
        return !settings.requestedPresets.equals(Presets.forRandomTests());
    }

    private ChainStatistics prepareStatistics() {
        if (Ops.KINDS.stream().noneMatch(settings::allowsAnyStepOf)) {
            throw new BadInput("the restrictions allow no operation");
        }
        ChainStatistics statistics = ChainStatistics.current();
        statistics.expectRuns(settings.reports);
        if (settings.maxSteps < Integer.MAX_VALUE) {
            statistics.addUntested("runs of more than " + Phrases.count(settings.maxSteps, "step"));
        }
        // In a LockstepContract, only pagetwin's own search checks the coverage. Its other tests skip this.
        if (!settings.leavesCoverageToSearch) {
            statistics.requirements().requireDesign(settings.design);
            statistics.addUntested(ScopeSummary.LINUX_ITSELF_NOT_TESTED);
            notePresetsOfDesign(statistics);
            if (settings.requiresFullCoverage) {
                requireFullCoverage(statistics.requirements());
            } else if (settings.isRestricted || hasNamedPresets()) {
                statistics.requirements().waiveConditions();
            }
        }
        return statistics;
    }

    private void notePresetsOfDesign(ChainStatistics statistics) {
        for (String reason : DesignPresets.skipReasons(settings.requestedPresets, settings.design)) {
            // It is normal that a built-in design cannot run in some default presets, so that is only a detail line.
            // A skipped preset is listed as untested if the user has named the presets or has written the design.
            if (hasNamedPresets() || settings.design instanceof UserDesign) {
                statistics.addUntested(ScopeSummary.skippedRuns(reason));
            } else {
                statistics.addDetailLine(ScopeSummary.skippedRuns(reason));
            }
        }
        DesignPresets.notes(settings.requestedPresets, settings.design).forEach(statistics::addDetailLine);
    }

    private void requireFullCoverage(CoverageRequirements requirements) {
        List<Preset> namedPresets = hasNamedPresets() ? settings.presets : List.of();
        List<OpKind> allowedKinds =
                Ops.KINDS.stream().filter(settings::allowsAnyStepOf).toList();
        requirements.requirePresetsAndOperations(namedPresets, allowedKinds);
    }

    /**
     * Draws a preset, then a variant of the preset's machine, and then a chain on that variant. jqwik's {@code flatMap}
     * could nest these draws, but jqwik never shrinks a chain that comes from it.
     */
    private final class ChainGenerator implements RandomGenerator<ActionChain<Twin>> {
        private final ChainStatistics statistics;
        private final int genSize;
        private final RandomGenerator<Preset> presets;

        /** All variants of a preset share one generator of single steps. */
        private final Map<Preset, MmArbitraries> stepsByPreset = new ConcurrentHashMap<>();

        ChainGenerator(ChainStatistics statistics, int genSize) {
            this.statistics = statistics;
            this.genSize = genSize;
            this.presets = MachineArbitraries.presets(settings.presets, settings.design)
                    .generator(genSize);
        }

        @Override
        public Shrinkable<ActionChain<Twin>> next(Random random) {
            Arbitrary<LockstepChain> chains = settings.startsInRareStates
                    ? chainsInRareState(RandomNumbers.of(random.nextLong()))
                    : anyChains(random);
            return new RerunnableChain(chains.generator(genSize).next(random));
        }

        private Arbitrary<LockstepChain> anyChains(Random random) {
            if (settings.usesOpenings && random.nextInt(100) < PERCENT_OPENINGS) {
                Opening opening = anyOpening(RandomNumbers.of(random.nextLong()));
                if (settings.design.skipReason(opening.preset().bounds()) == null) {
                    return chainsAfter(opening);
                }
            }
            Preset preset = presets.next(random).value();
            boolean isWide = drawIsWide(preset, random);
            Preset variant = drawVariant(preset, isWide, random);
            if (settings.usesOpenings) {
                variant =
                        variant.withBounds(variant.bounds().withThresholds(random.nextInt(Bounds.MAX_THRESHOLDS + 1)));
            }
            return chainsOn(variant, isWide, actionsFor(preset, variant), MmActions.MAX_ACTIONS, _ -> {});
        }

        private boolean drawIsWide(Preset preset, Random random) {
            return allowsCallsOnRanges() && MachineArbitraries.canWiden(preset) && random.nextInt(100) < PERCENT_WIDE;
        }

        private Preset drawVariant(Preset preset, boolean isWide, Random random) {
            Arbitrary<Preset> variants = isWide
                    ? MachineArbitraries.wideVariants(preset, settings.design)
                    : MachineArbitraries.variants(preset, settings.design);
            return variants.generator(genSize).next(random).value();
        }

        private static Opening anyOpening(RandomNumbers random) {
            return random.oneIn(4) ? Opening.movedFolio(random) : ThresholdOpenings.any(random);
        }

        private Arbitrary<LockstepChain> chainsAfter(Opening opening) {
            Preset variant = DesignPresets.withProfileOfDesign(opening.preset(), settings.design);
            Bounds bounds = variant.bounds();
            Bounds ofSteps = bounds.withSizes(/* mms= */ 2, VAS_OF_STEPS_AFTER_OPENING, bounds.slots())
                    .withGranules(1);
            MmActions actions = actionsFor(variant.withBounds(ofSteps), variant);
            return chainsOn(
                    variant,
                    /* isWide= */ true,
                    actions,
                    MAX_ACTIONS_AFTER_OPENING,
                    twin -> opening.ops().forEach(new LiveRun(twin)::take));
        }

        /** Half of these chains leave out the last steps, so that their actions race with an unfinished call. */
        private Arbitrary<LockstepChain> chainsInRareState(RandomNumbers random) {
            SeededBugRun bugRun = random.pick(SeededBugRun.committed().stream()
                    .filter(run -> isSmallAndSupported(run.preset().bounds()))
                    .toList());
            Preset ofBug = DesignPresets.withProfileOfDesign(bugRun.preset(), settings.design);
            Preset preset = random.nextBoolean() ? ofBug : PresetVariants.widened(ofBug);
            boolean isWide = drawIsWide(preset, random);
            Preset variant = drawVariant(preset, isWide, random);
            MmActions actions = actionsFor(preset, variant);

            int length = bugRun.ops().size();
            int leftOut = random.nextBoolean() ? 0 : random.nextInt(length / 2 + 1);
            boolean triesRejections = random.oneIn(CHAINS_PER_SWEEP_OF_REJECTIONS);
            int index = random.nextInt(Integer.MAX_VALUE);
            Consumer<Twin> opening = twin -> {
                bugRun.ops().subList(0, length - leftOut).forEach(new LiveRun(twin)::take);
                if (triesRejections) {
                    actions.tryEachRejection(twin, RejectionRanks.MISSING_OBJECT, index);
                }
            };
            return chainsOn(variant, isWide, actions, MAX_ACTIONS_IN_RARE_STATE, opening);
        }

        private boolean isSmallAndSupported(Bounds bounds) {
            return !ModelSize.isLarge(bounds) && settings.design.skipReason(bounds) == null;
        }

        private MmActions actionsFor(Preset preset, Preset variant) {
            MmArbitraries steps =
                    stepsByPreset.computeIfAbsent(preset, _ -> new MmArbitraries(preset, settings.allowed));
            return new MmActions(preset.withBounds(variant.bounds()), steps, settings.allowed, settings.maxSteps);
        }

        private Arbitrary<LockstepChain> chainsOn(
                Preset variant, boolean isWide, MmActions actions, int maxActions, Consumer<Twin> opening) {
            RunsOfChain runs = new RunsOfChain(variant, statistics);
            ActionChainArbitrary<Twin> chains = actions.chains(() -> {
                        Twin twin = runs.start();
                        opening.accept(twin);
                        return twin;
                    })
                    .withMaxTransformations(maxActions);
            if (isWide) {
                chains = actions.withCallsOnRanges(chains);
            }
            if (allowsCallsOnRanges()) {
                chains = chains.withAction(SNAPSHOT_WEIGHT, actions.snapshot());
            }
            if (settings.usesOpenings) {
                chains = chains.withAction(EACH_REJECTION_WEIGHT, actions.eachRejection());
            }
            if (settings.design.triesLocks()) {
                chains = chains.withAction(BUSY_LOCK_WEIGHT, actions.callWithBusyLock());
            }
            for (Tuple2<Integer, Action<Twin>> weightAndAction : settings.userActions) {
                chains = chains.withAction(weightAndAction.get1(), weightAndAction.get2());
            }
            ChainSetup setup =
                    new ChainSetup(settings.design, variant, settings.compare, settings.allowed, settings.reports);
            return chains.map(chain -> new LockstepChain(chain, setup, actions::cleanUp, runs::end));
        }
    }

    /** Starts and ends the runs of one chain. jqwik reruns a chain to shrink it, but only the first run is counted. */
    private final class RunsOfChain {
        private final Preset variant;
        private final ChainStatistics statistics;
        private final AtomicInteger startedRuns = new AtomicInteger();

        RunsOfChain(Preset variant, ChainStatistics statistics) {
            this.variant = variant;
            this.statistics = statistics;
        }

        Twin start() {
            boolean isFirstRun = startedRuns.incrementAndGet() == 1;
            RunObserver stepCounter =
                    isFirstRun ? statistics.recordRunStart("chain", settings.design, variant) : RunObserver.NONE;
            return new Twin(variant.bounds(), settings.design, settings.compare, stepCounter);
        }

        void end(Twin twin) {
            boolean isFirstRun = startedRuns.get() == 1;
            if (isFirstRun) {
                statistics.recordRunEnd(twin);
            }
        }
    }
}
