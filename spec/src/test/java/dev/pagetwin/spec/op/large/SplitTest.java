package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.P2;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.S1;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.junit.jupiter.api.Test;

class SplitTest extends PathTest {
    private static final Op SPLIT = new Split(P0, /* busy= */ false);

    private static Scenario isolated() {
        return LargeTest.owner().migrateUnmap(A, V0).then(new Migrate.Unmap(A, V1));
    }

    private static Scenario remapped(Scenario s) {
        return s.then(new Migrate.Remap(A, V0)).then(new Migrate.Remap(A, V1));
    }

    @Test
    void eachPageKeepsItsState() {
        Scenario s =
                remapped(isolated().then(SPLIT)).then(new Migrate.Finish(P0)).then(new Migrate.Finish(P1));
        s.reads(A, V0, 3).readsTag(A, V0, 5).reads(A, V1, 4).readsTag(A, V1, 6);
        assertThat(s.machine().folio(P1)).isEqualTo(Folio.NEW.withDirty(true));
    }

    @Test
    void eachPageOfTheSwapCacheKeepsItsSlot() {
        Scenario s =
                LargeTest.unmapped().putback(P0).then(new Migrate.Isolate(P0)).then(new Split(P1, /* busy= */ false));
        Folio piece = Folio.NEW.withLock(FolioLock.MIGRATION).withDirty(true);
        s.shows(m -> m.folio(P0), piece.withSlot(S0)).shows(m -> m.folio(P1), piece.withSlot(S1));
        assertThat(s.machine().references(P1)).isEqualTo(2);
    }

    /** Eight pages in one folio, p0 to p7, on their way, the last one with data and a tag. */
    private static Scenario eight() {
        Bounds bounds = new Bounds(1, 8, 8, 8, 1, 2, 2, Scenario.SYNC).withOrder(3);
        Scenario s = Scenario.from(Machine.boot(bounds))
                .then(new Mmap(A, V0, 8, Prot.RW, true))
                .then(new Large.Fault(A, V0, 3, P0))
                .store(A, Va.of(7), 1)
                .stg(A, Va.of(7), 1)
                .then(new Migrate.Isolate(P0));
        for (Va va : bounds.vaIds()) {
            s = s.then(new Migrate.Unmap(A, va));
        }
        return s;
    }

    private static List<Integer> orders(Scenario s) {
        return s.machine().folios().keys().stream()
                .map(first -> s.machine().folio(first).order())
                .toList();
    }

    @Test
    void theNewFoliosMayHaveDifferentOrders() {
        Scenario fours = eight().then(new Split(P1, /* busy= */ false, 2, /* uneven= */ false));
        assertThat(orders(fours)).containsExactly(2, 2);
        assertThat(orders(eight().then(new Split(P1, /* busy= */ false, 0, /* uneven= */ true))))
                .containsExactly(0, 0, 0, 0, 2);
        assertThat(orders(eight().then(new Split(Pfn.of(6), /* busy= */ false, 0, /* uneven= */ true))))
                .containsExactly(2, 0, 0, 0, 0);
        assertThat(orders(eight().then(new Split(P1, /* busy= */ false, 2, /* uneven= */ true))))
                .containsExactly(2, 2);
        fours.rejects(new Split(P1, /* busy= */ false, 2, /* uneven= */ false), Rejection.NOT_LARGE);
        Scenario remapped = fours;
        for (Va va : List.of(Va.of(4), Va.of(5), Va.of(6), Va.of(7))) {
            remapped = remapped.then(new Migrate.Remap(A, va));
        }
        remapped.then(new Migrate.Finish(Pfn.of(5))).reads(A, Va.of(7), 1).readsTag(A, Va.of(7), 1);
    }

    @Test
    void anUnmappedPageIsFreedAtUnlock() {
        Machine m = LargeTest.owner()
                .then(new Munmap(A, V0, 1))
                .zapAll(A)
                .migrateUnmap(A, V1)
                .then(SPLIT)
                .then(new Migrate.Finish(P0))
                .machine();
        assertThat(m.free(P0)).isTrue();
        assertThat(m.free(P1)).isFalse();
    }

    @Test
    void theZeroPageReplacesAPageWithoutDataOrTags() {
        Scenario untagged = LargeTest.boot()
                .then(new Mmap(A, V0, 2, Prot.RW, false))
                .then(new Large.Fault(A, V0, 1, P0))
                .store(A, V1, 5)
                .migrateUnmap(A, V0)
                .then(new Migrate.Unmap(A, V1))
                .then(SPLIT);
        Scenario remapped = untagged.then(new ZeroPage.Remap(A, V0))
                .rejects(new ZeroPage.Remap(A, V1), Rejection.DIFFERENT)
                .then(new Migrate.Remap(A, V1))
                .then(new Migrate.Finish(P0))
                .then(new Migrate.Finish(P1));
        remapped.reads(A, V0, 0).reads(A, V1, 5).shows(m -> m.free(P0), true).shows(m -> m.free(P1), false);
    }

    @Test
    void aReferencedFolioStaysWholeAndIsRemapped() {
        Scenario s = isolated().fails(new Split(P0, /* busy= */ true), Errno.EAGAIN);
        Scenario finished = remapped(s).then(new Migrate.Finish(P0));
        finished.shows(m -> m.folio(P1), Folio.of(1).withDirty(true)).readsTag(A, V1, 6);
        Scenario held = LargeTest.owner()
                .fork(A, B)
                .then(new Cow.Copy(B, V0, P2, /* busy= */ false))
                .migrateUnmap(A, V0)
                .then(new Migrate.Unmap(A, V1))
                .then(new Migrate.Unmap(B, V0))
                .then(new Migrate.Unmap(B, V1));
        held.fails(SPLIT, Errno.EAGAIN);
    }

    @Override
    protected List<Row> rejections() {
        return List.of(
                row(new ZeroPage.Remap(A, V0), "not split", isolated(), Rejection.LARGE),
                row(SPLIT, "p0 is free", LargeTest.boot(), Rejection.PAGE_FREE),
                row(SPLIT, "nobody has isolated it", LargeTest.owner(), Rejection.NOT_ISOLATED),
                row(SPLIT, "copied", isolated().then(new Migrate.Copy(P0, P2)), Rejection.COPIED),
                row(SPLIT, "split already", isolated().then(SPLIT), Rejection.NOT_LARGE),
                row(
                        SPLIT,
                        "one page, still mapped",
                        LargeTest.boot()
                                .then(new Mmap(A, V0, 1, Prot.RW, true))
                                .then(new Fault(A, V0, /* write= */ true, P0))
                                .then(new Migrate.Isolate(P0)),
                        Rejection.NOT_LARGE),
                row(
                        new Split(P1, /* busy= */ false, 0, /* uneven= */ true),
                        "in the swap cache, where each page is to be alone",
                        LargeTest.unmapped().putback(P0).then(new Migrate.Isolate(P0)),
                        Rejection.CACHED),
                row(SPLIT, "v1 still maps", LargeTest.owner().migrateUnmap(A, V0), Rejection.STILL_MAPPED));
    }
}
