package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.ContpteExplainer;
import dev.pagetwin.checker.model.explore.core.ContpteStates;
import dev.pagetwin.checker.model.explore.core.ContpteStates.TrackedBit;
import dev.pagetwin.checker.model.explore.core.CoreStep;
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
 * Checks that the implementation refines {@link ContpteBlocks}, the core (small specification) of contiguous PTEs. This
 * check is called a tie. It runs the implementation, since the full specification has no {@code PTE_CONT}.
 *
 * <p>The search takes every operation in every state. An <em>action</em> is the number of an operation. For each
 * operation, a {@link ContpteExplainer} must find steps of the core that match the operation's PTE writes and TLB
 * flushes. The core has only one bit that hardware sets, while a PTE has two. So each operation is matched twice: once
 * for the dirty bit, and once for the young bit.
 *
 * <p>If the preset has races, each operation is taken again with a store by another CPU, once before each read and each
 * write of a PTE in the blocks that the operation writes. If the preset has aging, a load races in the same way.
 *
 * <p>The tie shows that the writes are safe. It does not show that they do what was asked. For example, a fold (setting
 * {@code PTE_CONT} on a block) may wrongly change a PTE's page or permissions. That fold passes as long as the block
 * ends up uniform. The tie does not see:
 *
 * <ul>
 *   <li>PMD mappings, and PTEs that are not valid, such as swap entries and {@code PROT_NONE};
 *   <li>what a read of a PTE returns, with or without the lock;
 *   <li>a dirty bit once its PTE is cleared for good, which the kernel's generic code must pass to the folio;
 *   <li>the flush after a change in place, since the core's TLB has no permissions;
 *   <li>the states in the middle of a loop over a folded block, which is one step of the core;
 *   <li>a TLB. The implementation has none, so the core's step {@code walk} is never taken.
 * </ul>
 */
public final class ContpteTieModel extends TieModel {
    /** The counter of the transitions in which another CPU has set a bit in a PTE. */
    static final String RACED = "raced transitions";

    private static final List<String> COUNTERS = Stream.concat(
                    CoreStep.namesOf(ContpteBlocks.class).stream(), Stream.of(RACED))
            .toList();

    private final Design design;

    /** @throws IllegalArgumentException unless the tie {@link #covers} the preset */
    public ContpteTieModel(Preset preset, Design design) {
        super(Question.all(preset, design, /* symmetry= */ false), ContpteBlocks.class, covers(preset));
        this.design = design;
    }

