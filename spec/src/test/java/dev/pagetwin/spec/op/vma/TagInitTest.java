package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.C;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.V0;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.state.Offset;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two processes race to initialise the tags of one page. */
class TagInitTest extends PathTest {
    private static final Offset O0 = Offset.of(0);
    private static final Op INIT = new TagInit(A);
    private static final Op CHANGE = new Mprotect.ChangePte(A);
    private static final Op PROTECT = new Mprotect(A, V0, 1, Prot.RW, true);
    private static final Scenario BOOT =
            Scenario.from(Machine.boot(Scenario.BOUNDS.withOffsets(1).withOrder(1)));
    private static final Scenario SHARED = BOOT.then(new Shmem.Mmap(A, V0, 1, O0, Prot.RW, false))
            .fork(A, B)
            .then(new Shmem.Add(O0, P0))
            .then(new Shmem.Fault(A, V0, /* write= */ true))
            .then(new Shmem.Fault(B, V0, /* write= */ true));
    private static final Scenario SUSPENDED = SHARED.then(PROTECT).then(INIT);

    @Test
    void theLoserKeepsTheTagsOfTheWinner() {
        SUSPENDED
                .protect(B, V0, Prot.RW, true)
                .stg(B, V0, 5)
                .rejects(new Mprotect.ClearTags(A), Rejection.TAGS_VALID)
                .then(CHANGE)
                .readsTag(A, V0, 5);
    }

    @Test
    void withoutARaceTheCallClearsTheTags() {
        SUSPENDED.then(new Mprotect.ClearTags(A)).then(CHANGE).readsTag(A, V0, 0);
    }

    @Override
    protected List<Row> rejections() {
        Scenario locked = SUSPENDED.then(new Mprotect(B, V0, 1, Prot.RW, true)).then(new Mprotect.ClearTags(B));
        Scenario huge = BOOT.then(new Mmap(A, V0, 2, Prot.RW, false))
                .then(new Pmd.Fault(A, V0, P0))
                .then(new Mprotect(A, V0, 2, Prot.RW, true));
        return List.of(
                row(new TagInit(C), "no process C", SHARED, Rejection.NO_SUCH_MM),
                row(INIT, "A has no call", SHARED, Rejection.NO_SUCH_CALL),
                row(INIT, "migration took the PTE", SHARED.then(PROTECT).migrateUnmap(A, V0), Rejection.NOT_PRESENT),
                row(INIT, "a THP", huge, Rejection.PMD_MAPPED),
                row(INIT, "the page is tagged", BOOT.tagged(A, V0, P0).then(PROTECT), Rejection.TAGS_VALID),
                row(INIT, "B clears the tags", locked, Rejection.TAGS_LOCKED),
                row(INIT, "A has tested the flag", SUSPENDED, Rejection.PTE_LOCKED),
                row(CHANGE, "B clears the tags", locked, Rejection.TAGS_LOCKED),
                row(CHANGE, "nobody has cleared the tags", SUSPENDED, Rejection.TAGS_NOT_CLEARED),
                row(
                        new Migrate.Unmap(A, V0),
                        "A is suspended",
                        SUSPENDED.then(new Migrate.Isolate(P0)),
                        Rejection.PTE_LOCKED));
    }
}
