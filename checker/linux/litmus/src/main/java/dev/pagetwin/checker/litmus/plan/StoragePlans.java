package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;

/**
 * Builds the {@link Plan} of a fault on a PTE whose page has no tag storage yet.
 *
 * <p>This occurs only on machines with dynamic tag storage. The MTE tags of each page belong in fixed <em>blocks</em>
 * of memory, the page's tag storage. The kernel lends unused blocks out for ordinary data. So before a page can be
 * tagged, the fault must <em>reserve</em> its storage: migrate the data out of each block, and claim that block. If
 * that is not possible, the faulting page itself is migrated to a frame that can have tags.
 *
 * <p>A plan says which operations of the specification Linux runs, and in what order. It <em>can run</em> if its next
 * operation is allowed, or only has to wait. {@link Plans} has the combinators. {@code m} is always the state of the
 * model.
 *
 * @param page the frame that the PTE maps
 */
record StoragePlans(MmId mm, Va va, Pfn page) {
    /**
     * Maps the page if it has its tag storage. Otherwise reserves the storage, or migrates the page. A PMD mapping is
     * only split, and the retried access then faults on a PTE.
     *
     * @param retryAccess tries the access again
     * @param refuseAccess runs instead if the page is pinned and still has no storage
     */
    Plan fault(Plan retryAccess, Plan refuseAccess) {
        // Begin a reservation, and claim blocks one by one for as long as the process is still reserving.
        Plan reserve = sequence(
                runOp(new Storage.Reserve(mm, va)),
                repeatWhile(m -> m.mm(mm).call() instanceof Reserving, withState(this::claimBlock)));
        // A page that lies in a block of tag storage can never have tags. Evacuate isolates such a page for migration.
        Plan migrateAway = sequence(runOp(new Storage.Evacuate(mm, va)), migrateIfIsolated());
        Plan retryOrRefuse = when(m -> m.pinsOfFolio(page) > 0 && !m.hasStorage(page), refuseAccess, retryAccess);
        return withState(m -> {
            Va pmdStart = m.mm(mm).leafOf(va); // null unless a PMD maps va
            if (pmdStart != null) {
                return sequence(runOp(new Pmd.Split(mm, pmdStart, /* freeze= */ false)), retryAccess);
            }
            Plan mapWithStorage = sequence(runOp(new Storage.Map(mm, va)), retryAccess);
            Plan obtainStorage = m.folio(page).locked() ? WAIT : firstThatCanRun(reserve, migrateAway);
            // Map the page if it has its storage. Otherwise get the storage, and then retry or refuse the access.
            return firstThatCanRun(mapWithStorage, sequence(obtainStorage, retryOrRefuse));
        });
    }

    /**
     * Makes one attempt to take the next block of the reservation: migrates the data pages out of the block, and claims
     * it. If the block still holds data after {@link Storage#TRIES} attempts, the faulting page is migrated instead.
     */
    private Plan claimBlock(Machine m) {
        Reserving reservation = m.call(mm, Reserving.class);
        Pfn block = reservation.next();
        // Migrate each page of the block that can be isolated.
        Plan emptyBlock = forEach(
                now -> now.frames(block),
                frame -> ifPossible(sequence(runOp(new Migrate.Isolate(frame)), MigrationPlans.evacuate(frame))));
        // In the last attempt, Storage.Fail also ends the reservation, and isolates the page unless it is pinned.
        boolean isLastAttempt = reservation.tries() + 1 == Storage.TRIES;
        Plan failAsBusy = sequence(
                runOp(new Storage.Fail(mm, Storage.Why.BUSY)), isLastAttempt ? migrateIfIsolated() : DO_NOTHING);
        return sequence(
                emptyBlock,
                // Claim the block, or else fail as busy. An injected allocation failure gives NOMEM instead.
                orInjectedFailure(
                        firstThatCanRun(runOp(new Storage.Claim(mm)), failAsBusy),
                        runOp(new Storage.Fail(mm, Storage.Why.NOMEM))));
    }

    /** Migrates the faulting page if {@code Storage.Evacuate} or {@code Storage.Fail} has just isolated it. */
    private Plan migrateIfIsolated() {
        return when(m -> !m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, MigrationPlans.evacuate(page));
    }
}
