package dev.pagetwin.checker.model.explore.engine.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.peers.MteSwap.Symmetry;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The counts that TLC and SPIN give for the same model. */
public class MteSwapTest {
    protected static final String MEDIUM = "3,2,3,3,2";

    static SearchResult search(String bounds, int bug, Symmetry symmetry) throws IOException {
        MteSwap model = new MteSwap(MteBounds.parse(bounds), bug, symmetry);
        return new Search(model, Options.defaults().withMemory(400L << 20)).run();
    }

    /** The results that every engine must reproduce. */
    protected SearchResult found(String bounds, int bug, Symmetry symmetry) throws IOException {
        return search(bounds, bug, symmetry);
    }

    protected static void check(SearchResult found, long states, long transitions, int levels) {
        assertThat(found.status()).isEqualTo(SearchResult.Status.EXHAUSTED);
        assertThat(found.distinctStates()).isEqualTo(states);
        assertThat(found.transitions()).isEqualTo(transitions);
        assertThat(found.newStatesByDepth()).hasSize(levels);
        assertThat(found.actions()).allMatch(action -> action.taken() > 0);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2,2,2,2,2 |   4226 |   35618 | 12",
                "2,2,3,2,2 |  11482 |  124162 | 12",
                "2,2,3,2,3 |  43022 |  543932 | 12",
                "2,2,4,3,3 | 212690 | 3555478 | 13",
                "3,2,3,2,2 | 376762 | 4949910 | 15",
            })
    void stateCountsMatchOtherModelCheckers(String bounds, long states, long transitions, int levels)
            throws IOException {
        check(found(bounds, 0, Symmetry.NONE), states, transitions, levels);
    }

    @ParameterizedTest
    @CsvSource({"FOLIOS_AND_SLOTS, 53394, 845118", "ALL, 5382, 86034"})
    void orbitCountsMatchOtherModelCheckers(Symmetry symmetry, long orbits, long transitions) throws IOException {
        check(found(MEDIUM, 0, symmetry), orbits, transitions, 17);
    }

    @ParameterizedTest
    @CsvSource({"1, 5, TagsKept", "2, 4, NoLeak", "3, 3, RefsAgree", "4, 6, TagsKept"})
    void seededBugsHaveTheirShortestTraces(int bug, int steps, String property) throws IOException {
        for (Symmetry symmetry : Symmetry.values()) {
            SearchResult.Violation found = found(MEDIUM, bug, symmetry).violation();
            assertThat(found).isNotNull();
            assertThat(found.trace().length()).isEqualTo(steps);
            assertThat(found.property()).isEqualTo(property);
        }
    }
}
