package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.reviews.policy.WorkloadPageActions.WriteResult;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;

/**
 * One program of a {@link Workload}. The program runs as a process that maps one range of pages, its working set. The
 * first part of that range may be PROT_MTE. When the process exits or is killed, the program restarts as a new process.
 *
 * <p>Whatever the process does is run as steps of the model, which a {@link PolicyTwin} checks against the
 * specification. A parameter {@code time} is the part of the simulation that has passed, from 0 to 1.
 */
final class SimulatedProgram {
    /** The parent of all other processes. It maps no memory. */
    private static final MmId PARENT = MmId.of(0);

    /** The program's number in the workload, from 0. */
    private final int number;

    private final MmId mm;
    private final Workload workload;
    private final int workingSetPages;
    private final PolicyTwin twin;
    private final WorkloadPageActions pageActions;
    private final StorageEvacuation evacuation;

    /** The first page of the working set that {@link #populate} has not yet written to. */
    private int nextPageToPopulate;

    /** The pages that were already mapped when their VMA became PROT_MTE. */
    private long pagesTaggedByMprotect;

    SimulatedProgram(
            int number,
            Workload workload,
            WorkloadSize size,
            PolicyTwin twin,
            WorkloadPageActions pageActions,
            StorageEvacuation evacuation) {
        this.number = number;
        this.mm = MmId.of(number + 1); // 0 is the parent
        this.workload = workload;
        this.workingSetPages = workload.workingSetPages(number, size);
        this.twin = twin;
        this.pageActions = pageActions;
        this.evacuation = evacuation;
    }

    MmId mm() {
        return mm;
    }

    int workingSetPages() {
        return workingSetPages;
    }

    long pagesTaggedByMprotect() {
        return pagesTaggedByMprotect;
    }

    /** Forks the process, and maps its working set: first the PROT_MTE part, then the rest. */
    void start(double time) {
        nextPageToPopulate = 0;
        twin.stepMustSucceed(new Fork(PARENT, mm));
        int taggedPages = taggedPagesAt(time);
        if (taggedPages > 0) {
            twin.stepMustSucceed(new Mmap(mm, Va.of(0), taggedPages, Prot.RW, /* mte= */ true));
            evacuation.onMteEnabled();
        }
        int untaggedPages = workingSetPages - taggedPages;
        if (untaggedPages > 0) {
            twin.stepMustSucceed(new Mmap(mm, Va.of(taggedPages), untaggedPages, Prot.RW, /* mte= */ false));
        }
    }

    /** Faults in up to {@code pages} more pages of the working set. */
    void populate(int pages) {
        for (int i = 0; i < pages && nextPageToPopulate < workingSetPages; i++) {
            write(Va.of(nextPageToPopulate++));
        }
    }

    /** Writes to a page. If a fault kills the process, the program restarts as at the beginning of the simulation. */
    void write(Va va) {
        if (pageActions.write(mm, va) == WriteResult.KILLED) {
            restart(/* time= */ 0);
        }
    }

    /** Lets the process exit, and starts a new one. */
    void restart(double time) {
        pageActions.forgetPinsOf(mm);
        twin.stepMustSucceed(new Exit(mm));
        // Each Zap step clears a part of the page tables. The process is gone after the last.
        while (machine().alive(mm)) {
            twin.stepMustSucceed(new Zap(mm));
        }
        start(time);
    }

    /** Enables PROT_MTE with mprotect, if the workload wants more tagged pages by now than the process has. */
    void enableMteIfDue(double time) {
        int taggedPages = taggedPagesAt(time);
        if (taggedPages == 0) {
            return;
        }
        Va lastTaggedPage = Va.of(taggedPages - 1);
        boolean isEnabledAlready = machine().mm(mm).vmas().at(lastTaggedPage).mte();
        if (isEnabledAlready) {
            return;
        }
        pagesTaggedByMprotect += machine().mm(mm).ptes().keys().stream()
                .filter(va -> va.index() < taggedPages)
                .count();
        mprotectWithMte(taggedPages);
        evacuation.onMteEnabled();
    }

    /** Runs a whole mprotect call on the first pages of the working set. */
    private void mprotectWithMte(int pages) {
        twin.stepMustSucceed(new Mprotect(mm, Va.of(0), pages, Prot.RW, /* mte= */ true));
        // That step only begins the system call. The process is Protecting until all its PTEs in the range are changed.
        while (machine().mm(mm).call() instanceof Protecting) {
            Result change = twin.step(new Mprotect.ChangePte(mm));
            // If the next PTE cannot be changed yet, the tags of its page must be cleared first.
            if (!(change instanceof Result.Ok)) {
                twin.stepMustSucceed(new Mprotect.ClearTags(mm));
            }
        }
    }

    /** How many pages at the start of the working set should be PROT_MTE at this time. */
    private int taggedPagesAt(double time) {
        return (int) Math.round(workingSetPages * workload.taggedFraction(number, time));
    }

    private Machine machine() {
        return twin.machine();
    }
}
