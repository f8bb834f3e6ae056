package dev.pagetwin.checker.model.report.html;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.FailureMarks;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureMarksTest {
    private static List<StateData.Timeline> objects(Counterexample cex, RecordedRun recording) {
        return StateData.of(recording, FailureMarks.of(cex, recording)).objects();
    }

    private static List<StateData.Timeline> objects(String bug) throws Exception {
        Counterexample cex = Pages.of(bug);
        return objects(cex, RecordedRun.of(cex, Pages.design(cex)));
    }

    @Test
    @Tag("slow")
    void everyFailureHasFoundAndExpectedAndMarksItsObject() throws Exception {
        for (Counterexample cex : Pages.committed()) {
            Design design = Pages.design(cex);
            RecordedRun recording = RecordedRun.of(cex, design);
            assertThat(CexPage.ofFailure(cex, recording, design, "").html())
                    .as(cex.id())
                    .containsPattern("found <code class=\"impl\">[^<]+</code>, expected <code class=\"spec\">[^<]+<")
                    .doesNotContain("<code class=\"impl\">false<", "/ content /")
                    .doesNotContainPattern("(tags |tags</b>: found <code class=\"impl\">)[0-9][0-9a-f]");

            List<StateData.Timeline> objects = objects(cex, recording);
            List<StateData.Timeline> marked =
                    objects.stream().filter(StateData.Timeline::isMarked).toList();
            assertThat(marked).as(cex.id()).isNotEmpty();
            if (isWrongInTheLastState(cex)) {
                assertThat(marked)
                        .as(cex.id())
                        .flatMap(object -> object.values().get(cex.steps().size()))
                        .hasAtLeastOneElementOfType(List.class);
            }
            assertThat(objects)
                    .filteredOn(object -> object.kind().equals("swap slot"))
                    .noneMatch(slot -> slot.values().toString().contains("tags"));
        }
    }

    @Test
    void aStepThatHasFailedIsNotSaidToBeDone() throws Exception {
        Counterexample cex = Pages.of("failed-unmap-leaks-swap-count");
        Design design = Pages.design(cex);
        assertThat(CexPage.ofFailure(cex, RecordedRun.of(cex, design), design, "")
                        .html())
                .contains("5. tried: v0 of A is unmapped");
    }

    /** A wrong result, a hang and an inconsistency need not leave a wrong value in any object. */
    private static boolean isWrongInTheLastState(Counterexample cex) {
        return cex.divergence().failure() == FailureClass.INVARIANT
                || (cex.divergence().failure() == FailureClass.DIVERGENCE
                        && !cex.divergence().differences().stream().allMatch(Difference::isResult));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            swap-range-free-forgets-invalidate  | s0 tag buffer, leaked tag storage
            tagstorage-hooks-keep-block         | p2 tag block, leaked tag storage
            set-keeps-cont                      | A v2-v3 contpte, A v2
            copy-sets-flag-early                | p1
            tagstorage-mprotect-race-loses-tags | A v0, p1
            tagstorage-peek-unreserved          | A v0
            fold-accepts-prot-none              | A v0
            migration-waits-for-swap-fault      | p0, A call
            zap-leaks-uncached-slot             | s0
            """)
    void marksTheObjectsOfEachKindOfFailure(String bug, String names) throws Exception {
        assertThat(objects(bug))
                .filteredOn(StateData.Timeline::isMarked)
                .map(StateData.Timeline::name)
                .containsExactly(names.split(", "));
    }

    @Test
    void aTailPageHasTheFlagsOfItsFolioAndItsOwnSlot() throws Exception {
        assertThat(objects("save-stops-at-untagged"))
                .filteredOn(object -> object.name().equals("p1"))
                .flatMap(page -> page.values().values())
                .anySatisfy(attributes -> assertThat(attributes)
                        .asInstanceOf(LIST)
                        .contains("in folio p0", "in swap cache at s1", "dirty"));
    }
}
