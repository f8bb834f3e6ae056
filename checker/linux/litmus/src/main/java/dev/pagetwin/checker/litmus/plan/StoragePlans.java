package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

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
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code WAIT} waits for another task.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code repeatWhile(test, a)} runs {@code a} for as long as the test holds.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}. So {@code first(a, DONE)} means
 *       "a, if possible".
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 * </ul>
 *
 * @param page the frame that the PTE maps
 */
record StoragePlans(MmId mm, Va va, Pfn page) {
    /**
     * Maps the page if it has its storage. Otherwise reserves the storage, or migrates the page. A PMD mapping is split
     * first.
     *
     * @param again tries the access again
     * @param refused runs instead if the page is pinned and still has no storage
     */
    Plan fault(Plan again, Plan refused) {
        // Begin a reservation, and claim its blocks one by one until it has ended.
        Plan reserve = sequence(
                take(new Storage.Reserve(mm, va)),
                repeatWhile(m -> m.mm(mm).call() instanceof Reserving, given(this::claimBlock)));
        Plan migrateAway = sequence(take(new Storage.Evacuate(mm, va)), migrateIfIsolated());
        Plan retryOrRefuse = when(m -> m.pinsOfFolio(page) > 0 && !m.hasStorage(page), refused, again);
        return given(m -> {
            Va pmd = m.mm(mm).leafOf(va);
            if (pmd != null) {
                return sequence(take(new Pmd.Split(mm, pmd, /* freeze= */ false)), again);
            }
            Plan mapWithStorage = sequence(take(new Storage.Map(mm, va)), again);
            Plan obtainStorage = m.folio(page).locked() ? WAIT : first(reserve, migrateAway);
            // Map the page if it has its storage. Otherwise get the storage, and then retry or refuse the access.
            return first(mapWithStorage, sequence(obtainStorage, retryOrRefuse));
        });
    }

    /**
     * One attempt on the next block of the reservation: migrates the data pages out of it, and claims it. If the block
     * is still busy after the last attempt, the faulting page is migrated instead.
     */
    private Plan claimBlock(Machine m) {
        Reserving claim = m.call(mm, Reserving.class);
        // Migrate each page of the block that can be isolated.
        Plan emptyBlock = forEach(
                now -> now.frames(claim.next()),
                frame -> first(sequence(take(new Migrate.Isolate(frame)), MigrationPlans.evacuate(frame)), DONE));
        Plan busy = sequence(
                take(new Storage.Fail(mm, Storage.Why.BUSY)),
                claim.tries() + 1 == Storage.TRIES ? migrateIfIsolated() : DONE);
        return sequence(
                emptyBlock,
                // Claim the block, or else fail as busy. An injected allocation failure gives NOMEM instead.
                orFailing(first(take(new Storage.Claim(mm)), busy), take(new Storage.Fail(mm, Storage.Why.NOMEM))));
    }

    /** Completes the migration of the faulting page, if the operation before has isolated it. */
    private Plan migrateIfIsolated() {
        return when(m -> !m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, MigrationPlans.evacuate(page));
    }
}
