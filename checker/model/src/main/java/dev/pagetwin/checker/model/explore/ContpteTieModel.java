package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.ContpteExplainer;
import dev.pagetwin.checker.model.explore.core.ContpteTranslator;
import dev.pagetwin.checker.model.explore.core.ContpteTranslator.TrackedBit;
import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Address;
import dev.pagetwin.spec.core.ContpteBlocks.Pte;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the implementation's PTE writes and TLB flushes against the core {@link ContpteBlocks}. Unlike the other ties,
 * it runs the implementation, because the full specification has no {@code PTE_CONT}.
 *
 * <p>It shows that the writes are safe, not that they do what was asked: a fold that wrongly changes a page or
 * permissions passes if the block's PTEs agree afterwards. The search also does not see:
 *
 * <ul>
 *   <li>PMD mappings, and PTEs that are not valid, such as swap entries and {@code PROT_NONE};
 *   <li>what a read of a PTE returns, with or without the lock;
 *   <li>whether the dirty bit of a removed PTE is passed on to its folio, which is the job of the kernel's generic
 *       code;
 *   <li>whether the TLB is flushed after the permissions of a valid PTE change, since the core's TLB has no
 *       permissions;
 *   <li>the states in the middle of a loop over a folded block, because the core does the whole loop in one step;
 *   <li>the contents of a TLB. The implementation has no TLB, so the core's step {@code walk}, which fills it, is never
 *       taken.
 * </ul>
 */
public final class ContpteTieModel extends TieModel {
    /** Counts the operations during which another CPU has set a bit in a PTE. */
    static final String RACED = "raced transitions";

    private static final List<String> COUNTERS = Stream.concat(
                    CoreStep.namesOf(ContpteBlocks.class).stream(), Stream.of(RACED))
            .toList();

    private final Design design;

    /** @throws IllegalArgumentException unless this search {@link #covers} the preset */
    public ContpteTieModel(Preset preset, Design design) {
        super(
                ExplorationSettings.wholePreset(preset, design, /* symmetry= */ false),
                ContpteBlocks.class,
                covers(preset));
        this.design = design;
    }

