package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.reviews.policy.PolicyTwin.DivergedException;
import dev.pagetwin.checker.reviews.policy.WorkloadPageActions.WriteResult;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Random;

/**
 * Simulates the processes of one {@link Workload} under one allocation {@link Policy}, and measures how the policy uses
 * tag storage. Whatever a process does is run as steps of the model, which a {@link PolicyTwin} checks against the
 * specification.
 *
 * <p><em>Tag storage</em> is the memory in which hardware keeps the MTE tags of other pages. The kernel may lend it out
 * for data, and must then migrate that data away when a tagged page needs the storage. A policy decides which frame
 * each new page gets.
 *
 * <p>A workload has a fixed number of <em>programs</em>. Each runs as one process, and restarts as a new process after
 * an exit. First each program faults in its whole working set. Then time passes in <em>ticks</em>. In each tick,
 * restarted programs fault in a few more pages, and one random program writes to a page, discards a page, pins a page
 * or exits.
 *
 * <p>The random choices do not depend on the policy, so all policies see the same actions unless a signal kills a
 * process.
 */
final class WorkloadPrograms {
    /** The parent of all other processes. It maps no memory. */
    private static final MmId PARENT = MmId.of(0);

    /** Pages that a restarted process faults in per tick. */
    private static final int PAGES_PER_TICK = 2;

    /** The maximum duration of a short-term pin, in ticks. */
    private static final int PIN_TICKS = 8;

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

    /** For each program, how many pages of its working set it has faulted in. */
    private final int[] populatedPages = new int[WorkloadSize.PROGRAMS];

    /** Whether {@link #evacuateForFirstMteVma} has already moved the data out of tag storage. */
    private boolean storageEvacuated;

    /** The pages that were already mapped when their VMA became PROT_MTE. */
    private long pagesTaggedByMprotect;

    WorkloadPrograms(Policy policy, Workload workload, WorkloadSize size, long seed) {
        this.policy = policy;
        this.workload = workload;
        this.size = size;
        // Each pair of a seed and a workload gets its own random sequence.
        random = new Random(seed * Workload.values().length + workload.ordinal());
        // PolicyDesign is the implementation with this policy in its page allocator. Its claim() says when tag storage
        // is reserved for tags: on demand, at the first PROT_MTE VMA, or at boot.
        PolicyDesign design = new PolicyDesign(policy);
        twin = new PolicyTwin(size.bounds(design.claim()), design);
        faults = new FaultHandler(twin, tagged -> PolicyDesign.frame(policy.chooseMigrationTarget(tagged)));
        pageActions = new WorkloadPageActions(policy, twin, faults);
    }

