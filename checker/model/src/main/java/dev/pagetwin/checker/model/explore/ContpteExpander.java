package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.ContpteExplainer;
import dev.pagetwin.checker.model.explore.core.ContpteStates;
import dev.pagetwin.checker.model.explore.core.ContpteStates.TrackedBit;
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
 * Computes the successors of a state for {@link ContpteTieModel}, and checks each transition against
 * {@link ContpteBlocks}, the small specification (core) of contiguous PTEs. A state is here only a snapshot of the
 * implementation. No specification runs beside it, so the implementation alone decides which operations are rejected.
 *
 * <p>For each operation, a {@link ContpteExplainer} must find steps of the core that match the operation's PTE writes
 * and TLB flushes. The core has only one bit that hardware sets, while a PTE has two. So each operation is matched
 * twice: once for the dirty bit, and once for the young bit.
 *
 * <p>If the preset has races, each operation is taken again with a store by another CPU, once before each read and each
 * write of a PTE in the blocks that the operation writes. If the preset has aging (the kernel clears young bits), a
 * load races in the same way.
 */
final class ContpteExpander extends MachineExpander {
    /**
     * The state that is being expanded, as the core sees it when it tracks either the dirty or the young bit.
     *
     * @param reader translates the kernel's page tables into the core's terms
     * @param ptes the valid PTEs that the reader has found
     */
    private record CoreView(ContpteStates reader, Map<Address, Pte> ptes) {}

    /** The effects of one run with a race. Runs with equal effects count as one transition. */
    private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

    /** The specification's state at boot, which {@link #load} needs to read the kernel's state as a machine. */
    private final Machine boot;

    private final Kernel kernel;

    /** The checker's view of {@link #kernel}, through which operations are run. */
    private final Implementation impl;

    private final Snapshot bootSnapshot;

    /** Two readers of the kernel's page tables: one for the dirty bit, one for the young bit. */
    private final List<ContpteStates> readers = new ArrayList<>();

    /** What each of the {@link #readers} has read in the loaded state. */
    private final List<CoreView> loadedViews = new ArrayList<>();

    private final Fingerprint key = new Fingerprint();

    /** The state that is being expanded. */
    private Snapshot loadedSnapshot;

    ContpteExpander(TieModel model, Design design) {
        super(model.settings, model.actionTable, model.cache.forAnotherWorker());
        Bounds bounds = settings.preset().bounds();
        this.boot = Machine.boot(bounds);
        this.kernel = design.boot(bounds);
        this.impl = new Implementation(kernel, bounds);
        this.bootSnapshot = kernel.snapshot();
        this.loadedSnapshot = bootSnapshot;
        for (TrackedBit bit : TrackedBit.values()) {
            readers.add(new ContpteStates(bounds, kernel.view(), bit));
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
        loaded.setMachine(impl.machine(boot));
        loadedViews.clear();
        for (ContpteStates reader : readers) {
            loadedViews.add(new CoreView(reader, reader.ptes()));
        }
    }

    /**
     * Checks the core's invariants. Between operations they do not depend on the tracked bit, so one view suffices.
     */
    @Override
    public @Nullable String violation() {
        CoreView view = loadedViews.get(0);
        return TieModel.coreInvariantViolation(view.reader().coreWith(view.ptes()));
    }

    /** A tie does not check progress. */
    @Override
    @Nullable
    Stall stall() {
        return null;
    }

    @Override
    public void expand(Sink sink) {
        for (int action = 0; action < actionTable.size(); action++) {
            try {
                takeAloneAndRaced(action, sink);
            } catch (RuntimeException e) {
                sink.violatingTransition(action, "throws " + e);
                kernel.restore(loadedSnapshot);
            }
            loaded.endVariant();
        }
    }

    /** Takes an action without a race, and then with each race that can set a bit in a block that it writes. */
    private void takeAloneAndRaced(int action, Sink sink) {
        if (impl.run(actionTable.op(action)) instanceof Result.Rejected) {
            return;
        }
        // These are the accesses of another CPU to the blocks that the operation has just written.
        Set<PteRace> races = settings.preset().hasRaces() ? impl.raceWindows().inWrittenBlocks() : Set.of();
        emitIfExplained(action, kernel.snapshot(loadedSnapshot), sink);
        for (PteRace race : races) {
            if (setsBit(race) && race.isPossible(loaded.machine())) {
                takeAtEachMoment(action, race, sink);
            }
        }
        kernel.restore(loadedSnapshot);
    }

    /** Whether the racing access sets a bit in the PTE. A store does; a load does only in a preset with aging. */
    private boolean setsBit(PteRace race) {
        return race.access() == RacingAccess.STORE
                || (race.access() == RacingAccess.LOAD && settings.preset().isOn("age"));
    }

    /**
     * Takes an action with the racing access before its first PTE write, then before its second, and so on until
     * the operation ends before the race. Then does the same for its PTE reads.
     */
    private void takeAtEachMoment(int action, PteRace race, Sink sink) {
        Set<RaceOutcome> outcomes = new HashSet<>();
        for (boolean beforeWrite : List.of(true, false)) {
            int accessNumber = 0;
            boolean hasRacedWithinOperation;
            do {
                accessNumber++;
                Op raced = new Raced(actionTable.op(action), race.at(beforeWrite, accessNumber));
                // A failure is reported with this raced form of the operation.
                loaded.beginVariant(raced);
                kernel.restore(loadedSnapshot);
                impl.run(raced);
                RaceOutcome outcome = new RaceOutcome(impl.events(), kernel.snapshot(loadedSnapshot));
                boolean hardwareSetBit = outcome.events().stream().anyMatch(HardwareEvent.Marked.class::isInstance);
                // Skip a race that has set no bit, or whose outcome was seen at another moment.
                if (hardwareSetBit && outcomes.add(outcome)) {
                    count(ContpteTieModel.RACED, sink);
                    emitIfExplained(action, outcome.state(), sink);
                }
                // If the operation makes fewer than accessNumber such accesses, the race comes after its end.
                hasRacedWithinOperation = impl.raceOverlapped();
            } while (hasRacedWithinOperation);
        }
    }

    /** Emits the state that the kernel has just reached, if the core explains how it got there. */
    private void emitIfExplained(int action, Snapshot after, Sink sink) {
        for (CoreView view : loadedViews) {
            ContpteExplainer explainer = new ContpteExplainer(
                    view.reader(), view.ptes(), loaded.currentOp(action), coreStep -> count(coreStep, sink));
            if (!explainer.explains(impl.events())) {
                sink.violatingTransition(action, TieModel.LEAVES_THE_CORE);
                return;
            }
        }
        emit(action, after, sink);
    }

    private static void count(String counterName, Sink sink) {
        sink.count(ContpteTieModel.COUNTERS.indexOf(counterName));
    }

    /** Emits a successor. There is no symmetry reduction, so its key is the hash of its encoding. */
    private void emit(int action, Snapshot state, Sink sink) {
        long[] words = new long[state.packedWords()];
        state.pack(words, 0);
        key.compute(words, 0, words.length);
        sink.successor(action, key.hi(), key.lo(), words, 0, words.length);
    }
}