    /** A CPU with break-before-make level 3 needs no flush at a fold, so the core's rules are too strict for it. */
    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        int ptesPerBlock = bounds.cont();
        return ptesPerBlock > 1 && bounds.profile().cpu().bbmLevel() < Cpu.BBM_WITHOUT_ABORTS;
    }

    @Override
    public String name() {
        return design.name() + " in " + settings.preset().name();
    }

    @Override
    public List<String> counters() {
        return COUNTERS;
    }

    @Override
    MachineExpander newExpander() {
        return new ContpteExpander(this, design);
    }

    /**
     * Computes the successors of an implementation's snapshot, and checks that the core
     * {@link ContpteBlocks} allows every PTE write and TLB flush, also under each race with another CPU.
     */
    private static final class ContpteExpander extends MachineExpander {
        private record CoreView(ContpteTranslator translator, Map<Address, Pte> ptes) {}

        /** Only the first of several raced runs with equal effects is checked. */
        private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

        /** {@link Implementation#readState} needs some state for the stored values, which this search ignores. */
        private final Machine bootMachine;

        private final LoadedKernel kernel;

        private final Implementation impl;

        /** Hardware sets dirty and young, but the core has one such bit. So everything is checked once for each. */
        private final List<ContpteTranslator> translators = new ArrayList<>();

        private final List<CoreView> loadedViews = new ArrayList<>();

        private final Fingerprint hasher = new Fingerprint();

        ContpteExpander(TieModel model, Design design) {
            super(model.settings, model.actionTable, model.cache.forAnotherWorker());
            Bounds bounds = settings.preset().bounds();
            this.bootMachine = Machine.boot(bounds);
            Kernel booted = design.boot(bounds);
            this.impl = new Implementation(booted, bounds);
            this.kernel = new LoadedKernel(booted);
            for (TrackedBit bit : TrackedBit.values()) {
                translators.add(new ContpteTranslator(bounds, booted.view(), bit));
            }
        }

        @Override
        public void emitInitialStates(Sink sink) {
            emit(ACTION_OF_INITIAL_STATE, kernel.restoreBootState(), sink);
        }

        @Override
        public void load(long[] words, int from, int length) {
            kernel.load(words, from, length);
            // race.isPossible() needs the state in the specification's types.
            loaded.setMachine(impl.readState(bootMachine));
            loadedViews.clear();
            for (ContpteTranslator translator : translators) {
                loadedViews.add(new CoreView(translator, translator.ptes()));
            }
        }

        /** Between operations, both views give the same answer, so the first suffices. */
        @Override
        public @Nullable String violation() {
            CoreView view = loadedViews.get(0);
            return coreInvariantViolation(view.translator().coreWith(view.ptes()));
        }

        /** Always null: this search does not look for deadlocks or leaks. */
        @Override
        @Nullable
        Stall findStall() {
            return null;
        }

        @Override
        public void expand(Sink sink) {
            for (int action = 0; action < actionTable.size(); action++) {
                try {
                    runWithoutAndWithRaces(action, sink);
                } catch (RuntimeException e) {
                    sink.violatingTransition(action, "throws " + e);
                    kernel.restore();
                }
                // Undo the beginVariant() in runWithRace, so that the next action is not taken for a raced one.
                loaded.endVariant();
            }
        }

        private void runWithoutAndWithRaces(int action, Sink sink) {
            if (impl.run(actionTable.op(action)) instanceof Result.Rejected) {
                // A rejected operation changes nothing, so the kernel needs no restore.
                return;
            }
            Set<PteRace> races =
                    settings.preset().hasRaces() ? impl.raceWindows().racesInWrittenBlocks() : Set.of();
            emitIfCoreAllows(action, kernel.currentSnapshot(), sink);
            for (PteRace race : races) {
                if (setsBit(race) && race.isPossible(loaded.machine())) {
                    runAtEachMoment(action, race, sink);
                }
            }
            kernel.restore();
        }

        /** A load sets the young bit, which matters only if the path "age" can clear it. */
        private boolean setsBit(PteRace race) {
            return race.access() == RacingAccess.STORE
                    || (race.access() == RacingAccess.LOAD && settings.preset().enablesPath("age"));
        }

        private void runAtEachMoment(int action, PteRace race, Sink sink) {
            Set<RaceOutcome> seenOutcomes = new HashSet<>();
            PteRace timedRace = RaceMoments.first(race);
            while (timedRace != null) {
                RaceOutcome outcome = runWithRace(action, timedRace);
                boolean hardwareSetBit = outcome.events().stream().anyMatch(HardwareEvent.Marked.class::isInstance);
                if (hardwareSetBit && seenOutcomes.add(outcome)) {
                    incrementCounter(RACED, sink);
                    emitIfCoreAllows(action, outcome.state(), sink);
                }
                // False if the moment never came, such as "before the third write" in an operation with two writes.
                boolean momentWasReached = impl.raceOverlapped();
                timedRace = RaceMoments.next(timedRace, momentWasReached);
            }
        }

        private RaceOutcome runWithRace(int action, PteRace race) {
            Op raced = new Raced(actionTable.op(action), race);
            // The variant makes the report of a failure name the race too.
            loaded.beginVariant(raced);
            kernel.restore();
            impl.run(raced);
            return new RaceOutcome(impl.events(), kernel.currentSnapshot());
        }

        private void emitIfCoreAllows(int action, Snapshot after, Sink sink) {
            for (CoreView view : loadedViews) {
                ContpteExplainer explainer = new ContpteExplainer(
                        view.translator(),
                        view.ptes(),
                        loaded.currentOp(action),
                        nameOfCoreStep -> incrementCounter(nameOfCoreStep, sink));
                if (!explainer.explains(impl.events())) {
                    sink.violatingTransition(action, CORE_MISMATCH_MESSAGE);
                    return;
                }
            }
            emit(action, after, sink);
        }

        private static void incrementCounter(String counterName, Sink sink) {
            sink.count(COUNTERS.indexOf(counterName));
        }

        private void emit(int action, Snapshot state, Sink sink) {
            long[] words = new long[state.packedWords()];
            state.pack(words, 0);
            hasher.compute(words, 0, words.length);
            sink.successor(action, hasher.hi(), hasher.lo(), words, 0, words.length);
        }
    }
}
