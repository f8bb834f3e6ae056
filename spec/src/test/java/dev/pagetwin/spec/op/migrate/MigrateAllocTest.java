package dev.pagetwin.spec.op.migrate;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.P3;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.tagstorage.RegionText;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The window between the allocation of a migration destination and the copy. */
class MigrateAllocTest extends PathTest {
    private static final Pfn P4 = Pfn.of(4);

    /** The tag storage of p0 to p3. */
    private static final Pfn BLOCK = Pfn.of(8);

    private static final Scenario BOOT = Scenario.from(Machine.boot(new Bounds(3, 4, 10, 1, 1, 16, 16, Scenario.SYNC)
            .withOrder(1)
            .withOffsets(2)
            .withRegions(RegionText.parse("0+8:8+2/1", 4, 10))));
    private static final Op ISOLATE = new Migrate.Isolate(P0);
    private static final Op ALLOC = new MigrateAlloc(P0, P4);
    private static final Scenario MAPPED = BOOT.untagged(A, V0, P0);
    private static final Scenario ALLOCATED = MAPPED.then(ISOLATE).then(ALLOC);

    private static Scenario access(Scenario s) {
        return s.then(new Storage.Reserve(A, V0)).then(new Storage.Claim(A)).then(new Storage.Map(A, V0));
    }

    @Test
    void tagsStoredAfterTheAllocationSurviveWithoutStorage() {
        Scenario migrated = access(ALLOCATED.protect(A, V0, Prot.RW, true))
                .stg(A, V0, 5)
                .then(new Migrate.Unmap(A, V0))
                .migrateTo(P0, P4)
                .then(new Migrate.Remap(A, V0))
                .then(new Migrate.Finish(P0))
                .shows(m -> m.hasStorage(P4), false);

        access(migrated).readsTag(A, V0, 5);
    }

    @Test
    void anEarlierMprotectGivesTheDestinationStorage() {
        MAPPED.protect(A, V0, Prot.RW, true).then(ISOLATE).then(ALLOC).shows(m -> m.hasStorage(P4), true);
    }

    @Test
    void undoFreesAnEmptyDestination() {
        ALLOCATED.then(new Migrate.Undo(P0)).then(new Migrate.Finish(P0)).shows(m -> m, MAPPED.machine());
    }

    @Override
    protected List<Row> rejections() {
        Scenario large = BOOT.then(new Mmap(A, V0, 2, Prot.RW, false))
                .then(new Large.Fault(A, V0, 1, P0))
                .then(ISOLATE);
        Op intoBlock = new MigrateAlloc(P0, BLOCK);
        return List.of(
                row(ALLOC, "p0 is free", BOOT, Rejection.PAGE_FREE),
                row(ALLOC, "p0 is only mapped", MAPPED, Rejection.NOT_ISOLATED),
                row(ALLOC, "there is a destination", ALLOCATED, Rejection.COPIED),
                row(ALLOC, "the unmap has begun", MAPPED.migrateUnmap(A, V0), Rejection.STILL_MIGRATING),
                row(ALLOC, "p4 is mapped", MAPPED.untagged(A, V1, P4).then(ISOLATE), Rejection.PAGE_IN_USE),
                row(new MigrateAlloc(P0, P3), "a large folio", large, Rejection.NOT_ALIGNED),
                row(intoBlock, "p0 is tagged", BOOT.tagged(A, V0, P0).then(ISOLATE), Rejection.NOT_TAGGABLE),
                row(intoBlock, "p1 is tagged", MAPPED.tagged(A, V1, P1).then(ISOLATE), Rejection.HOLDS_TAGS),
                row(
                        new Migrate.Move(P0, /* busy= */ false),
                        "the destination is empty",
                        ALLOCATED,
                        Rejection.NOT_COPIED));
    }
}