    /**
     * Whether the core applies to a preset: it has contpte blocks, and a CPU that needs a TLB flush when a block is
     * folded. A CPU with break-before-make level 3 does not.
     */
    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        return bounds.cont() > 1 && bounds.profile().cpu().bbmLevel() < Cpu.BBM_WITHOUT_ABORTS;
    }

    @Override
    public String name() {
        return design.name() + " in " + question.preset().name();
    }

    /** How often each step of the core was taken, and then {@link #RACED}. */
    @Override
    public List<String> counters() {
        return COUNTERS;
    }

    @Override
    MachineExpander newExpander() {
        return new ContpteExpander();
    }

    /** The valid PTEs of the loaded state as the core sees them, with either the dirty or the young bit. */
    private record CoreView(ContpteStates states, Map<Address, Pte> ptes) {}

    /** The effects of one run with a race. Runs with equal effects count as one transition. */
    private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

    /** Expands snapshots of the implementation. No specification runs; the kernel itself rejects operations. */
    private final class ContpteExpander extends MachineExpander {
        /** The specification's state at boot, which {@link #load} needs to read the kernel's state as a machine. */
        private final Machine boot;

        private final Kernel kernel;
        private final Implementation impl;
        private final Snapshot bootSnapshot;

        /** Two readers of the kernel's page tables: one for the dirty bit, one for the young bit. */
        private final List<ContpteStates> readers = new ArrayList<>();

        /** What each of the {@link #readers} has read in the loaded state. */
        private final List<CoreView> loadedViews = new ArrayList<>();

        /** The state that is being expanded. */
        private Snapshot loaded;

        ContpteExpander() {
            super(ContpteTieModel.this.question, ContpteTieModel.this.actionTable, cache.forAnotherWorker());
            Bounds bounds = question.preset().bounds();
            this.boot = Machine.boot(bounds);
            this.kernel = design.boot(bounds);
            this.impl = new Implementation(kernel, bounds);
            this.bootSnapshot = kernel.snapshot();
            this.loaded = bootSnapshot;
            for (TrackedBit bit : TrackedBit.values()) {
                readers.add(new ContpteStates(bounds, kernel.view(), bit));
            }
        }

        @Override
        public void initial(Sink sink) {
            emit(/* action= */ 0, bootSnapshot, sink);
        }

        @Override
        public void load(long[] words, int from, int length) {
            loaded = Snapshot.unpacked(words, from, length);
            kernel.restore(loaded);
            machine = impl.machine(boot);
            loadedViews.clear();
            for (ContpteStates states : readers) {
                loadedViews.add(new CoreView(states, states.ptes()));
            }
        }

        /**
         * Checks the core's invariants. Between operations they do not depend on the tracked bit, so one view suffices.
         */
        @Override
        public @Nullable String violation() {
            CoreView view = loadedViews.get(0);
            return violationOf(view.states().coreWith(view.ptes()));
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
                    sink.broken(action, "throws " + e);
                    kernel.restore(loaded);
                }
                variant = null;
            }
        }

        /** Takes an action without a race, and then with each race that can set a bit in a block that it writes. */
        private void takeAloneAndRaced(int action, Sink sink) {
            if (impl.run(actionTable.op(action)) instanceof Result.Rejected) {
                return;
            }
            Set<PteRace> races =
                    question.preset().hasRaces() ? impl.raceWindows().inWrittenBlocks() : Set.of();
            emitIfExplained(action, kernel.snapshot(loaded), sink);
            for (PteRace race : races) {
                if (setsBit(race) && race.isPossible(machine)) {
                    takeAtEachMoment(action, race, sink);
                }
            }
            kernel.restore(loaded);
        }

        /** Whether the racing access sets a bit in the PTE. A store does; a load does only in a preset with aging. */
        private boolean setsBit(PteRace race) {
            return race.access() == RacingAccess.STORE
                    || (race.access() == RacingAccess.LOAD && question.preset().isOn("age"));
        }

        /**
         * Takes an action with the racing access before its first PTE write, then before its second, and so on until
         * the operation ends before the race. Then does the same for its PTE reads.
         */
        private void takeAtEachMoment(int action, PteRace race, Sink sink) {
            Set<RaceOutcome> outcomes = new HashSet<>();
            for (boolean beforeWrite : List.of(true, false)) {
                int accessNumber = 0;
                do {
                    accessNumber++;
                    Op raced = new Raced(actionTable.op(action), race.at(beforeWrite, accessNumber));
                    // A failure is reported with this raced form of the operation.
                    variant = raced;
                    kernel.restore(loaded);
                    impl.run(raced);
                    RaceOutcome outcome = new RaceOutcome(impl.events(), kernel.snapshot(loaded));
                    boolean hardwareSetBit = outcome.events().stream().anyMatch(HardwareEvent.Marked.class::isInstance);
                    if (hardwareSetBit && outcomes.add(outcome)) {
                        sink.count(COUNTERS.indexOf(RACED));
                        emitIfExplained(action, outcome.state(), sink);
                    }
                    // The loop ends when the operation has fewer than `accessNumber` PTE accesses, so that the race
                    // comes too late.
                } while (impl.raceOverlapped());
            }
        }

        /** Emits the state that the kernel has just reached, if the core explains how it got there. */
        private void emitIfExplained(int action, Snapshot after, Sink sink) {
            for (CoreView view : loadedViews) {
                ContpteExplainer explainer = new ContpteExplainer(
                        view.states(), view.ptes(), currentStep(action), step -> sink.count(COUNTERS.indexOf(step)));
                if (!explainer.explains(impl.events())) {
                    sink.broken(action, LEAVES_THE_CORE);
                    return;
                }
            }
            emit(action, after, sink);
        }

        /** Emits a successor. There is no symmetry reduction, so its key is the hash of its encoding. */
        private void emit(int action, Snapshot state, Sink sink) {
            long[] words = new long[state.packedWords()];
            state.pack(words, 0);
            key.of(words, 0, words.length);
            sink.next(action, key.hi(), key.lo(), words, 0, words.length);
        }
    }
}
