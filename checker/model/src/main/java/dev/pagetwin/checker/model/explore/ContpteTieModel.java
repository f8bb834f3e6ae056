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
 * Checks that the implementation does only what {@link ContpteBlocks} allows. That class is a <em>core</em>: a small
 * specification of one subsystem, here of blocks of contiguous PTEs. A check against a core is called a <em>tie</em>.
 * This tie searches the states of the implementation, because the full specification has no {@code PTE_CONT}.
 *
 * <p>A <em>preset</em> is a machine size with a set of allowed operations. To <em>fold</em> a block is to set
 * {@code PTE_CONT} in all its PTEs.
 *
 * <p>The search takes every operation in every state. An <em>action</em> is the number of an operation. For each
 * operation, a {@link ContpteExplainer} must find steps of the core that match the operation's PTE writes and TLB
 * flushes. The core has only one bit that hardware sets, while a PTE has two. So each operation is matched twice: once
 * for the dirty bit, and once for the young bit.
 *
 * <p>If the preset has races, each operation is taken again with a store by another CPU, once before each read and each
 * write of a PTE in the blocks that the operation writes. If the preset has aging (the kernel clears young bits), a
 * load races in the same way.
 *
 * <p>The tie shows that the writes are safe. It does not show that they do what was asked. For example, a fold may
 * wrongly change a PTE's page or permissions. That fold passes as long as the PTEs of the block agree with each other
 * afterwards. The tie does not see:
 *
 * <ul>
 *   <li>PMD mappings, and PTEs that are not valid, such as swap entries and {@code PROT_NONE};
 *   <li>what a read of a PTE returns, with or without the lock;
 *   <li>whether the dirty bit of a removed PTE is passed on to its folio, which is the job of the kernel's generic
 *       code;
 *   <li>whether the TLB is flushed after the permissions of a valid PTE change, since the core's TLB has no
 *       permissions;
 *   <li>the states in the middle of a loop over a folded block, which is one step of the core;
 *   <li>the contents of a TLB. The implementation has no TLB, so the core's step {@code walk}, which fills it, is never
 *       taken.
 * </ul>
 */
public final class ContpteTieModel extends TieModel {
    /** The counter of the transitions in which another CPU has set a bit in a PTE. */
    static final String RACED = "raced transitions";

    /** The names of the search's counters: one for each step of the core, and then {@link #RACED}. */
    private static final List<String> COUNTERS = Stream.concat(
                    CoreStep.namesOf(ContpteBlocks.class).stream(), Stream.of(RACED))
            .toList();

    private final Design design;

    /** @throws IllegalArgumentException unless the tie {@link #covers} the preset */
    public ContpteTieModel(Preset preset, Design design) {
        // A Question holds the settings of the search.
        super(Question.all(preset, design, /* symmetry= */ false), ContpteBlocks.class, covers(preset));
        this.design = design;
    }

    /**
     * Whether the core applies to a preset: it has contpte blocks, and a CPU that needs a TLB flush when a block is
     * folded. A CPU with break-before-make (BBM) level 3 needs no flush, so the core's rules are too strict for it.
     */
    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        return bounds.cont() > 1 && bounds.profile().cpu().bbmLevel() < Cpu.BBM_WITHOUT_ABORTS;
    }

    @Override
    public String name() {
        return design.name() + " in " + question.preset().name();
    }

    @Override
    public List<String> counters() {
        return COUNTERS;
    }

    @Override
    MachineExpander newExpander() {
        return new ContpteExpander();
    }

    /**
     * The state that is being expanded, as the core sees it when it tracks either the dirty or the young bit.
     *
     * @param reader translates the kernel's page tables into the core's terms
     * @param ptes the valid PTEs that the reader has found
     */
    private record CoreView(ContpteStates reader, Map<Address, Pte> ptes) {}

    /** The effects of one run with a race. Runs with equal effects count as one transition. */
    private record RaceOutcome(List<HardwareEvent> events, Snapshot state) {}

    /**
     * Computes the successors of a state. A state is here only a snapshot of the implementation. No specification runs
     * beside it, so the implementation alone decides which operations are rejected.
     */
    private final class ContpteExpander extends MachineExpander {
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

        /** The state that is being expanded. */
        private Snapshot loaded;

        ContpteExpander() {
            // Each worker thread has its own expander, and gets its own handle on the cache of checked states.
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
            // The inherited field machine holds the loaded state in the form of the specification.
            machine = impl.machine(boot);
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
            // Build the core's state from the PTEs. The result is null if no invariant is broken.
            return violationOf(view.reader().coreWith(view.ptes()));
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
                // The inherited field variant holds the raced form of the action while that form is taken.
                variant = null;
            }
        }

        /** Takes an action without a race, and then with each race that can set a bit in a block that it writes. */
        private void takeAloneAndRaced(int action, Sink sink) {
            if (impl.run(actionTable.op(action)) instanceof Result.Rejected) {
                return;
            }
            // These are the accesses of another CPU to the blocks that the operation has just written.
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
                boolean hasRacedWithinOperation;
                do {
                    accessNumber++;
                    Op raced = new Raced(actionTable.op(action), race.at(beforeWrite, accessNumber));
                    // A failure is reported with this raced form of the operation.
                    variant = raced;
                    kernel.restore(loaded);
                    impl.run(raced);
                    RaceOutcome outcome = new RaceOutcome(impl.events(), kernel.snapshot(loaded));
                    boolean hardwareSetBit = outcome.events().stream().anyMatch(HardwareEvent.Marked.class::isInstance);
                    // Skip a race that has set no bit, or whose outcome was seen at another moment.
                    if (hardwareSetBit && outcomes.add(outcome)) {
                        sink.count(COUNTERS.indexOf(RACED));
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
                // The explainer passes the name of each step of the core that it uses to the lambda, which counts it.
                ContpteExplainer explainer = new ContpteExplainer(
                        view.reader(), view.ptes(), currentStep(action), step -> sink.count(COUNTERS.indexOf(step)));
                if (!explainer.explains(impl.events())) {
                    // No steps of the core match the PTE writes and TLB flushes, so the tie fails.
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
            // This computes the hash into the inherited field key, whose two halves are hi() and lo().
            key.of(words, 0, words.length);
            sink.next(action, key.hi(), key.lo(), words, 0, words.length);
        }
    }
}
