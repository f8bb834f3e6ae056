package dev.pagetwin.impl.path.large;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import org.junit.jupiter.api.Test;

/** A folio of four pages, mapped by one PMD, in the second of ten ranges. */
class PmdTest {
    private static final Geometry SMALL = new Geometry(2, 40, 12, 4, 3, 0, 2);
    private static final int FIRST = 36;

    private static void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
    }

    /** Data i and tag i + 1 at each page i of it. */
    private static Kernel owner() {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags());
        ok(k.mmap.mmap(0, FIRST, 4, Prot.RW, true));
        ok(k.pmd.fault(0, FIRST, 4));
        for (int i = 0; i < 4; i++) {
            ok(k.stg.stg(0, FIRST + i, 2, i + 1));
            ok(k.store.store(0, FIRST + i, i));
        }
        k.checkRep();
        return k;
    }

    private static void readsBack(Kernel k, int mm, int first) {
        k.checkRep();
        for (int i = 0; i < 4; i++) {
            assertThatResult(k.ldg.ldg(mm, first + i, 2)).isEqualTo(ResultCode.value(i + 1));
            assertThatResult(k.load.load(mm, first + i)).isEqualTo(ResultCode.value(i));
        }
    }

    @Test
    void aPmdMappingHoldsOneReferenceAndStartsAtOnePage() {
        Kernel k = owner();
        assertThat(k.view().refcount(6)).isEqualTo(1);
        assertThat(k.view().mapcount(6)).isEqualTo(1);
        assertThat(k.view().beginsPmdMapping(0, FIRST))
                .as("va %d is mapped by a PMD", FIRST)
                .isTrue();
        assertThat(k.view().beginsPmdMapping(0, FIRST + 1))
                .as("va %d is mapped by a PMD", FIRST + 1)
                .isFalse();
        assertThat(k.view().beginsPmdMapping(0, FIRST - 4))
                .as("va %d is mapped by a PMD", FIRST - 4)
                .isFalse();
        readsBack(k, 0, FIRST);
    }

    @Test
    void aSplitTakesAReferenceForEachMappingAndKeepsThePages() {
        Kernel k = owner();
        ok(k.pmd.split(0, FIRST, /* freeze= */ false));
        assertThat(k.view().refcount(4)).isEqualTo(4);
        assertThatResult(k.pmd.split(0, FIRST, /* freeze= */ false))
                .isEqualTo(ResultCode.rejected(Rejection.NOT_PMD_MAPPED));
        readsBack(k, 0, FIRST);
    }

    @Test
    void aPartialUnmapSplitsThePmd() {
        Kernel k = owner();
        ok(k.munmap.munmap(0, FIRST + 1, 2));
        assertThat(k.view().beginsPmdMapping(0, FIRST))
                .as("va %d is mapped by a PMD", FIRST)
                .isFalse();
        ok(k.zap.zap(0));
        ok(k.zap.zap(0));
        k.checkRep();
        assertThat(k.view().refcount(4)).isEqualTo(2);
        assertThatResult(k.ldg.ldg(0, FIRST + 3, 2)).isEqualTo(ResultCode.value(4));
    }

    @Test
    void aPmdIsZappedInOneStep() {
        Kernel k = owner();
        ok(k.munmap.munmap(0, FIRST, 4));
        ok(k.zap.zap(0));
        k.checkRep();
        assertThat(k.view().isFree(7)).as("page frame 7 is free").isTrue();
        assertThatResult(k.zap.zap(0)).isEqualTo(ResultCode.rejected(Rejection.NO_SUCH_CALL));
    }

    @Test
    void mremapMovesAPmdWholeOnlyIfAligned() {
        Kernel k = owner();
        ok(k.mremap.mremap(0, FIRST, 4, 4, 8));
        ok(k.mremap.movePte(0, /* tableFails= */ false));
        assertThat(k.view().beginsPmdMapping(0, 8))
                .as("va 8 is mapped by a PMD")
                .isTrue();
        readsBack(k, 0, 8);
        ok(k.mremap.mremap(0, 8, 4, 4, 14));
        assertThat(k.view().beginsPmdMapping(0, 8))
                .as("va 8 is mapped by a PMD")
                .isFalse();
        for (int i = 0; i < 4; i++) {
            ok(k.mremap.movePte(0, /* tableFails= */ false));
        }
        readsBack(k, 0, 14);
    }

    @Test
    void forkSharesAPmdAndAWriteSplitsItWhileShared() {
        Kernel k = owner();
        ok(k.fork.fork(0, 1));
        ok(k.fork.copyPte(0, /* dupFails= */ false));
        readsBack(k, 1, FIRST);
        assertThat(k.view().refcount(4)).isEqualTo(2);
        assertThatResult(k.pmd.reuse(0, FIRST)).isEqualTo(ResultCode.rejected(Rejection.SHARED));
        assertThatResult(k.cow.copy(0, FIRST + 1, 0, /* busy= */ false))
                .isEqualTo(ResultCode.rejected(Rejection.PMD_MAPPED));
        ok(k.exit.exit(1));
        ok(k.zap.zap(1));
        ok(k.pmd.reuse(0, FIRST));
        ok(k.store.store(0, FIRST + 3, 3));
        readsBack(k, 0, FIRST);
    }

    @Test
    void aThpMigratesWithTheTagsOfEachPage() {
        Kernel k = owner();
        ok(k.migrate.isolate(4));
        ok(k.pmd.unmap(0, FIRST));
        k.checkRep();
        assertThat(k.view().mapcount(4)).isZero();
        ok(k.migrate.copy(4, 8));
        ok(k.migrate.move(4, /* busy= */ false));
        ok(k.pmd.remap(0, FIRST));
        ok(k.migrate.finish(4));
        assertThat(k.view().beginsPmdMapping(0, FIRST))
                .as("va %d is mapped by a PMD", FIRST)
                .isTrue();
        assertThat(k.view().isFree(4)).as("page frame 4 is free").isTrue();
        readsBack(k, 0, FIRST);
    }

    @Test
    void aFrozenPmdIsSplitWithItsFolio() {
        Kernel k = owner();
        ok(k.migrate.isolate(4));
        ok(k.pmd.split(0, FIRST, /* freeze= */ true));
        ok(k.split.split(4, /* busy= */ false, 0, /* uneven= */ false));
        for (int i = 0; i < 4; i++) {
            ok(k.migrate.remap(0, FIRST + i));
            ok(k.migrate.finish(4 + i));
        }
        readsBack(k, 0, FIRST);
        assertThat(k.view().order(5)).isZero();
    }

    @Test
    void aSnapshotPreservesPmdMappings() {
        Kernel k = owner();
        Snapshot huge = k.snapshot();
        ok(k.pmd.split(0, FIRST, /* freeze= */ false));
        assertThat(k.snapshot()).isNotEqualTo(huge);
        k.restore(huge);
        assertThat(k.view().beginsPmdMapping(0, FIRST))
                .as("va %d is mapped by a PMD", FIRST)
                .isTrue();
        readsBack(k, 0, FIRST);
    }
}
