package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Both searches judge tag storage by the dirty lines at a change of use, whenever the design cleans them. */
@Tag("slow")
class CacheMaintenanceTest {
    private static final Preset PRESET = Presets.get("tag-storage+zap");
    private static final String PROMISE = "CachesAreCleanAtChangeOfUse";

    private static Design design(String name) throws DesignException, ClassNotFoundException {
        return UserDesign.of(Class.forName("outside.CacheDesigns$" + name));
    }

    private static ExplorationResult explore(Design design) throws IOException {
        return Exploration.run(
                ExplorationSettings.wholePreset(PRESET, design, /* symmetry= */ true)
                        .withCompare(Compare.REFINEMENT),
                Options.defaults());
    }

    private static RandomSearch.FailingRun search(Design design, int steps) {
        RunSchedule schedule = new RunSchedule(design, Compare.REFINEMENT, List.of(PRESET), List.of());
        return new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, Limit.ofSteps(steps), Progress.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"AtChangeOfUse", "TakesThenCleans", "SkipsUntaggedPages", "AtReclaim", "WhenDataIsFreed"})
    void anyTimeBetweenTheLastWriteAndTheChangeOfUsePasses(String name) throws Exception {
        Design design = design(name);
        assertThat(search(design, 2_000)).isNull();
        assertThat(explore(design).isExhausted()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ReclaimCleansAPart",
                "OnlyTheLastPage",
                "TagsBeforeTheirWrite",
                "ReleasesThenCleans",
                "OnlyAtBoot",
                "DataBeforeItsWrite"
            })
    void cleaningAPartOrTooEarlyOrTooLateFails(String name) throws Exception {
        Design design = design(name);
        assertThat(search(design, 100_000).divergence().broken()).containsExactly(PROMISE);
        assertThat(Run.of(
                                PRESET.bounds(),
                                design,
                                Compare.REFINEMENT,
                                explore(design).failingSteps())
                        .divergence()
                        .broken())
                .containsExactly(PROMISE);
    }
}
