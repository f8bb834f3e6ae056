package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.reviews.policy.PolicyTwin.DivergedException;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Simulates the processes of one {@link Workload} under one allocation {@link Policy}, and measures how the policy uses
 * tag storage. Whatever a process does is run as steps of the model, which a {@link PolicyTwin} checks against the
 * specification.
 *
 * <p><em>Tag storage</em> is the memory in which hardware keeps the MTE tags of other pages. The kernel may lend it out
 * for data, and must then migrate that data away when a tagged page needs the storage. A policy decides which frame
 * each new page gets.
 *
 * <p>A workload has a fixed number of {@link SimulatedProgram}s. First each faults in its whole working set. Then time
 * passes in <em>ticks</em>. In each tick, one random program writes to a page, discards a page, pins a page, or exits
 * and restarts. A restarted program faults in its working set again, a few pages per tick.
 *
 * <p>The random choices do not depend on the policy, so all policies see the same actions unless a signal kills a
 * process.
 */
final class WorkloadSimulation {
    /** Pages that a restarted process faults in per tick. */
    private static final int PAGES_PER_TICK = 2;

    /** The maximum duration of a short-term pin, in ticks. */
    private static final int MAX_PIN_TICKS = 8;

    /** One in this many pins is long-term. */
    private static final int ONE_LONG_PIN_IN = 4;

    private final Policy policy;
    private final Workload workload;
    /** The size of the simulated machine, and the length of the run. */
    private final WorkloadSize size;

    private final Random random;

    /** Runs each step on both the specification and the implementation. */
    private final PolicyTwin twin;

    /** Plays the kernel in a fault on a page that lacks tag storage, and migrates pages. */
    private final FaultHandler faults;

    private final WorkloadPageActions pageActions;

    private final List<SimulatedProgram> programs = new ArrayList<>();

    WorkloadSimulation(Policy policy, Workload workload, WorkloadSize size, long seed) {
        this.policy = policy;
        this.workload = workload;
        this.size = size;
        // Each pair of a seed and a workload gets its own random sequence.
        random = new Random(seed * Workload.values().length + workload.ordinal());
        // The implementation, with this policy in its page allocator.
        PolicyDesign design = new PolicyDesign(policy);
        twin = new PolicyTwin(size.bounds(design.claim()), design);
        faults = new FaultHandler(twin, tagged -> PolicyDesign.frame(policy.chooseMigrationTarget(tagged)));
        pageActions = new WorkloadPageActions(policy, twin, faults);
        StorageEvacuation evacuation = new StorageEvacuation(twin, faults);
        for (int number = 0; number < WorkloadSize.PROGRAMS; number++) {
            programs.add(new SimulatedProgram(number, workload, size, twin, pageActions, evacuation));
        }
    }

    /**
     * Runs the whole workload. If the implementation <em>diverges</em> from the specification, the run stops there, and
     * the measurement says at which step.
     */
    PolicyMeasurement run() {
        try {
            startPrograms();
            for (int tick = 0; tick < size.ticks(); tick++) {
                runTick(tick);
            }
        } catch (DivergedException e) {
            return measurement(e.divergence(), OpText.of(e.op()));
        }
        return measurement(/* divergence= */ null, /* divergingStep= */ "");
    }

    /** Starts the programs in turn. Each faults in its whole working set before the next starts. */
    private void startPrograms() {
        for (SimulatedProgram program : programs) {
            program.start(/* time= */ 0);
            program.populate(program.workingSetPages());
        }
    }

    private void runTick(int tick) {
        double time = (double) tick / size.ticks();
        pageActions.releaseDuePins(tick);
        for (SimulatedProgram program : programs) {
            program.enableMteIfDue(time);
            program.populate(PAGES_PER_TICK);
        }
        performRandomAction(tick, time);
    }

    private void performRandomAction(int tick, double time) {
        // Every value is drawn in every tick, needed or not, so that all policies see the same random sequence.
        SimulatedProgram program = programs.get(random.nextInt(WorkloadSize.PROGRAMS));
        Va va = Va.of(random.nextInt(program.workingSetPages()));
        int roll = random.nextInt(100);
        int releaseTick = 1 + tick + random.nextInt(MAX_PIN_TICKS);
        boolean longTerm = random.nextInt(ONE_LONG_PIN_IN) == 0;
        // Each action gets its share of the rolls 0 to 99: first exit, then discard, then pin. The rest are writes.
        int exitsBelow = workload.exitPercent();
        int discardsBelow = exitsBelow + workload.discardPercent();
        int pinsBelow = discardsBelow + workload.pinPercent();
        if (roll < exitsBelow) {
            program.restart(time);
        } else if (roll < discardsBelow) {
            pageActions.discard(program.mm(), va);
        } else if (roll < pinsBelow) {
            if (longTerm) {
                pageActions.pinLongTerm(program.mm(), va);
            } else {
                pageActions.pinShortTerm(program.mm(), va, releaseTick);
            }
        } else {
            program.write(va);
        }
    }

    private PolicyMeasurement measurement(@Nullable Divergence divergence, String divergingStep) {
        TagStorageUsage usage = twin.usage();
        AllocationCounts allocations = pageActions.allocations();
        long taggedPages = allocations.tagged() - allocations.failedTagged();
        for (SimulatedProgram program : programs) {
            taggedPages += program.pagesTaggedByMprotect();
        }
        return new PolicyMeasurement(
                policy.name(),
                policy.description(),
                /* isExpectedToFail= */ policy.allowsTaggedPageInStorage(),
                workload,
                twin.steps(),
                usage.idleFraction(),
                usage.unavailableFraction(),
                usage.dataFraction(),
                faults.migratedPages(),
                taggedPages,
                allocations.tagged(),
                allocations.failedTagged(),
                allocations.untagged(),
                allocations.failedUntagged(),
                allocations.maxFramesScanned(),
                faults.maxClaimAttempts(),
                pageActions.storageFaults(),
                /* signals= */ pageActions.killedProcesses(),
                divergence,
                divergingStep);
    }
}