    /**
     * Runs the whole workload. If the implementation <em>diverges</em> from the specification, the run stops there, and
     * the measurement says at which step.
     */
    PolicyMeasurement run() {
        Divergence divergence = null;
        String divergingStep = "";
        try {
            startAll();
            for (int tick = 0; tick < size.ticks(); tick++) {
                tick(tick);
            }
        } catch (DivergedException e) {
            divergence = e.divergence();
            divergingStep = OpText.of(e.op());
        }
        TagStorageUsage usage = twin.usage();
        long pagesAllocatedTagged = pageActions.taggedAllocations() - pageActions.failedTaggedAllocations();
        long taggedPages = pagesAllocatedTagged + pagesTaggedByMprotect;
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
                pageActions.taggedAllocations(),
                pageActions.failedTaggedAllocations(),
                pageActions.untaggedAllocations(),
                pageActions.failedUntaggedAllocations(),
                pageActions.maxFramesScanned(),
                faults.maxClaimAttempts(),
                pageActions.storageFaults(),
                /* signals= */ pageActions.killedProcesses(),
                divergence,
                divergingStep);
    }

    // ---- all processes

    /** Starts the programs in turn. Each faults in its whole working set before the next starts. */
    private void startAll() {
        for (int program = 0; program < WorkloadSize.PROGRAMS; program++) {
            start(program, /* time= */ 0);
            grow(program, workingSetPages(program));
        }
    }

    /** Faults in up to {@code pages} more pages of a program's working set. */
    private void grow(int program, int pages) {
        for (int i = 0; i < pages && populatedPages[program] < workingSetPages(program); i++) {
            write(program, Va.of(populatedPages[program]++));
        }
    }

    /** Runs one tick: releases expired pins, lets each program grow, and performs one random action. */
    private void tick(int tick) {
        double time = (double) tick / size.ticks();
        pageActions.releaseDuePins(tick);
        for (int program = 0; program < WorkloadSize.PROGRAMS; program++) {
            enableMteIfDue(program, time);
            grow(program, PAGES_PER_TICK);
        }
        // Every value is drawn in every tick, needed or not, so that all policies see the same random sequence.
        int program = random.nextInt(WorkloadSize.PROGRAMS);
        Va va = Va.of(random.nextInt(workingSetPages(program)));
        int roll = random.nextInt(100);
        int releaseTick = 1 + tick + random.nextInt(PIN_TICKS);
        boolean longTerm = random.nextInt(ONE_LONG_PIN_IN) == 0;
        MmId mm = processOf(program);
        // Each action gets its share of the rolls 0 to 99: first exit, then discard, then pin. The rest are writes.
        int exitsBelow = workload.exitPercent();
        int discardsBelow = exitsBelow + workload.discardPercent();
        int pinsBelow = discardsBelow + workload.pinPercent();
        if (roll < exitsBelow) {
            exit(mm);
            start(program, time);
        } else if (roll < discardsBelow) {
            pageActions.discard(mm, va);
        } else if (roll < pinsBelow) {
            pageActions.pin(mm, va, longTerm, releaseTick);
        } else {
            write(program, va);
        }
    }

    /** The size of a program's working set. */
    private int workingSetPages(int program) {
        return workload.workingSetPages(program, size);
    }

    /** The process of a program. Process 0 is the {@link #PARENT}. */
    private static MmId processOf(int program) {
        return MmId.of(program + 1);
    }

    private Machine machine() {
        return twin.machine();
    }

    // ---- one process

    /**
     * Forks a program's process, and maps its working set: first the PROT_MTE part, then the rest.
     *
     * @param time the part of the run that has passed, from 0 to 1
     */
    private void start(int program, double time) {
        MmId mm = processOf(program);
        populatedPages[program] = 0;
        twin.stepMustSucceed(new Fork(PARENT, mm));
        int tagged = taggedPages(program, time);
        if (tagged > 0) {
            twin.stepMustSucceed(new Mmap(mm, Va.of(0), tagged, Prot.RW, /* mte= */ true));
            evacuateForFirstMteVma();
        }
        int rest = workingSetPages(program) - tagged;
        if (rest > 0) {
            twin.stepMustSucceed(new Mmap(mm, Va.of(tagged), rest, Prot.RW, /* mte= */ false));
        }
    }

    /** The number of pages at the start of a program's mapping that are PROT_MTE at this time. */
    private int taggedPages(int program, double time) {
        return (int) Math.round(workingSetPages(program) * workload.taggedFraction(program, time));
    }

    private void exit(MmId mm) {
        pageActions.forgetPinsOf(mm);
        twin.stepMustSucceed(new Exit(mm));
        // Each Zap step clears a part of the page tables. The process is gone after the last.
        while (machine().alive(mm)) {
            twin.stepMustSucceed(new Zap(mm));
        }
    }

    /** Enables {@code PROT_MTE} on the existing mapping when the workload calls for it. */
    private void enableMteIfDue(int program, double time) {
        MmId mm = processOf(program);
        int tagged = taggedPages(program, time);
        if (tagged == 0) {
            return;
        }
        Va lastTaggedPage = Va.of(tagged - 1);
        boolean isEnabledAlready = machine().mm(mm).vmas().at(lastTaggedPage).mte();
        if (isEnabledAlready) {
            return;
        }
        // Count the populated pages in the range that is about to become PROT_MTE.
        pagesTaggedByMprotect += machine().mm(mm).ptes().keys().stream()
                .filter(va -> va.index() < tagged)
                .count();
        twin.stepMustSucceed(new Mprotect(mm, Va.of(0), tagged, Prot.RW, /* mte= */ true));
        // Mprotect only begins the system call. The process is Protecting until all its PTEs in the range are changed.
        while (machine().mm(mm).call() instanceof Protecting) {
            Result change = twin.step(new Mprotect.ChangePte(mm));
            // If the next PTE cannot be changed yet, the tags of its page must be cleared first.
            if (!(change instanceof Result.Ok)) {
                twin.stepMustSucceed(new Mprotect.ClearTags(mm));
            }
        }
        evacuateForFirstMteVma();
    }

    /**
     * Migrates all data pages out of tag storage when the first VMA becomes PROT_MTE. Does nothing unless the policy
     * reserves all tag storage at that moment ({@code Claim.WHEN_TAGGED}).
     */
    private void evacuateForFirstMteVma() {
        if (storageEvacuated || machine().bounds().profile().claim() != Claim.WHEN_TAGGED) {
            return;
        }
        storageEvacuated = true;
        for (Pfn frame : machine().bounds().pfns()) {
            boolean isTagStorage = machine().blockAround(frame) != null;
            if (isTagStorage && !machine().free(frame)) {
                faults.migrateOutOfFrame(frame);
            }
        }
    }

    /** Lets a program write to a page. If a fault kills the program's process, a new process takes over. */
    private void write(int program, Va va) {
        MmId mm = processOf(program);
        if (pageActions.write(mm, va) == WriteResult.KILLED) {
            exit(mm);
            start(program, /* time= */ 0);
        }
    }
}
