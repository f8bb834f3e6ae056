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
 * Builds the {@link Plan} of a fault on a page that has no tag storage yet. It reserves the storage, by migrating the
 * data out of each block and claiming it. If that is not possible, it migrates the page to a frame that can have tags.
 */
record StoragePlans(MmId mm, Va va, Pfn page) {
    /** Only splits a PMD mapping, whose retry then faults on a PTE. Refuses a pinned page that still has no storage. */
    Plan fault(Plan retryAccess, Plan refuseAccess) {
        Plan reserve = sequence(
                runOp(new Storage.Reserve(mm, va)),
                repeatWhile(m -> m.mm(mm).call() instanceof Reserving, withState(this::claimBlock)));
        // A page that lies in a block of tag storage can never have tags.
        Plan migrateAway = sequence(runOp(new Storage.Evacuate(mm, va)), migrateIfIsolated());
        Plan retryOrRefuse = when(m -> m.pinsOfFolio(page) > 0 && !m.hasStorage(page), refuseAccess, retryAccess);
        return withState(m -> {
            Va pmdStart = m.mm(mm).leafOf(va); // null unless a PMD maps va
            if (pmdStart != null) {
                return sequence(runOp(new Pmd.Split(mm, pmdStart, /* freeze= */ false)), retryAccess);
            }
            Plan mapWithStorage = sequence(runOp(new Storage.Map(mm, va)), retryAccess);
            Plan obtainStorage = m.folio(page).locked() ? WAIT : firstThatCanRun(reserve, migrateAway);
            return firstThatCanRun(mapWithStorage, sequence(obtainStorage, retryOrRefuse));
        });
    }

    /**
     * One attempt to empty and claim the next block. After {@link Storage#TRIES}, the faulting page is migrated
     * instead.
     */
    private Plan claimBlock(Machine m) {
        Reserving reservation = m.call(mm, Reserving.class);
        Pfn block = reservation.next();
        Plan emptyBlock = forEach(
                now -> now.frames(block),
                frame -> ifPossible(sequence(runOp(new Migrate.Isolate(frame)), MigrationPlans.evacuate(frame))));
        // In the last attempt, Storage.Fail also ends the reservation, and isolates the page unless it is pinned.
        boolean isLastAttempt = reservation.tries() + 1 == Storage.TRIES;
        Plan failAsBusy = sequence(
                runOp(new Storage.Fail(mm, Storage.Why.BUSY)), isLastAttempt ? migrateIfIsolated() : DO_NOTHING);
        return sequence(
                emptyBlock,
                orInjectedFailure(
                        firstThatCanRun(runOp(new Storage.Claim(mm)), failAsBusy),
                        runOp(new Storage.Fail(mm, Storage.Why.NOMEM))));
    }

    private Plan migrateIfIsolated() {
        return when(m -> !m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, MigrationPlans.evacuate(page));
    }
}
