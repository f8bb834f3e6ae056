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

/** A fault on a PTE whose page has no tag storage yet. */
record StoragePlans(MmId mm, Va va, Pfn page) {
    /** Reserves the storage or migrates the page. {@code again} follows, or {@code refused} if a pin prevents both. */
    Plan fault(Plan again, Plan refused) {
        Plan reserve = sequence(
                take(new Storage.Reserve(mm, va)),
                repeatWhile(m -> m.mm(mm).call() instanceof Reserving, given(this::claimBlock)));
        Plan leave = sequence(take(new Storage.Evacuate(mm, va)), migrateIfIsolated());
        return given(m -> {
            Va pmd = m.mm(mm).leafOf(va);
            if (pmd != null) {
                return sequence(take(new Pmd.Split(mm, pmd, /* freeze= */ false)), again);
            }
            return first(
                    sequence(take(new Storage.Map(mm, va)), again),
                    sequence(
                            m.folio(page).locked() ? WAIT : first(reserve, leave),
                            when(now -> now.pinsOfFolio(page) > 0 && !now.hasStorage(page), refused, again)));
        });
    }

    private Plan claimBlock(Machine m) {
        Reserving claim = m.call(mm, Reserving.class);
        Plan emptyBlock = forEach(
                now -> now.frames(claim.next()),
                frame -> first(sequence(take(new Migrate.Isolate(frame)), MigrationPlans.evacuate(frame)), DONE));
        Plan busy = sequence(
                take(new Storage.Fail(mm, Storage.Why.BUSY)),
                claim.tries() + 1 == Storage.TRIES ? migrateIfIsolated() : DONE);
        return sequence(
                emptyBlock,
                orFailing(first(take(new Storage.Claim(mm)), busy), take(new Storage.Fail(mm, Storage.Why.NOMEM))));
    }

    private Plan migrateIfIsolated() {
        return when(m -> !m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, MigrationPlans.evacuate(page));
    }
}
