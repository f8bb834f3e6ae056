package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.WorkloadSize.PROGRAMS;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.TwinSteps;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Failure;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Figures;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Outcome;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.AllocationPolicy.BadPolicy;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.manager.Manager.StorageUse;
import dev.pagetwin.impl.manager.Steps;
import dev.pagetwin.impl.manager.VmEvent;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs one workload under one policy. The programs write to all their pages, and then one acts at random in each tick.
 * Rates and durations scale with the machine, and no choice depends on the policy.
 */
final class WorkloadSimulation {
    /** How fast a program sets up its pages after a restart or an mprotect. */
    private static final int PAGES_PER_TICK = 2;

    /** This share of the actions aims at a fifth of the pages. */
    private static final int HOT_PERCENT = 80;

    private static final int ONE_DISCARD_IN = 16;
    private static final int PIN_PERCENT = 4;
    private static final int ONE_LONG_PIN_IN = 4;

    /** How often the device asks for its buffer in as many ticks as there are data pages. */
    private static final int BUFFERS = 4;

    /** A sample of tag storage visits all of it, so a run takes only about this many. */
    private static final int SAMPLES = 64;

    private final Policy policy;
    private final Workload workload;
    private final WorkloadSize size;
    private final int workingSet;
    private final SplittableRandom random;
    private final AllocationPolicy allocator;
    private final Manager manager;
    private final @Nullable TwinSteps twin;
    private final List<SimulatedProgram> programs = new ArrayList<>();
    private final List<StorageUse> samples = new ArrayList<>();
    private final PriorityQueue<Pending> pending =
            new PriorityQueue<>(Comparator.comparingInt(Pending::due).thenComparingInt(Pending::since));

    private int tick;

    /** The first frame of the device's buffer, or -1. */
    private int buffer = -1;

    private long deviceRequests;
    private long deviceFailures;

    /** The second half of an action of the tick {@code since}. */
    private record Pending(int due, int since, Runnable action) {}

    static final class WrongResult extends RuntimeException {
        private static final long serialVersionUID = 1;

        WrongResult(String message) {
            super(message);
        }
    }

    WorkloadSimulation(Policy policy, Workload workload, WorkloadSize size, long seed) {
        this.policy = policy;
        this.workload = workload;
        this.size = size;
        workingSet = workload.workingSetPages(size);
        random = new SplittableRandom(seed * Workload.values().length + workload.ordinal());
        allocator = policy.create();
        AtomicReference<@Nullable TwinSteps> created = new AtomicReference<>();
        manager = new Manager(
                size.config(workingSet),
                new MteSlab(),
                allocator,
                Paths.REFERENCE,
                kernel -> {
                    if (!size.isSmall()) {
                        return new Steps(kernel);
                    }
                    TwinSteps steps = new TwinSteps(kernel);
                    created.set(steps);
                    return steps;
                },
                Thresholds.REAL);
        twin = created.get();
        for (int number = 0; number < PROGRAMS; number++) {
            programs.add(new SimulatedProgram(manager, /* pid= */ number + 1, workingSet));
        }
    }

    /** Null if the run was stopped. {@code progress} gets values from 0 to 1. */
    @Nullable
    PolicyMeasurement run(Stop stop, DoubleConsumer progress) {
        Outcome outcome;
        try {
            for (int number = 0; number < PROGRAMS && !stop.shouldStop(); number++) {
                programs.get(number).start(taggedPages(number));
                programs.get(number).populate(workingSet);
            }
            for (; tick < size.ticks() && !stop.shouldStop(); tick++) {
                runTick();
                if (tick % Math.ceilDiv(size.ticks(), SAMPLES) == 0) {
                    samples.add(manager.storageUse());
                    progress.accept((double) tick / size.ticks());
                }
            }
            if (tick < size.ticks()) {
                return null;
            }
            outcome = figures();
            if (twin == null) {
                readBackAndFreeAll();
            }
        } catch (TwinSteps.Diverged e) {
            String step = OpText.of(e.run().ops().getLast());
            outcome = new Failure(e.getMessage() + ", at " + step, /* isExpected= */ false);
        } catch (WrongResult | BadPolicy | Refused e) {
            outcome = new Failure(String.valueOf(e.getMessage()), policy == Policy.NUMA && e instanceof BadPolicy);
        }
        return new PolicyMeasurement(
                policy, workload, twin == null ? 0 : twin.ops().size(), outcome);
    }

