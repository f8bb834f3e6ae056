package dev.pagetwin.checker.model.explore.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.check.CoreCheck;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The core specification keeps its invariants in every state. */
class CoreSearchTest {
    private static SearchResult exhaust(Bounds size) {
        SearchResult result = new Search(new CoreModel(size), Options.defaults()).run();
        assertThat(result.status()).isEqualTo(SearchResult.Status.EXHAUSTED);
        return result;
    }

    @Test
    void theSizesOfCheckTakeEveryStep() {
        Set<String> taken = new HashSet<>();
        List<Long> states = new ArrayList<>();
        for (Bounds size : CoreCheck.SIZES) {
            SearchResult result = exhaust(size);
            states.add(result.distinct());
            result.actions().stream()
                    .filter(action -> action.taken() > 0)
                    .forEach(action -> taken.add(action.action().replaceFirst("\\(.*", "")));
        }
        assertThat(states).containsExactly(13_167L, 9_723L);
        assertThat(taken)
                .hasSameElementsAs(CoreStep.all(CoreCheck.SIZES.get(0)).stream()
                        .map(CoreStep::name)
                        .toList());
    }

    @Test
    @Tag("nightly")
    void holdsWithTwoProcessesOfTwoPages() {
        assertThat(exhaust(new Bounds(2, 2, 2, 2, 1, 2, 1, Profile.DEFAULT)).distinct())
                .isEqualTo(333_711);
    }

    /** A step must have a row, and a row must not name a step that the core lacks. */
    @Test
    void theTableNamesExactlyTheStepsOfTheCore() {
        assertThat(Ops.KINDS.stream()
                        .flatMap(kind -> CoreTable.sequencesOf(kind.name()).stream())
                        .flatMap(List::stream))
                .hasSameElementsAs(CoreStep.all(CoreCheck.SIZES.get(0)).stream()
                        .map(CoreStep::name)
                        .toList());
    }

    @Test
    void theCoreIsOneShortFile() throws IOException {
        assertThat(Files.readAllLines(CoreMistakesTest.source("core/TaggedSwap")))
                .hasSizeLessThanOrEqualTo(250);
    }
}
