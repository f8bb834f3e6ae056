package dev.pagetwin.checker.model.report.html;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.FailureMarks;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Design;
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
    void everyFailureHasFoundAndExpected() throws Exception {
        for (Counterexample cex : Pages.committed()) {
            Design design = Pages.design(cex);
            RecordedRun recording = RecordedRun.of(cex, design);
            assertThat(CexPage.ofFailure(cex, recording, design, "").html())
                    .as(cex.id())
                    .containsPattern("found <code class=\"impl\">[^<]+</code>, expected <code class=\"spec\">[^<]+<")
                    .doesNotContain("<code class=\"impl\">false<", "/ content /", "reads wrong", " mm 0")
                    .doesNotContainPattern("(tags |tags</b>: found <code class=\"impl\">)[0-9][0-9a-f]");

            assertThat(objects(cex, recording))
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            set-keeps-cont                      | A v2-v3 contpte
            copy-sets-flag-early                | p1
            tagstorage-mprotect-race-loses-tags | A v0
            tagstorage-v3-blocks                | A v8
            tagstorage-hooks-keep-block         | block p2
            adi-zap-leaks-tags                  | descriptor 0 of process A
            """)
    void marksTheObjectAtWhichARuleIsBroken(String bug, String names) throws Exception {
        assertThat(objects(bug))
                .filteredOn(object -> !object.markedAt().isEmpty())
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
