package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explain.ShortestRunProof;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Exhaustive search reproduces every seeded bug that is reachable in a tiny preset. */
@Tag("slow")
class BugsExploredTest {
    static Stream<SeededBug> tiny() {
        return SeededBugs.ALL.stream().filter(bug -> preset(bug).isTiny() && bug.compare() == Compare.STATE);
    }

    static Preset preset(SeededBug bug) {
        return Objects.requireNonNull(Presets.named(bug.preset()));
    }

    @ParameterizedTest
    @MethodSource("tiny")
    void aBugIsFoundInAsManyStepsAsTheCatalogueSays(SeededBug bug) throws IOException {
        Run again = Run.of(preset(bug).bounds(), bug.design(), Compare.STATE, found(bug));
        assertThat(again.ops()).hasSize(bug.shortest());
        assertThat(bug.isShownBy(again.divergence())).isTrue();
    }

    /** The shortest run that shows the bug; the catalogue says how long it is. */
    static List<Op> found(SeededBug bug) throws IOException {
        int steps = bug.shortest();
        boolean races = Files.readString(bug.file()).contains(" race=");
        ExplorationSettings question = ExplorationSettings.wholePreset(
                        races ? preset(bug) : preset(bug).withoutRaces(),
                        bug.design(),
                        bug.design().addsOnlyTagsPerSlot())
                .withWantedFailures(bug::isShownBy)
                .withDepthLimit(steps);
        List<Op> failing = Exploration.run(question, Options.defaults()).failingSteps();
        assertThat(failing).as(bug.id()).isNotNull().hasSize(steps);
        return Objects.requireNonNull(failing);
    }

    @Test
    void symmetryDoesNotLengthenCounterexamples() throws IOException {
        for (String id : List.of("cow-reuses-shared-page", "free-keeps-flag", "failed-save-leaks-tags")) {
            SeededBug bug = Objects.requireNonNull(SeededBugs.named(id));
            ExplorationSettings off = ExplorationSettings.wholePreset(preset(bug), bug.design(), /* symmetry= */ false)
                    .withWantedFailures(bug::isShownBy);
            assertThat(Exploration.run(off, Options.defaults()).failingSteps())
                    .as(id)
                    .hasSize(bug.shortest());
        }
    }

    @ParameterizedTest
    @CsvSource({"fork-keeps-write, true", "zap-forgets-saved-tags, false"})
    void aProofUsesSymmetryOnlyIfTheDesignSavesTagsBySlot(String id, boolean usesSymmetry) throws Exception {
        SeededBug bug = Objects.requireNonNull(SeededBugs.named(id));
        Counterexample cex = Counterexamples.parse(id, Files.readString(bug.file()));
        ExplorationSettings search = new ShortestRunProof(cex, bug.design()).searchForShorterRun();
        assertThat(search.symmetry()).isEqualTo(usesSymmetry);
    }

    @Test
    void aCounterexampleIsProvenShortestOrShortened() throws IOException {
        SeededBug bug = Objects.requireNonNull(SeededBugs.named("fork-keeps-write"));
        List<Op> failing = Objects.requireNonNull(Exploration.run(
                        ExplorationSettings.wholePreset(preset(bug), bug.design(), /* symmetry= */ true)
                                .withWantedFailures(bug::isShownBy),
                        Options.defaults())
                .failingSteps());
        Counterexample shortest =
                ExhaustiveTraceSimplifier.toCounterexample(bug.design(), Compare.STATE, bug, preset(bug), failing);
        assertThat(shortest.minimal().text()).isEqualTo(bug.shortest() + " steps, shortest possible");
        assertThat(bug.isShownBy(shortest.divergence())).isTrue();
        ShortestRunProof proof = new ShortestRunProof(shortest, bug.design());
        ExplorationResult answer = Exploration.run(proof.searchForShorterRun(), Options.defaults());
        assertThat(answer.failingSteps()).isNull();
        assertThat(proof.shortestCounterexample(answer)).isEqualTo(shortest);
        Set<Op> alphabet = new HashSet<>();
        preset(bug).alphabet().forEach(alphabet::addAll);
        assertThat(alphabet).containsAll(shortest.ops());
    }

    @Test
    void aTraceIsSimplifiedWithinItsPreset() throws IOException {
        SeededBug bug = Objects.requireNonNull(SeededBugs.named("fork-keeps-write"));
        Preset whole = Presets.get("fork+zap");
        Set<String> frozen = new HashSet<>(whole.disabled());
        frozen.add("fault page=p0");
        Preset preset = new Preset(whole.name(), "not the simplest frame", whole.bounds(), whole.paths(), frozen);
        List<Op> failing = Exploration.run(
                        ExplorationSettings.wholePreset(preset, bug.design(), /* symmetry= */ false),
                        Options.defaults())
                .failingSteps();

        assertThat(ExhaustiveTraceSimplifier.toCounterexample(bug.design(), Compare.STATE, null, preset, failing)
                        .ops())
                .isSubsetOf(preset.alphabet().stream().flatMap(List::stream).toList());
    }
}
