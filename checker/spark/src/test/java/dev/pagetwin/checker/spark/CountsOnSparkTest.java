package dev.pagetwin.checker.spark;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModel;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs searches on Spark and on threads, and compares full results, including traces. */
class CountsOnSparkTest {
    private static final DesignName REFERENCE =
            new DesignName(null, Designs.reference().name(), List.of());
    private static final int ONE_BUG_IN = 6;

    private static LocalSpark localSpark = new LocalSpark(0);

    @AfterAll
    static void close() throws IOException {
        localSpark.close();
    }

    private static PairModelSource recipe(ExplorationSettings question, @Nullable String bugId) {
        Design design = question.design();
        DesignName name;
        if (design == null) {
            name = null;
        } else if (bugId == null) {
            name = new DesignName(null, design.name(), List.of());
        } else {
            name = new DesignName(bugId, "", List.of());
        }
        return new PairModelSource(
                question.preset().name(),
                name,
                REFERENCE,
                question.symmetry(),
                question.depth(),
                question.maxStates(),
                bugId);
    }

    private static ExplorationResult answer(ExplorationSettings question, @Nullable String bugId, SearchCluster cluster)
            throws IOException {
        PairModelSource recipe = recipe(question, bugId);
        assertThat(recipe.model().name()).isEqualTo(new PairModel(question).name());
        return Exploration.run(question, Options.defaults(), (_, _) -> cluster.explore(recipe, ProgressListener.NONE));
    }

    /** Swap, a large folio, contpte with its races, tag storage with its symmetry, and the specification alone. */
    @ParameterizedTest
    @CsvSource({
        "swap+fork, true",
        "swap+thp, true",
        "contpte+mremap, true",
        "tag-storage+fork, true",
        "tiny-shmem-mremap, false"
    })
    void aPresetHasTheSameCountsAsLocally(String preset, boolean withReference) throws IOException {
        ExplorationSettings question = ExplorationSettings.wholePreset(
                Presets.get(preset), withReference ? Designs.reference() : null, /* symmetry= */ true);
        ExplorationResult spark = answer(question, null, localSpark.cluster());
        assertThat(spark.isExhausted()).isTrue();
        assertThat(spark.outcome())
                .hasToString(
                        Exploration.run(question, Options.defaults()).outcome().toString());
    }

    @Test
    void theNumberOfShardsChangesNoCount() throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named("tiny-unmap"));
        ExplorationSettings question =
                ExplorationSettings.wholePreset(preset, Designs.reference(), /* symmetry= */ true);
        String local = Exploration.run(question, Options.defaults()).outcome().toString();
        localSpark.close();
        for (int shards : new int[] {1, 2, 5}) {
            try (LocalSpark other = new LocalSpark(shards)) {
                assertThat(answer(question, null, other.cluster()).outcome())
                        .as(shards + " shards")
                        .hasToString(local);
            }
        }
    }

    @Test
    void aDeadlockHasTheSameTraceAsLocally() throws IOException {
        SeededBug bug = Objects.requireNonNull(SeededBugs.named("migration-waits-for-swap-fault"));
        ExplorationSettings question = ExplorationSettings.wholePreset(
                        Presets.get(bug.preset()), bug.design(), /* symmetry= */ true)
                .withWantedFailures(bug::isShownBy)
                .withDepthLimit(bug.shortest() + 4);
        ExplorationResult spark = answer(question, bug.id(), localSpark.cluster());
        assertThat(spark.compareForReplay()).isEqualTo(Compare.PROGRESS);
        assertThat(spark.outcome())
                .hasToString(
                        Exploration.run(question, Options.defaults()).outcome().toString());
    }

    static Stream<SeededBug> someBugs() {
        List<SeededBug> tiny = SeededBugs.ALL.stream()
                .filter(bug -> Presets.get(bug.preset()).isTiny() && bug.compare() == Compare.STATE)
                .toList();
        return IntStream.range(0, tiny.size()).filter(i -> i % ONE_BUG_IN == 0).mapToObj(tiny::get);
    }

    @ParameterizedTest
    @MethodSource("someBugs")
    void aBugHasTheSameTraceAsLocally(SeededBug bug) throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named(bug.preset()));
        ExplorationSettings question = ExplorationSettings.wholePreset(preset, bug.design(), /* symmetry= */ true)
                .withWantedFailures(bug::isShownBy)
                .withDepthLimit(bug.shortest());
        ExplorationResult local = Exploration.run(question, Options.defaults());
        ExplorationResult spark = answer(question, bug.id(), localSpark.cluster());
        assertThat(spark.failingSteps()).hasSize(bug.shortest()).isEqualTo(local.failingSteps());
        assertThat(spark.outcome()).hasToString(local.outcome().toString());
    }
}
