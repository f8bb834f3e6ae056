package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.code.LeftoverSighting;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A query answers for the fields that it reads, and is asked only while those are valid. */
class FieldsOfQueriesTest {
    private static Design design(String name) throws Exception {
        return LeakVerdictTest.design("QueryDesigns$" + name);
    }

    private static LiveRun swapOutAndCleanUp(Design design) throws Exception {
        LiveRun run = CompiledDesigns.take(design, Compare.REFINEMENT, CompiledDesigns.SWAP_OUT);
        Cleanup.appendTo(run);
        return run;
    }

    private static ExplorationResult explore(Design design) {
        return Exploration.run(
                ExplorationSettings.wholePreset(Presets.get("swap+zap"), design, /* symmetry= */ false)
                        .withCompare(Compare.REFINEMENT),
                Options.defaults());
    }

    @ParameterizedTest
    @CsvSource({"IgnoresQuota, quota", "ReadsNamesake, quota", "PoolCountsTwice, pool.lent"})
    void aFieldThatLeakedTagsDoesNotReadIsComparedWithBoot(String name, String field) throws Exception {
        Design design = design(name);
        assertThat(swapOutAndCleanUp(design).divergence()).isNull();
        assertThat(design.scope().untestedParts())
                .singleElement()
                .asString()
                .startsWith("leaks in " + field + " cannot be judged");
    }

    @Test
    void aFieldOfAPartThatLeakedTagsReadsMayDiffer() throws Exception {
        Design design = design("WithPool");
        assertThat(swapOutAndCleanUp(design).divergence()).isNull();
        assertThat(design.scope().untestedParts()).isEmpty();
    }

    @Test
    void theAdviceHasTheLineOfTheLastWrite() throws Exception {
        Design design = design("WritesThroughAlias");
        LiveRun run = swapOutAndCleanUp(design);
        design.scope().noteRuns(new LeftoverSighting.InRun(run.machine().bounds(), run.ops()));

        List<String> source = Files.readAllLines(Path.of("src/test/java/outside/QueryDesigns.java"));
        long line = 1
                + source.stream()
                        .takeWhile(text -> !text.endsWith("// the last write"))
                        .count();
        assertThat(String.join("\n", design.scope().adviceForUntestedParts()))
                .contains("totals was last written at QueryDesigns.java:" + line + ", in swapInvalidatePage() of step");
    }

    @Test
    void anExhaustiveSearchNamesAndLeavesOutWhatReadsScratchFields() throws Exception {
        Design design = design("AuditsStatistics");
        ExplorationResult search = explore(design);
        assertThat(search.failingSteps()).isNull();
        assertThat(search.isExhausted()).isTrue();
        assertThat(search.settings().designConditions()).containsExactly("Saves");
        assertThat(design.scope().partsLeftOutOfExhaustiveSearch())
                .containsExactly(
                        "@Always Balances, which reads @Scratch adds, releases",
                        "@Sometimes HasReleased, which reads @Scratch releases",
                        "leakedTags, which reads @Scratch adds, releases");
    }

    @Test
    void aSingleRunStillChecksWhatReadsScratchFields() throws Exception {
        assertThat(swapOutAndCleanUp(design("MiscountsStatistics")).divergence().broken())
                .contains("Balances");
    }

    @Test
    void aSavedAndRestoredStateKeepsItsScratchFields() throws Exception {
        LiveRun run = CompiledDesigns.take(design("MiscountsStatistics"), Compare.REFINEMENT, CompiledDesigns.SWAP_OUT);
        assertThat(run.take(new Bulk.Snapshot())).isTrue();
        Cleanup.appendTo(run);
        assertThat(run.divergence().broken()).contains("Balances");
    }

    @Test
    void anExhaustiveSearchChecksAnInvariantThatFillsAScratchBuffer() throws Exception {
        assertThat(explore(design("ChecksInBuffer")).failingSteps()).isNotNull();
    }
}
