package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A leak fails where it can be shown, and a design in which one could hide gets no PASS. */
@Tag("slow")
class LeakVerdictTest {
    private static Design design(String name) throws Exception {
        return UserDesign.of(Class.forName(name.contains("$") ? "outside." + name : "outside.StoreDesigns$" + name));
    }

    private static RandomSearch.FailingRun search(Design design) {
        RunSchedule schedule =
                new RunSchedule(design, Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        return new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, Limit.ofSteps(10_000), Progress.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Shared", "Extents", "Groups", "CheckedSlab", "FlatTable", "ByProcess", "FilledArray"})
    void aCorrectStorePasses(String name) throws Exception {
        Design design = design(name);
        assertThat(search(design)).isNull();
        assertThat(DesignCoverage.untestedByFullSearch(design)).isEmpty();
        assertThat(design.scope().adviceForUntestedParts()).isEmpty();
    }

    static List<Class<? extends DesignHooks>> suiteDesigns() {
        return SuiteDesigns.CLASSES;
    }

    @ParameterizedTest
    @MethodSource("suiteDesigns")
    void theSuiteHasNoGap(Class<? extends DesignHooks> hooks) {
        assertThat(DesignCoverage.untestedByFullSearch(SuiteDesigns.load(hooks, "")))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ByProcessWithoutZap",
                "SharedForEver",
                "GroupsCountTwice",
                "LeakingSlab",
                "Appends",
                "FilledArrayKeeps",
                "MapKeeps"
            })
    void aLeakThatCanBeShownFails(String name) throws Exception {
        assertThat(search(design(name)).divergence().broken()).contains("NoLeakedTagStorage");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Slab                   | slab, taken
            SilentSlab             | slab, taken
            SlabWithStub           | slab, taken
            AppendsText            | log
            SlabWithSpares         | spares
            FreeList               | free
            Quota                  | used
            SharedStaysShared      | blobs
            GroupsStay             | groups
            TagDesigns$OnDevice    | saved
            TagDesigns$DefersFrees | log
            """)
    void aFieldThatCanHideALeakIsNamed(String name, String fields) throws Exception {
        Design design = design(name);
        assertThat(DesignCoverage.resultsForUntestedParts(design))
                .singleElement()
                .satisfies(gap -> {
                    assertThat(gap.text()).startsWith("INCONCLUSIVE: leaks in " + fields + " cannot be judged");
                    assertThat(gap.detail()).contains("public void leakedTags(", "entries of " + fields);
                });
    }

    @Test
    void aFieldThatOnlyARarePathFillsIsNamedOnceARunHasFilledIt() throws Exception {
        Design design = design("LeaksOnErrorPath");
        assertThat(design.scope().untestedParts()).isEmpty();

        assertThat(search(design)).isNull();

        assertThat(design.scope().untestedParts())
                .singleElement()
                .asString()
                .startsWith("leaks in inFlight cannot be judged");
    }

    @Test
    void aSingleObjectFromARarePathIsNoLeftoverWhateverItsFieldsAreCalled() throws Exception {
        Design design = design("RemembersRefusal");

        assertThat(search(design)).isNull();

        assertThat(design.scope().untestedParts()).isEmpty();
    }

    @Test
    void aPassSaysThatItReliesOnTheDesignsOwnCheck() throws Exception {
        assertThat(design("CheckedSlab").scope().minorUntestedParts())
                .containsExactly("leaks in slab, taken that the design's leakedTags misses");
    }

    @Test
    void aDesignThatRefusesTheWorkloadIsNotJudged() throws Exception {
        assertThat(design("RefusesLargeDevices").scope().untestedParts())
                .singleElement()
                .asString()
                .contains("refuses to save the first page");
    }

    @Test
    void aLeakThatNoRunReproducesIsNoPass() throws Exception {
        Design design = design("LeaksInInspection");
        assertThat(search(design)).isNull();
        assertThat(DesignCoverage.untestedByFullSearch(design))
                .containsExactly("no run has reproduced a leak in history, which shows with 256 pages in swap");
    }

    @Test
    void scrubbingDoesNotExcuseTheHooksForTagStorage() throws Exception {
        assertThat(design("ScrubsWithBlocks").scope().untestedParts())
                .singleElement()
                .asString()
                .startsWith("the hooks for tag storage never run");
    }
}
