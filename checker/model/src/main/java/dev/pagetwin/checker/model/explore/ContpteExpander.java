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
 * Computes the successors of a state in the search of {@link ContpteTieModel}. A state is a snapshot of the
 * implementation.
 *
 * <p>The search checks that {@link ContpteBlocks} allows every PTE write and TLB flush of the implementation. That
 * class is the <em>core</em>: a small specification of contiguous PTEs, used here in place of the full specification. A
 * check against a core is called a <em>tie</em>.
 *
 * <p>The search engine first calls {@link #load} with a state. Then {@link #expand} does this for each {@code action},
 * which is the number of an operation:
 *
 * <ol>
 *   <li>Run the operation on the kernel, starting from the loaded state.
 *   <li>Ask a {@link ContpteExplainer} whether the core allows the operation's writes and flushes. If so, pass the new
 *       state to the engine's {@link Sink}.
 *   <li>If the search has races, repeat both while another CPU accesses a contpte block that the operation writes. That
 *       access is tried at each of the {@link RaceMoments}.
 * </ol>
 */
final class ContpteExpander extends MachineExpander {
    /**
     * The loaded state as the core sees it.
     *
     * @param translator converts the kernel's page tables to the core's types
     * @param ptes the valid PTEs of the loaded state, so converted
     */
    private record CoreView(ContpteTranslator translator, Map<Address, Pte> ptes) {}

    /** The effects of one run with a race. Of several runs with equal effects, only the first is checked. */
    private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

    /**
     * The specification's state at boot, kept only because {@link Implementation#readState} needs some state, from
     * which it learns what user space has stored. This search ignores stored values, so the boot state always serves.
     */
    private final Machine bootMachine;

    /** The simulated kernel under test. This class takes and restores its snapshots directly. */
    private final Kernel kernel;

    /** A wrapper around {@link #kernel} that runs operations on it, and records their PTE writes and TLB flushes. */
    private final Implementation impl;

    private final Snapshot bootSnapshot;

    /**
     * Each translator converts the kernel's page tables to the core's types. Hardware sets two bits in a PTE, dirty and
     * young, but the core has only one such bit. So everything is checked twice, with one translator for each bit.
     */
    private final List<ContpteTranslator> translators = new ArrayList<>();

    /** The loaded state according to each of the {@link #translators}. */
    private final List<CoreView> loadedViews = new ArrayList<>();

    private final Fingerprint hasher = new Fingerprint();

    /** The implementation's snapshot of the loaded state. */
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
        // Convert the state to the specification's types, which race.isPossible() needs. The inherited field "loaded"
        // keeps the result while this state is expanded.
        loaded.setMachine(impl.readState(bootMachine));
        loadedViews.clear();
        for (ContpteTranslator translator : translators) {
            loadedViews.add(new CoreView(translator, translator.ptes()));
        }
    }

    /** Checks the core's invariants. Between operations, both views give the same answer, so the first suffices. */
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

    /** Runs an operation without a race, then with each race that can set a bit in a block that it writes. */
    private void runWithoutAndWithRaces(int action, Sink sink) {
        if (impl.run(actionTable.op(action)) instanceof Result.Rejected) {
            // A rejected operation changes nothing, so the kernel needs no restore.
            return;
        }
        // The accesses that another CPU could have made to the contpte blocks that the operation has just written.
        Set<PteRace> races = settings.preset().hasRaces() ? impl.raceWindows().racesInWrittenBlocks() : Set.of();
        emitIfCoreAllows(action, currentSnapshot(), sink);
        for (PteRace race : races) {
            if (setsBit(race) && race.isPossible(loaded.machine())) {
                runAtEachMoment(action, race, sink);
            }
        }
        kernel.restore(loadedSnapshot);
    }

    /**
     * Whether the racing access sets a bit in the PTE. A store does. A load sets the young bit, so it matters only if
     * the preset enables the kernel path "age", whose operations clear that bit.
     */
    private boolean setsBit(PteRace race) {
        return race.access() == RacingAccess.STORE
                || (race.access() == RacingAccess.LOAD && settings.preset().enablesPath("age"));
    }

    /** Runs an operation once for each moment at which the other CPU's access could happen. */
    private void runAtEachMoment(int action, PteRace race, Sink sink) {
        Set<RaceOutcome> seenOutcomes = new HashSet<>();
        // A PteRace says both which access the other CPU makes and when. Only the moment changes in this loop.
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
        // Until expand() calls endVariant(), loaded.currentOp() returns the raced operation in place of the plain one.
        // So the report of a failure names the race too.
        loaded.beginVariant(raced);
        kernel.restore(loadedSnapshot);
        impl.run(raced);
        return new RaceOutcome(impl.events(), currentSnapshot());
    }

    /** The kernel's current state. If that equals the loaded state, its snapshot is reused, which saves a copy. */
    private Snapshot currentSnapshot() {
        return kernel.snapshot(loadedSnapshot);
    }

    /** Emits the state that the kernel has just reached if the core allows how it got there, or reports a failure. */
    private void emitIfCoreAllows(int action, Snapshot after, Sink sink) {
        for (CoreView view : loadedViews) {
            // The explainer matches the writes and flushes with steps of the core. Count how often each step occurs.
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

    /** Passes a successor to the engine, with the hash by which the engine recognises states that it has visited. */
    private void emit(int action, Snapshot state, Sink sink) {
        long[] words = new long[state.packedWords()];
        state.pack(words, 0);
        hasher.compute(words, 0, words.length);
        sink.successor(action, hasher.hi(), hasher.lo(), words, 0, words.length);
    }
}
