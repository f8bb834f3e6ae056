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
 * <p>This occurs only on machines with dynamic tag storage. There, the blocks of memory that hold MTE tags may also
 * hold ordinary data pages. Before a page can be tagged, its blocks must be emptied and claimed. If that is not
 * possible, the page is migrated to a frame that can have tags.
 *
 * <p>Plans are built from the combinators in {@link Plans}. {@code m} is always the state of the model.
 *
 * @param page the frame that the PTE maps
 */
record StoragePlans(MmId mm, Va va, Pfn page) {
    /**
     * Maps the page if it has its storage. Otherwise reserves the storage, or migrates the page. A PMD mapping is split
     * first.
     *
     * @param retryAccess tries the access again
     * @param refuseAccess runs instead if the page is pinned and still has no storage
     */
    Plan fault(Plan retryAccess, Plan refuseAccess) {
        // Begin a reservation, and claim its blocks one by one until it has ended.
        Plan reserve = sequence(
                runOp(new Storage.Reserve(mm, va)),
                repeatWhile(m -> m.mm(mm).call() instanceof Reserving, withState(this::claimBlock)));
        Plan migrateAway = sequence(runOp(new Storage.Evacuate(mm, va)), migrateIfIsolated());
        Plan retryOrRefuse = when(m -> m.pinsOfFolio(page) > 0 && !m.hasStorage(page), refuseAccess, retryAccess);
        return withState(m -> {
            Va pmd = m.mm(mm).leafOf(va);
            if (pmd != null) {
                return sequence(runOp(new Pmd.Split(mm, pmd, /* freeze= */ false)), retryAccess);
            }
            Plan mapWithStorage = sequence(runOp(new Storage.Map(mm, va)), retryAccess);
            Plan obtainStorage = m.folio(page).locked() ? WAIT : firstThatCanRun(reserve, migrateAway);
            // Map the page if it has its storage. Otherwise get the storage, and then retry or refuse the access.
            return firstThatCanRun(mapWithStorage, sequence(obtainStorage, retryOrRefuse));
        });
    }

    /**
     * One attempt on the next block of the reservation: migrates the data pages out of it, and claims it. If the block
     * is still busy after the last attempt, the faulting page is migrated instead.
     */
    private Plan claimBlock(Machine m) {
        Reserving reservation = m.call(mm, Reserving.class);
        // Migrate each page of the block that can be isolated.
        Plan emptyBlock = forEach(
                now -> now.frames(reservation.next()),
                frame -> ifPossible(sequence(runOp(new Migrate.Isolate(frame)), MigrationPlans.evacuate(frame))));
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

    /** Completes the migration of the faulting page, if the operation before has isolated it. */
    private Plan migrateIfIsolated() {
        return when(m -> !m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, MigrationPlans.evacuate(page));
    }
}
