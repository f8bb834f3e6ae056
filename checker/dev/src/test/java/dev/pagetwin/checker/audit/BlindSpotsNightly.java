package dev.pagetwin.checker.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.engine.Options;
import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.checker.search.CoveragePoints.Group;
import dev.pagetwin.checker.search.GeneratorCoverage;
import dev.pagetwin.checker.search.pair.CoverageModel;
import dev.pagetwin.checker.search.pair.Question;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The targets of the random search, beside all that an exhaustive search of every tiny preset reaches. */
class BlindSpotsNightly {
    @Test
    void theRandomSearchMeetsItsTargets() throws IOException {
        CoveragePoints met = new CoveragePoints();
        long share = BlindSpots.USUAL_STEPS / Presets.ALL.size() + 1;
        for (Preset preset : Presets.ALL) {
            GeneratorCoverage runs = new GeneratorCoverage(preset);
            runs.run(0, share);
            met.add(runs.spots());
        }
        List<CoverageModel.Reachable> explored = new ArrayList<>();
        for (Preset preset : Presets.family("tiny")) {
            explored.add(CoverageModel.met(preset, Question.ANY, Options.defaults()));
        }
        BlindSpots report = new BlindSpots(Presets.ALL.size(), share * Presets.ALL.size(), 0, met, true, explored);
        assertThat(explored).allMatch(CoverageModel.Reachable::exhausted);
        assertThat(report.missed()).isEmpty();
        for (Group group : Group.values()) {
            assertThat(report.known(group)).as(group.words()).isPositive();
        }
    }
}
