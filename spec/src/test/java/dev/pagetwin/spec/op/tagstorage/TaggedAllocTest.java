package dev.pagetwin.spec.op.tagstorage;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.P2;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static dev.pagetwin.spec.Scenario.V2;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.RegionText;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A tagged allocation whose tag storage holds data. */
class TaggedAllocTest extends PathTest {
    private static final Pfn P4 = Pfn.of(4);

    /** The tag storage of p0 to p3. */
    private static final Pfn BLOCK = Pfn.of(8);

    private static final Scenario BOOT = Scenario.from(Machine.boot(new Bounds(3, 4, 10, 1, 1, 16, 16, Scenario.SYNC)
            .withOrder(1)
            .withOffsets(2)
            .withRegions(RegionText.parse("0+8:8+2/1", 4, 10))));
    private static final Op SMALL = new TaggedAlloc.Small(A, V0, P0);
    private static final Op LARGE = new TaggedAlloc.Large(A, V0, 1, P0);
    private static final Op CLAIM = new Storage.Claim(A);
    private static final Scenario EMPTY = mapped(Prot.RW, true);
    private static final Scenario OCCUPIED = EMPTY.untagged(A, V2, BLOCK).store(A, V2, 7);

    private static Scenario mapped(Prot prot, boolean mte) {
        return BOOT.then(new Mmap(A, V0, 2, prot, mte));
    }

    @Test
    void theFolioIsMappedOnceTheDataHasMigrated() {
        OCCUPIED.then(LARGE)
                .rejects(CLAIM, Rejection.BLOCK_IN_USE)
                .rejects(new Load(A, V0), Rejection.NOT_PRESENT)
                .migrateUnmap(A, V2)
                .migrateTo(BLOCK, P4)
                .then(new Migrate.Remap(A, V2))
                .then(new Migrate.Finish(BLOCK))
                .then(CLAIM)
                .readsTag(A, V0, 0)
                .stg(A, V1, 5)
                .reads(A, V2, 7);
    }

    @Test
    void aBlockThatStaysBusyFailsTheAllocation() {
        Op busy = new Storage.Fail(A, Storage.Why.BUSY);

        OCCUPIED.then(SMALL)
                .fails(busy, Errno.EAGAIN)
                .fails(busy, Errno.EAGAIN)
                .fails(busy, Errno.ENOMEM)
                .shows(m -> m, OCCUPIED.machine());
    }

    @Test
    void aSignalFreesTheFolio() {
        OCCUPIED.then(LARGE)
                .fails(new Storage.Fail(A, Storage.Why.SIGNAL), Errno.EINTR)
                .shows(m -> m, OCCUPIED.machine());
    }

    @Override
    protected List<Row> rejections() {
        List<Row> rows = new ArrayList<>(List.of(
                row(new TaggedAlloc.Small(B, V0, P0), "no process B", EMPTY, Rejection.NO_SUCH_MM),
                row(new TaggedAlloc.Large(B, V0, 1, P0), "no process B", EMPTY, Rejection.NO_SUCH_MM),
                row(new TaggedAlloc.Small(A, V0, BLOCK), "tag storage", EMPTY, Rejection.NOT_TAGGABLE),
                row(new TaggedAlloc.Large(A, V0, 1, BLOCK), "tag storage", EMPTY, Rejection.NOT_TAGGABLE),
                row(new TaggedAlloc.Large(A, Va.of(3), 1, P0), "the last page", EMPTY, Rejection.OUT_OF_RANGE),
                row(new TaggedAlloc.Large(A, V0, 1, P1), "an odd frame", EMPTY, Rejection.NOT_ALIGNED),
                row(LARGE, "v1 is read-only", EMPTY.protect(A, V1, Prot.RO, true), Rejection.SPANS_VMAS)));
        Scenario shmem = BOOT.then(new Shmem.Mmap(A, V0, 2, Offset.of(0), Prot.RW, true));
        Scenario contended = OCCUPIED.fork(A, B).then(new TaggedAlloc.Small(B, V0, P2));
        for (Op op : List.of(SMALL, LARGE)) {
            rows.addAll(List.of(
                    row(op, "A waits already", OCCUPIED.then(op), Rejection.MMAP_LOCKED),
                    row(op, "no VMA", BOOT, Rejection.NOT_MAPPED),
                    row(op, "shmem", shmem, Rejection.FILE_BACKED),
                    row(op, "a read-only VMA", mapped(Prot.RO, true), Rejection.NOT_PERMITTED),
                    row(op, "v0 has a page", EMPTY.then(new Fault(A, V0, /* write= */ true, P4)), Rejection.POPULATED),
                    row(op, "no PROT_MTE", mapped(Prot.RW, false), Rejection.NOT_TAGGED),
                    row(op, "p0 is mapped", EMPTY.untagged(A, V2, P0), Rejection.PAGE_IN_USE),
                    row(op, "the block is free", EMPTY, Rejection.HAS_STORAGE),
                    row(op, "B reserves the block", contended, Rejection.STORAGE_LOCKED)));
        }
        return rows;
    }
}
