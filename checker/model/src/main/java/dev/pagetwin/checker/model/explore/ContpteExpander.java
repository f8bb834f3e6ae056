package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.ContpteExplainer;
import dev.pagetwin.checker.model.explore.core.ContpteTranslator;
import dev.pagetwin.checker.model.explore.core.ContpteTranslator.TrackedBit;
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
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Computes the successors of an implementation's snapshot for {@link ContpteTieModel}, and checks that the core
 * {@link ContpteBlocks} allows every PTE write and TLB flush, also under each race with another CPU.
 */
final class ContpteExpander extends MachineExpander {
    private record CoreView(ContpteTranslator translator, Map<Address, Pte> ptes) {}

    /** Only the first of several raced runs with equal effects is checked. */
    private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

    /** {@link Implementation#readState} needs some state for the stored values, which this search ignores. */
    private final Machine bootMachine;

    private final Kernel kernel;

    private final Implementation impl;

    private final Snapshot bootSnapshot;

    /** Hardware sets dirty and young, but the core has one such bit. So everything is checked once for each. */
    private final List<ContpteTranslator> translators = new ArrayList<>();

    private final List<CoreView> loadedViews = new ArrayList<>();

    private final Fingerprint hasher = new Fingerprint();

    private Snapshot loadedSnapshot;

    ContpteExpander(TieModel model, Design design) {
        super(model.settings, model.actionTable, model.cache.forAnotherWorker());
        Bounds bounds = settings.preset().bounds();
        this.bootMachine = Machine.boot(bounds);
        this.kernel = design.boot(bounds);
        this.impl = new Implementation(kernel, bounds);
        this.bootSnapshot = kernel.snapshot();
        this.loadedSnapshot = bootSnapshot;
        for (TrackedBit bit : TrackedBit.values()) {
            translators.add(new ContpteTranslator(bounds, kernel.view(), bit));
        }
    }

    @Override
    public void emitInitialStates(Sink sink) {
        emit(ACTION_OF_INITIAL_STATE, bootSnapshot, sink);
    }

    @Override
    public void load(long[] words, int from, int length) {
        loadedSnapshot = Snapshot.unpacked(words, from, length);
        kernel.restore(loadedSnapshot);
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
        return TieModel.coreInvariantViolation(view.translator().coreWith(view.ptes()));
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
                kernel.restore(loadedSnapshot);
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
        Set<PteRace> races = settings.preset().hasRaces() ? impl.raceWindows().racesInWrittenBlocks() : Set.of();
        emitIfCoreAllows(action, currentSnapshot(), sink);
        for (PteRace race : races) {
            if (setsBit(race) && race.isPossible(loaded.machine())) {
                runAtEachMoment(action, race, sink);
            }
        }
        kernel.restore(loadedSnapshot);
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
                incrementCounter(ContpteTieModel.RACED, sink);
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
        kernel.restore(loadedSnapshot);
        impl.run(raced);
        return new RaceOutcome(impl.events(), currentSnapshot());
    }

    /** Reuses the loaded snapshot if nothing has changed, which saves a copy. */
    private Snapshot currentSnapshot() {
        return kernel.snapshot(loadedSnapshot);
    }

    private void emitIfCoreAllows(int action, Snapshot after, Sink sink) {
        for (CoreView view : loadedViews) {
            ContpteExplainer explainer = new ContpteExplainer(
                    view.translator(),
                    view.ptes(),
                    loaded.currentOp(action),
                    nameOfCoreStep -> incrementCounter(nameOfCoreStep, sink));
            if (!explainer.explains(impl.events())) {
                sink.violatingTransition(action, TieModel.CORE_MISMATCH_MESSAGE);
                return;
            }
        }
        emit(action, after, sink);
    }

    private static void incrementCounter(String counterName, Sink sink) {
        sink.count(ContpteTieModel.COUNTERS.indexOf(counterName));
    }

    private void emit(int action, Snapshot state, Sink sink) {
        long[] words = new long[state.packedWords()];
        state.pack(words, 0);
        hasher.compute(words, 0, words.length);
        sink.successor(action, hasher.hi(), hasher.lo(), words, 0, words.length);
    }
}
