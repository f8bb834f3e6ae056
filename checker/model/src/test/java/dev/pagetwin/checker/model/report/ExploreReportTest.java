package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExploreReportTest {
    private static final Preset UNMAP = Objects.requireNonNull(Presets.named("tiny-unmap"));

    private static ExploreReport report(Preset preset, boolean strict, int depth) throws IOException {
        ExplorationSettings question = ExplorationSettings.wholePreset(preset, null, /* symmetry= */ true)
                .withDepthLimit(depth);
        ExplorationResult row = Exploration.run(question, Options.defaults());
        return new ExploreReport(
                "the specification alone", List.of(), strict, List.of(row), null, null, List.of(), List.of());
    }

    /** A preset that enables the later steps of swapoff, but not swapoff itself. */
    private static Preset boastful() {
        Set<String> frozen = new HashSet<>(UNMAP.disabled());
        frozen.removeAll(Set.of("swapon", "swapoff.finish"));
        return new Preset("tiny-boast", "claims more than happens", UNMAP.bounds(), frozen);
    }

    @Test
    @Tag("slow")
    void anEnabledOperationThatNeverRunsIsInconclusive() throws IOException {
        ExploreReport report = report(boastful(), /* strict= */ true, ExplorationSettings.NO_DEPTH_LIMIT);
        assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(report.verdictSentence())
                .isEqualTo("INCONCLUSIVE: tiny-boast, enabled but never run: swapoff.finish, swapon");
        assertThat(report.coverage().neverReached()).contains("swapoff.finish", "swapon");
    }

    @Test
    @Tag("slow")
    void aBugHuntRequiresNoCoverage() throws IOException {
        assertThat(report(boastful(), /* strict= */ false, ExplorationSettings.NO_DEPTH_LIMIT)
                        .verdict())
                .isEqualTo(Verdict.PASS);
    }

    @Test
    void depthLimitDoesNotCountAsUnreachableOperations() throws IOException {
        ExploreReport report = report(boastful(), /* strict= */ true, 3);
        assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(report.verdictSentence()).isEqualTo("INCONCLUSIVE: tiny-boast, the depth of 3 steps was reached");
    }

    @Test
    @Tag("slow")
    void listsCoverageGaps() throws IOException {
        ExploreReport report = report(UNMAP, /* strict= */ true, ExplorationSettings.NO_DEPTH_LIMIT);
        assertThat(report.verdict()).isEqualTo(Verdict.PASS);
        assertThat(report.coverage().rejectionsNeverGiven())
                .contains("fault not-permitted", "munmap out-of-range")
                .doesNotContain("exit last-mm", "swapon swap-not-off");
        assertThat(String.join("\n", report.verboseLines()))
                .contains("arguments never taken  tiny-unmap: reclaim.writeback tagalloc=fails");
        JsonObject preset = Json.of(report.json())
                .getAsJsonObject()
                .getAsJsonArray("presets")
                .get(0)
                .getAsJsonObject();
        JsonObject never = preset.getAsJsonObject("neverReached");
        assertThat(never.getAsJsonArray("operations")).isEmpty();
        assertThat(never.getAsJsonArray("arguments")).hasToString("[\"reclaim.writeback tagalloc=fails\"]");
        assertThat(never.getAsJsonArray("preconditions").toString()).doesNotContain("FlagAfterTags");
        assertThat(never.getAsJsonArray("races").toString()).contains("copying with swapoff");
        assertThat(never.getAsJsonArray("rejections").size())
                .isEqualTo(report.coverage().rejectionsNeverGiven().size());
    }

    @Test
    void aTwinWhosePagesInSwapNeverDifferIsInconclusive() throws IOException {
        Preset twin = Presets.get("wide-2slots-zap+adi");
        assertThat(report(twin, /* strict= */ false, ExplorationSettings.NO_DEPTH_LIMIT)
                        .verdict())
                .isEqualTo(Verdict.PASS);
        Set<String> frozen = new HashSet<>(twin.disabled());
        frozen.add("stg");
        Preset equalPages = new Preset(twin.name(), "equal pages", twin.bounds(), frozen);
        assertThat(report(equalPages, /* strict= */ false, ExplorationSettings.NO_DEPTH_LIMIT)
                        .verdictSentence())
                .isEqualTo("INCONCLUSIVE: wide-2slots-zap+adi, it never had two pages in swap at once");
    }

    @ParameterizedTest
    @CsvSource({
        "wide-2slots-mremap+adi, mremap+adi, two pages in swap at once",
        "wide-3mms-fork+thp, fork+thp, three live processes"
    })
    void aTwinWithTheBoundsOfItsOriginalIsInconclusive(String twin, String original, String goal) throws IOException {
        Preset narrow = Presets.get(twin).withBounds(Presets.get(original).bounds());
        assertThat(report(narrow, /* strict= */ false, ExplorationSettings.NO_DEPTH_LIMIT)
                        .verdictSentence())
                .isEqualTo("INCONCLUSIVE: " + twin + ", it never had " + goal);
    }

    @Test
    void featuresThatNeverMeetAreInconclusive() throws IOException {
        Preset whole = Presets.get("zap+swapoff");
        assertThat(report(whole, /* strict= */ false, ExplorationSettings.NO_DEPTH_LIMIT)
                        .verdict())
                .isEqualTo(Verdict.PASS);
        Set<String> frozen = new HashSet<>(whole.disabled());
        frozen.add("reclaim.add-to-swap");
        ExploreReport report = report(
                new Preset(whole.name(), "nothing in swap", whole.bounds(), frozen),
                /* strict= */ false,
                ExplorationSettings.NO_DEPTH_LIMIT);
        assertThat(report.verdictSentence())
                .isEqualTo("INCONCLUSIVE: zap+swapoff, its features never acted on the same page");
        ExploreTable table = new ExploreTable(report.requiresEveryOperation());
        report.searches().forEach(table::add);
        assertThat(table.text(report.presetsNotSearched()))
                .endsWith("\t0\tINCONCLUSIVE: its features never acted on the same page\n");
    }
}
