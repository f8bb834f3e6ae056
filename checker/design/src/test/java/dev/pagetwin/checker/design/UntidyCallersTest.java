package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import outside.TagDesigns;
import outside.UntidyDesigns;

/** A hook gets what Linux would pass, and a frame never holds the right tags by luck. */
class UntidyCallersTest {
    private static Design design(String name) throws Exception {
        return UserDesign.load(
                "outside.UntidyDesigns$" + name,
                UserDesign.of(UntidyDesigns.Batches.class, List.of()).classpath());
    }

    private static Divergence failureOf(Design design, String steps) throws Exception {
        return CompiledDesigns.take(design, Compare.REFINEMENT, steps).divergence();
    }

    @ParameterizedTest
    @CsvSource({"0, p0", "7, p0", "14, p0", "14, p1", "15, p0", "15, p1"})
    void tagsThatAreNotRestoredAreWrongInAnyFrame(int tag, String frame) throws Exception {
        String steps = "bounds tags=16; " + CompiledDesigns.SWAP_OUT.replace("tag=7", "tag=" + tag)
                + "; swapoff; readahead page=" + frame + "; unuse";
        assertThat(failureOf(design("RestoresNothing"), steps).broken()).contains("ProgramReadsItsTags");
        assertThat(failureOf(UserDesign.of(TagDesigns.Plain.class), steps)).isNull();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 14, 15})
    void tagsThatAreNotCopiedAreWrong(int tag) throws Exception {
        String steps = "bounds tags=16; mmap mte=yes; fault; stg tag=" + tag + "; fork; finish; cow.copy; finish";
        assertThat(failureOf(design("CopiesNothing"), steps)).isNotNull();
        assertThat(failureOf(UserDesign.of(TagDesigns.Plain.class), steps)).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mremap va=v0 len=4 to=v9; batch.move",
                "mprotect va=v0 len=4 prot=none; batch.protect",
                "fork; batch.fork"
            })
    void aBatchStillHasTheContiguousBit(String call) throws Exception {
        String steps = "bounds cont=4; mmap va=v0 len=4; large.fault va=v0 order=2; " + call + "; finish";
        assertThat(failureOf(design("ExpectsNoCont"), steps)).isNotNull();
        assertThat(failureOf(design("Batches"), steps)).isNull();
    }

    @Test
    void aFaultStillHasTheContiguousBit() throws Exception {
        String steps = "bounds cont=4; mmap va=v0 len=4; large.fault va=v0 order=2; fork; batch.fork; finish;"
                + " exit mm=A; finish; large-reuse mm=B va=v1";
        assertThat(failureOf(design("KeepsContInAFault"), steps)).isNotNull();
        assertThat(failureOf(design("Batches"), steps)).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "KeepsCont, moved-folio, true",
        "AlignsToAtMost(16), moved-folio, true",
        "AlignsToAtMost(64), moved-folio, true",
        "Batches, moved-folio, false",
        "AsksOnlyTheVma, page-copies, true",
        "SkipsLazyFree, page-states, true",
        "Batches, page-states, false"
    })
    @Tag("slow")
    void theExhaustiveRunsJudgeItWithoutASeed(String name, String preset, boolean fails) throws Exception {
        Design design = design(name);
        boolean hasFailed = false;
        for (ExhaustiveRun cases : ExhaustiveRun.all(design)) {
            if (!hasFailed && cases.preset().name().equals(preset)) {
                LiveRun run = LiveRun.boot(cases.preset().bounds(), design, Compare.REFINEMENT);
                cases.run(run);
                hasFailed = run.hasFailed();
            }
        }
        assertThat(hasFailed).isEqualTo(fails);
    }
}