    private int taggedPages(int program) {
        return (int) Math.round(workingSet * workload.taggedFraction(program, (double) tick / size.ticks()));
    }

    private void runTick() {
        while (!pending.isEmpty() && pending.element().due() <= tick) {
            pending.remove().action().run();
        }
        for (int number = 0; number < PROGRAMS; number++) {
            programs.get(number).enableMte(taggedPages(number));
            programs.get(number).populate(PAGES_PER_TICK);
        }
        // The device holds its buffer for the second half of each period.
        int period = size.dataPages() / BUFFERS;
        if (tick % period == period / 2) {
            allocateBuffer();
        } else if (tick % period == 0) {
            releaseBuffer();
        }
        act(programs.get(random.nextInt(PROGRAMS)), randomPage());
    }

    /** The hot pages begin each half of the working set, so that a half-tagged program has both kinds. */
    private int randomPage() {
        if (random.nextInt(100) >= HOT_PERCENT) {
            return random.nextInt(workingSet);
        }
        return random.nextInt(2) * (workingSet / 2) + random.nextInt(Math.ceilDiv(workingSet, 10));
    }

    private void act(SimulatedProgram program, int page) {
        int folio = size.folioPages();
        int shortTime = Math.max(8, workingSet / 16);
        if (workload == Workload.CHURN && random.nextInt(workingSet) == 0) {
            program.restart();
        } else if (random.nextInt(ONE_DISCARD_IN) == 0) {
            // Like free and malloc: the pages come back, so memory stays full.
            int first = page - page % folio;
            int end = Math.min(first + folio, workingSet);
            program.discard(first, end);
            within(shortTime, () -> {
                for (int again = first; again < end; again++) {
                    program.write(again);
                }
            });
        } else if (random.nextInt(100) < PIN_PERCENT) {
            boolean longTerm = random.nextInt(ONE_LONG_PIN_IN) == 0;
            program.pin(page, longTerm);
            within(longTerm ? 16 * shortTime : shortTime, () -> program.unpin(page));
        } else {
            program.write(page);
        }
    }

    private void within(int ticks, Runnable action) {
        pending.add(new Pending(tick + 1 + random.nextInt(ticks), tick, action));
    }

    private void allocateBuffer() {
        deviceRequests++;
        try {
            buffer = manager.cmaAlloc(size.bufferPages());
        } catch (Refused refused) {
            SimulatedProgram.requireNoMemory(refused);
            deviceFailures++;
        }
    }

    private void releaseBuffer() {
        if (buffer >= 0) {
            manager.cmaRelease(buffer);
            buffer = -1;
        }
    }

    private void readBackAndFreeAll() {
        releaseBuffer();
        // A pin could keep a page from its tag storage, and so fail a load.
        programs.forEach(SimulatedProgram::unpinAll);
        for (SimulatedProgram program : programs) {
            program.readBack();
            program.exit();
        }
        long leaked = manager.inUse().orElseThrow();
        if (leaked != 0) {
            throw new WrongResult("frames, slots or saved tags are in use after all programs have exited: " + leaked);
        }
    }

    private Figures figures() {
        Map<VmEvent, Long> events = new EnumMap<>(VmEvent.class);
        for (VmEvent event : VmEvent.values()) {
            events.put(event, manager.count(event));
        }
        double sampledFrames = (double) samples.size() * size.tagPages();
        return new Figures(
                samples.stream().mapToLong(StorageUse::data).sum() / sampledFrames,
                samples.stream().mapToLong(use -> use.free() + use.withheld()).sum() / sampledFrames,
                samples.stream().mapToLong(StorageUse::withheld).sum() / sampledFrames,
                events,
                programs.stream().mapToLong(SimulatedProgram::newlyTaggedPages).sum(),
                allocator instanceof Policy.PutBack putBack ? putBack.mostLooked() : 1,
                programs.stream().mapToLong(SimulatedProgram::signals).sum(),
                deviceRequests,
                deviceFailures);
    }
}
