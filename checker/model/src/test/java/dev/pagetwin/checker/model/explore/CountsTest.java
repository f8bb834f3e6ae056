package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Repeats rows of the committed table; the larger ones are in {@link CountsLargeTest}. A count that changes is a change
 * of the specification, of the reference or of a preset.
 */
class CountsTest {
    /** The hand-written presets that have final states, since their first process can neither unmap nor exit. */
    private static final Map<String, Long> FINAL_STATES = Map.of("tiny-contpte-swap-cache", 48L);

    ExplorationResult explored(String name, @Nullable Design design, boolean symmetry, Options options)
            throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named(name));
        return Exploration.run(ExplorationSettings.wholePreset(preset, design, symmetry), options);
    }

    static void check(ExplorationResult explored, long states, long transitions, int depth) {
        SearchResult outcome = explored.outcome();
        assertThat(outcome.status()).isEqualTo(SearchResult.Status.EXHAUSTED);
        assertThat(explored.failingSteps()).isNull();
        assertThat(List.of(outcome.distinctStates(), outcome.transitions(), (long) explored.depth()))
                .as("states, transitions, depth")
                .containsExactly(states, transitions, (long) depth);
        assertThat(explored.provesProgress()).as("progress").isTrue();
        // A generated preset without munmap has final states: all is written, and no frame is free.
        // So has one with blocks of 16, which cannot afford the ranges of munmap, and each of the family bulk.
        Preset preset = explored.settings().preset();
        boolean handWritten = preset.features().isEmpty();
        boolean hasMunmap = preset.operations().contains("munmap");
        if ((handWritten && !preset.triesBulkCalls() || hasMunmap)
                && preset.bounds().cont() < 16) {
            assertThat(explored.stuckStates())
                    .as("stuck states")
                    .isEqualTo(FINAL_STATES.getOrDefault(preset.name(), 0L));
        }
        assertThat(explored.operationsNeverTaken())
                .as("left in but never taken")
                .isEmpty();
        assertThat(explored.countsByRejection().keySet())
                .as("reasons that kinds declare")
                .containsAll(rejectionsGiven(explored));
    }

    /** The rejections that were given, declared or not. */
    private static List<String> rejectionsGiven(ExplorationResult explored) {
        String group = "rejected ";
        return explored.coverageCounts().entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(group) && entry.getValue() > 0)
                .map(entry -> entry.getKey().substring(group.length()))
                .toList();
    }

    void check(TableRow row) throws IOException {
        ExplorationResult explored =
                explored(row.preset(), Designs.reference(), /* symmetry= */ true, Options.defaults());
        check(explored, row.states(), row.transitions(), row.depth());
        assertThat(explored.statesWithFeaturesTogether())
                .as("states in which the features meet")
                .isEqualTo(row.together());
        if (row.isWide()) {
            assertThat(explored.statesMeetingWideningGoal())
                    .as("states with two pages in swap, or with three processes")
                    .isPositive();
        }
    }

    @Test
    void theTableHasEveryPresetWithItsBounds() throws IOException {
        List<TableRow> rows = TableRow.read();
        assertThat(rows)
                .map(row -> row.preset() + " " + row.bounds())
                .isEqualTo(Presets.modelChecked().stream()
                        .map(preset -> preset.name() + " " + CexPrinter.formatBounds(preset.bounds()))
                        .toList());
        assertThat(rows).map(TableRow::result).containsOnly("exhausted");
    }

    @Test
    void theManualCountsThePresets() throws IOException {
        Path root = Path.of(System.getProperty("pagetwin.root"));
        int searches = Presets.modelChecked().size();
        assertThat(Files.readString(root.resolve("README.md"))).contains("The " + searches + " searches");
        String page = Files.readString(root.resolve("checker/docs/model-checking.md"));
        assertThat(page)
                .contains(searches + " small machines")
                .contains("each of the other " + Features.incompatiblePairs().size() + " |");
        for (String family : List.of("pairs", "triples", "tiny", "wide", "bulk")) {
            assertThat(page)
                    .contains("| `" + family + "` | " + Presets.members(family).size() + " |");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mremap+swapoff", "contpte+zap", "tag-storage+fork"})
    @Tag("slow")
    void theReferenceAgreesInOnePairOfEachSubject(String name) throws IOException {
        check(TableRow.of(name));
    }

    static Stream<TableRow> rowsOfCi() throws IOException {
        return TableRow.read().stream().filter(TableRow::runsInCi);
    }

    @ParameterizedTest
    @MethodSource("rowsOfCi")
    @Tag("slow")
    void theReferenceAgreesInEveryState(TableRow row) throws IOException {
        check(row);
    }

    @ParameterizedTest
    @CsvSource({"swap+migration+shmem, 6068, 34850, 25"})
    @Tag("slow")
    void theReferenceAgreesInEveryStateWithoutSymmetry(String name, long states, long transitions, int depth)
            throws IOException {
        check(
                explored(name, Designs.reference(), /* symmetry= */ false, Options.defaults()),
                states,
                transitions,
                depth);
    }

    @ParameterizedTest
    @CsvSource({"zap+collapse, 4404, 29556, 17", "migration+thp, 5370, 56174, 18"})
    @Tag("slow")
    void contpteAgreesInEveryState(String name, long states, long transitions, int depth) throws IOException {
        check(
                explored(name, ContpteDesign.MERGED, /* symmetry= */ false, Options.defaults()),
                states,
                transitions,
                depth);
    }

    @ParameterizedTest
    @CsvSource({
        "contpte+mremap+mprotect, 1204, 7213, 19",
        "contpte+fork, 23010, 310066, 28",
        "tiny-contpte-blocks, 14211, 151904, 28",
        "tiny-contpte-mprotect, 24064, 177605, 19"
    })
    @Tag("slow")
    void perPteVariantAgreesInEveryState(String name, long states, long transitions, int depth) throws IOException {
        check(
                explored(name, ContpteDesign.PER_PAGE, /* symmetry= */ false, Options.defaults()),
                states,
                transitions,
                depth);
    }

    @ParameterizedTest
    @CsvSource({
        "mremap+adi, 1434, 9581, 19",
        "migration+adi, 8788, 59812, 24",
        "mprotect+adi, 1368, 9181, 17",
        "adi+shmem, 288, 1432, 16",
        "adi+pin, 1008, 7186, 20"
    })
    @Tag("slow")
    void repairedAdiAgreesInEveryState(String name, long states, long transitions, int depth) throws IOException {
        Design repaired = AdiDesign.REPAIRED;
        check(explored(name, repaired, repaired.addsOnlyTagsPerSlot(), Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-swap, 40947, 347699, 33",
        "tiny-unmap, 18228, 197931, 30",
        "tiny-adi-shmem, 17805, 208957, 30",
    })
    @Tag("slow")
    void theSpecificationAloneHolds(String name, long states, long transitions, int depth) throws IOException {
        check(explored(name, null, /* symmetry= */ true, Options.defaults()), states, transitions, depth);
    }

    @Test
    @Tag("slow")
    void theNumberOfWorkersChangesNoCount() throws IOException {
        Options oneWorker = Options.defaults().withWorkers(1);
        ExplorationResult single = explored("tiny-unmap", Designs.reference(), /* symmetry= */ true, oneWorker);
        for (int workers : new int[] {2, 5}) {
            ExplorationResult other = explored(
                    "tiny-unmap",
                    Designs.reference(),
                    /* symmetry= */ true,
                    Options.defaults().withWorkers(workers));
            check(other, 23750, 252294, 30);
            assertThat(other.outcome().newStatesByDepth())
                    .isEqualTo(single.outcome().newStatesByDepth());
            assertThat(other.coverageCounts()).isEqualTo(single.coverageCounts());
            assertThat(other.countsByOperation()).isEqualTo(single.countsByOperation());
        }
    }

    @Test
    void stopsAtTheDepthLimitAndReportsIt() throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named("tiny-unmap"));
        ExplorationResult cut = Exploration.run(
                ExplorationSettings.wholePreset(preset, Designs.reference(), /* symmetry= */ true)
                        .withDepthLimit(5),
                Options.defaults());
        assertThat(cut.depth()).isEqualTo(5);
        assertThat(cut.isExhausted()).isFalse();
        assertThat(cut.statesAtDepthLimit())
                .isEqualTo(cut.outcome().newStatesByDepth().get(5))
                .isPositive();
    }

    @Test
    @Tag("slow")
    void reachesEnabledOperationsAndPreconditions() throws IOException {
        ExplorationResult fork =
                explored("swap+fork+zap", Designs.reference(), /* symmetry= */ true, Options.defaults());
        assertThat(fork.countsByOperation())
                .containsKeys("fork", "fork.copy-pte")
                .doesNotContainKey("swapoff");
        assertThat(fork.countsByOperation().get("fork.copy-pte")).isPositive();
        assertThat(fork.coverageCounts().get("precondition NoLostTags")).isPositive();
        assertThat(fork.coverageCounts().get("precondition FlagAfterTags")).isPositive();
        assertThat(fork.coverageCounts().get("precondition ContpteBlockIsWhole"))
                .isZero();
        assertThat(fork.coverageCounts().get("race swapping-in with swapping-in"))
                .isPositive();
        assertThat(fork.coverageCounts().get("race copying with swapoff")).isZero();
        assertThat(fork.coverageCounts().get("rejected fork mm-exists")).isPositive();
        assertThat(fork.coverageCounts()).doesNotContainKey("rejected store out-of-range");
    }
}
