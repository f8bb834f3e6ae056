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
 * Computes the successors of a state in the exhaustive search of {@link ContpteTieModel}. That search checks the
 * implementation against the <em>core</em> {@link ContpteBlocks}, a small specification of contiguous PTEs. The full
 * specification does not run, so a state is just a snapshot of the implementation.
 *
 * <p>The search engine first calls {@link #load} with a state. Then {@link #expand} runs each operation from this
 * <em>loaded</em> state, and reports the successors to a {@link Sink}. An {@code action} is the number of an operation.
 *
 * <p>A {@link ContpteExplainer} must <em>explain</em> each operation: it must find steps of the core that match the
 * operation's PTE writes and TLB flushes. The core has only one bit that hardware sets, while a PTE has two. So each
 * operation is explained twice: once for the dirty bit, and once for the young bit.
 *
 * <p>The preset (the configuration of the search) may enable races. Each operation then runs again, while another CPU
 * stores to a page of a contpte block that the operation writes. The store is tried before each PTE access of the
 * operation. If the preset also enables aging (the kernel clears young bits), a load is tried in the same way.
 */
final class ContpteExpander extends MachineExpander {
    /**
     * The loaded state as the core sees it, for either the dirty or the young bit.
     *
     * @param reader translates the kernel's page tables into the core's terms
     * @param ptes the valid PTEs that the reader has found
     */
    private record CoreView(ContpteStates reader, Map<Address, Pte> ptes) {}

    /** The effects of one run with a race. Of several runs with equal effects, only the first is checked. */
    private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

    /**
     * The specification's state at boot. To translate the kernel's state into a {@link Machine}, {@link #load} must
     * copy a record of user space's stores from another {@code Machine}. This search ignores that record.
     */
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

    /** The implementation's snapshot of the loaded state. */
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
        loaded.setMachine(impl.readState(boot));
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

    /** Always null: this search does not look for deadlocks or leaks. */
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
            // Forget the race that takeAtEachMoment has recorded for this action.
            loaded.endVariant();
        }
    }

    /** Takes an action without a race, and then with each race that can set a bit in a block that it writes. */
    private void takeAloneAndRaced(int action, Sink sink) {
        if (impl.run(actionTable.op(action)) instanceof Result.Rejected) {
            return;
        }
        // The accesses that another CPU could have made to the contpte blocks that the operation has just written.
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
     * Runs an operation many times. The other CPU's access comes before the operation's first PTE write, then before
     * the second write, and so on until there are no more writes. Then does the same for the operation's PTE reads.
     */
    private void takeAtEachMoment(int action, PteRace race, Sink sink) {
        Set<RaceOutcome> outcomes = new HashSet<>();
        for (boolean beforeWrite : List.of(true, false)) {
            int accessNumber = 0;
            boolean hasRacedWithinOperation;
            do {
                accessNumber++;
                Op raced = new Raced(actionTable.op(action), race.at(beforeWrite, accessNumber));
                // Record the race, so that a report of a failure names the operation together with its race.
                loaded.beginVariant(raced);
                kernel.restore(loadedSnapshot);
                impl.run(raced);
                RaceOutcome outcome = new RaceOutcome(impl.events(), kernel.snapshot(loadedSnapshot));
                boolean hardwareSetBit = outcome.events().stream().anyMatch(HardwareEvent.Marked.class::isInstance);
                // Skip a race that has set no bit, or whose outcome was seen at another moment.
                boolean isNewOutcome = hardwareSetBit && outcomes.add(outcome);
                if (isNewOutcome) {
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

    /** Passes a successor to the engine, with the hash by which the engine recognises states that it has visited. */
    private void emit(int action, Snapshot state, Sink sink) {
        long[] words = new long[state.packedWords()];
        state.pack(words, 0);
        key.compute(words, 0, words.length);
        sink.successor(action, key.hi(), key.lo(), words, 0, words.length);
    }
}
