package dev.pagetwin.impl.arch.contpte;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.Prot;
import org.junit.jupiter.api.Test;

/** The access flag in folded blocks: where it is noted, where it is found, and that blocks stay folded. */
class ContpteAgeTest {
    private static final Geometry BLOCKS_OF_TWO = new Geometry(1, 4, 4, 1, 1, 0, 2, 1, 2);

    private PageTables tables;

    private final Paths paths = Paths.REFERENCE.with(PageTables.class, core -> {
        tables = new ContpteTables(core.geometry, core.frames, core.arch);
        return tables;
    });
    private final Kernel k = new Kernel(
            BLOCKS_OF_TWO, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags(), paths);

    private void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
        k.checkRep();
    }

    /** Maps a folio over both blocks, and clears its access flags. */
    private void old() {
        ok(k.mmap.mmap(0, 0, 4, Prot.RW, true));
        ok(k.large.fault(0, 0, 2, 0));
        ok(k.age.reference(0, 1));
    }

    private String raw() {
        StringBuilder flags = new StringBuilder();
        for (int va = 0; va < 4; va++) {
            long word = tables.words()[va];
            flags.append(PteCodec.isCont(word) ? "c" : "-").append(PteCodec.isYoung(word) ? "y" : "-");
        }
        return flags.toString();
    }

    private String accessFlags() {
        StringBuilder flags = new StringBuilder();
        for (int va = 0; va < 4; va++) {
            flags.append(PteCodec.isYoung(k.view().pte(0, va)) ? "y" : "-");
        }
        return flags.toString();
    }

    @Test
    void reclaimClearsTheFlagInAllPtesAndUnfoldsNone() {
        old();
        assertThat(raw()).isEqualTo("c-c-c-c-");
        assertThat(k.view().pteDirty(0, 0)).as("the PTE at va 0 is dirty").isTrue();
    }

    @Test
    void hardwareMarksOnePteAndTheBlockIsYoung() {
        old();
        ok(k.age.touch(0, 1));
        assertThat(raw()).isEqualTo("c-cyc-c-");
        assertThat(accessFlags()).isEqualTo("yy--");
        ok(k.age.touch(0, 0));
        assertThat(raw()).as("by the translation of the block").isEqualTo("c-cyc-c-");
    }

    @Test
    void aStoreMarksItsOwnPte() {
        old();
        ok(k.age.touch(0, 1));
        ok(k.store.store(0, 0, 0));
        assertThat(raw()).isEqualTo("cycyc-c-");
    }

    @Test
    void aDeviceGetsTheFlagInAllPtes() {
        old();
        ok(k.smmu.touch(0, 0));
        assertThat(raw()).isEqualTo("cycyc-c-");
        ok(k.smmu.touch(0, 0));
        assertThat(raw()).isEqualTo("cycyc-c-");
    }

    @Test
    void unfoldingKeepsTheAccessFlag() {
        old();
        ok(k.age.touch(0, 1));
        ok(k.mprotect.mprotect(0, 0, 1, Prot.RO, true));
        ok(k.mprotect.changePte(0));
        assertThat(raw()).isEqualTo("-y-yc-c-");
    }

    @Test
    void aBlockIsFoldedThoughItsPtesDifferInAge() {
        old();
        ok(k.mprotect.mprotect(0, 0, 2, Prot.RO, true));
        ok(k.mprotect.changePte(0));
        assertThat(raw()).isEqualTo("----c-c-");
        ok(k.age.touch(0, 0));
        assertThat(raw()).isEqualTo("-y--c-c-");
        ok(k.mprotect.changePte(0));
        assertThat(raw()).isEqualTo("cycyc-c-");
    }

    @Test
    void madviseClearsTheFlagAndKeepsARacingWrite() {
        old();
        ok(k.batch.free(0, 0));
        ok(k.age.touch(0, 1));
        assertThat(k.view().pteDirty(0, 2)).as("the PTE at va 2 is dirty").isFalse();
        ok(k.age.cold(0, 0, /* races= */ true));
        assertThat(raw()).isEqualTo("c-c-c-c-");
        assertThat(k.view().pteDirty(0, 0)).as("the PTE at va 0 is dirty").isTrue();
        assertThat(k.view().pteDirty(0, 2)).as("the PTE at va 2 is dirty").isFalse();
    }

    @Test
    void aBatchIsYoungIfOnePteIs() {
        old();
        ok(k.age.touch(0, 3));
        assertThat(PteCodec.isYoung(tables.getAndClearAll(0, 0, 4)))
                .as("the PTE is young")
                .isTrue();
    }
}
