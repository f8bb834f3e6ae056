package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.design.hooks.TrackingHooks;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteCompressed;
import dev.pagetwin.impl.arch.mte.MteInline;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.mte.MteWithData;
import dev.pagetwin.spec.preset.Presets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When no page is left, each field is as at boot. A leak that can be shown fails, and no other difference passes. */
@Tag("slow")
class LeakVerdictTest {
    static Design design(String name) throws Exception {
        return UserDesign.of(Class.forName(name.contains("$") ? "outside." + name : "outside.StoreDesigns$" + name));
    }

    static RandomSearch.FailingRun search(Design design) {
        RunSchedule schedule =
                new RunSchedule(design, Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        return new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, Limit.ofSteps(10_000), Progress.NONE);
    }

    private static void assertPasses(Design design) {
        assertThat(search(design)).isNull();
        assertThat(design.scope().untestedParts()).isEmpty();
        assertThat(design.scope().adviceForUntestedParts()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Shared", "Extents", "Groups", "CheckedSlab", "FilledArray", "ShuffledFreeList"})
    void aCorrectStorePasses(String name) throws Exception {
        assertPasses(design(name));
    }

    static Stream<Class<? extends DesignHooks>> builtInDesigns() {
        return Stream.concat(
                SuiteDesigns.CLASSES.stream().filter(hooks -> hooks != TrackingHooks.class),
                Stream.of(MteSwapTags.class, MteSlab.class, MteCompressed.class, MteInline.class, MteWithData.class));
    }

    @ParameterizedTest
    @MethodSource("builtInDesigns")
    void theBuiltInDesignsFollowTheRule(Class<? extends DesignHooks> hooks) throws Exception {
        assertPasses(UserDesign.of(hooks));
    }

    /** This design's invariants keep its copy up to date, and a large machine does not run them after each step. */
    @Test
    void trackingHooksFollowsTheRuleOnSmallMachines() throws Exception {
        Design design = UserDesign.of(TrackingHooks.class);
        RunSchedule schedule =
                new RunSchedule(design, Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        Limit replays = Limit.ofSteps(10_000).pausingAt(schedule.replayCount());
        assertThat(new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, replays, Progress.NONE))
                .isNull();
        assertThat(design.scope().untestedParts()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KeepsAfterZap | saved[
            LeakingSlab   | entries of slab
            """)
    void aLeakThatCanBeShownFails(String name, String leak) throws Exception {
        Divergence failure = search(design(name)).divergence();
        assertThat(failure.broken()).contains("NoLeakedTagStorage");
        assertThat(failure.tree()).contains(leak);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Slab                   | slab
            SilentSlab             | slab
            SlabWithStub           | slab
            SlabWithSpares         | spares
            FreeList               | free, isFilled
            FlatTable              | table
            ByProcess              | copies
            GroupsStay             | groups
            Sweeps                 | saved
            RemembersRefusal       | lastRefusal
            TagDesigns$OnDevice    | saved
            TagDesigns$DefersFrees | log
            ByProcessWithoutZap    | copies
            SharedForEver          | blobs
            SharedStaysShared      | blobs
            GroupsCountTwice       | groups
            Appends                | history
            AppendsText            | log
            JoinsText              | log
            FilledArrayKeeps       | saved
            MapKeeps               | saved
            LeaksOnErrorPath       | inFlight
            ChargesTwice           | charged
            KeepsTables            | tables
            """)
    void anyOtherDifferenceIsInconclusive(String name, String fields) throws Exception {
        Design design = design(name);
        assertThat(search(design)).isNull();
        assertThat(design.scope().untestedParts())
                .singleElement()
                .asString()
                .startsWith("leaks in " + fields + " cannot be judged");
    }

    @Test
    void theReportHasAShortRunAndTheLinesToAdd() throws Exception {
        Design design = design("ChargesTwice");
        search(design);
        String detail =
                DesignCoverage.resultsForUntestedParts(design).getFirst().detail();
        assertThat(detail).contains("reclaim.writeback", "charged: 0 -> 1", "Scratch", "public void leakedTags(");
        assertThat(detail.lines()).hasSizeLessThan(35);
    }

    @Test
    void aPassListsTheFieldsOfBothKinds() throws Exception {
        assertThat(design("CheckedSlab").scope().minorUntestedParts())
                .containsExactly("leaks in cells, slab, taken that the design's leakedTags misses");
        assertThat(design("FlatTable").scope().minorUntestedParts()).containsExactly("@Scratch saves, scratch");
    }

    @Test
    void scrubbingDoesNotExcuseTheHooksForTagStorage() throws Exception {
        assertThat(design("ScrubsWithBlocks").scope().untestedParts())
                .singleElement()
                .asString()
                .startsWith("the hooks for tag storage never run");
    }
}
