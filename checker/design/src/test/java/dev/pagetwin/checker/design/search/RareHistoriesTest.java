package dev.pagetwin.checker.design.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.PlannedRun.Origin;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunBatch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.random.ShortScript;
import dev.pagetwin.checker.model.random.ShorterFailure;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import outside.RareDesigns;
import outside.TagDesigns;

/** The search reaches bugs that need a rare history, and shows them in few steps. */
class RareHistoriesTest {
    private static RunSchedule schedule(Class<?> type) throws Exception {
        Design design = UserDesign.of(type);
        return new RunSchedule(
                design, Designs.defaultComparison(design), Presets.forRandomTests(), SeededBugRun.committed());
    }

    private static Stream<PlannedRun> runs(RunSchedule schedule, long seed, int count, Origin... origins) {
        return LongStream.range(0, count)
                .mapToObj(number -> schedule.planRun(number, RunBatch.seedOfRun(seed, number)))
                .filter(run -> List.of(origins).contains(run.origin()));
    }

    private static List<Op> steps(PlannedRun planned) {
        LiveRun run = new LiveRun(planned.boot(RunObserver.NONE)).limitedTo(planned.maxSteps());
        assertThat(planned.execute(run)).isNull();
        return run.ops();
    }

    private static RandomSearch.FailingRun defaultSearch(RunSchedule schedule, long seed) {
        return new RandomSearch(schedule, BatchWorkers.threads(1))
                .run(seed, Limit.ofSteps(schedule.defaultSteps()), Progress.NONE);
    }

    @Test
    void aMutantStartsFromTheStepsOfAnEarlierRun() throws Exception {
        List<List<Op>> earlier = new ArrayList<>();
        int mutants = 0;
        for (PlannedRun planned : runs(
                        schedule(TagDesigns.Plain.class), 1, 400, Origin.FRESH, Origin.CONTINUED, Origin.MUTATED)
                .toList()) {
            List<Op> steps = steps(planned);
            if (planned.origin() == Origin.MUTATED) {
                mutants++;
                List<Op> original = ((ShortScript) planned.script()).original().get();
                assertThat(steps.get(0)).isEqualTo(original.get(0));
                assertThat(earlier)
                        .anyMatch(run -> run.size() >= original.size()
                                && run.subList(0, original.size()).equals(original));
            }
            earlier.add(steps);
        }
        assertThat(mutants).isGreaterThan(10);
    }

    @Test
    void aMutantIsTheSameOnAWorkerThatHasHadNoOtherRun() throws Exception {
        RunSchedule schedule = schedule(TagDesigns.Plain.class);
        List<List<Op>> afterTheOthers = new ArrayList<>();
        for (PlannedRun planned : runs(schedule, 2, 400, Origin.FRESH, Origin.CONTINUED, Origin.MUTATED)
                .toList()) {
            List<Op> steps = steps(planned);
            if (planned.origin() == Origin.MUTATED) {
                afterTheOthers.add(steps);
            }
        }

        assertThat(runs(schedule(TagDesigns.Plain.class), 2, 400, Origin.MUTATED)
                        .map(RareHistoriesTest::steps))
                .isNotEmpty()
                .isEqualTo(afterTheOthers);
    }

    @Test
    void someMutantsMayUseEveryOperation() throws Exception {
        assertThat(runs(schedule(TagDesigns.Plain.class), 1, 600, Origin.MUTATED)
                        .map(PlannedRun::preset))
                .filteredOn(preset -> !preset.features().isEmpty())
                .anyMatch(preset -> preset.paths().equals(Preset.OPTIONAL_PATHS)
                        && preset.disabled().isEmpty())
                .anyMatch(preset -> !preset.paths().equals(Preset.OPTIONAL_PATHS));
    }

    @Test
    @Tag("slow")
    void aCopyThatNeedsTheHeadFailsWithoutASeed() throws Exception {
        assertThat(runs(schedule(RareDesigns.CopiesAtHead.class), 0, 1_000, Origin.EXHAUSTIVE)
                        .filter(planned -> planned.preset().name().equals("page-copies")))
                .anyMatch(planned -> planned.execute() != null);
    }

    @Test
    @Tag("slow")
    void aSwapFaultThatTakesItsNeighboursTagsFailsWithoutASeed() throws Exception {
        assertThat(runs(schedule(RareDesigns.RestoresAgainAtSetPte.class), 0, 1_000, Origin.EXHAUSTIVE)
                        .map(PlannedRun::execute)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElseThrow()
                        .divergence()
                        .broken())
                .contains("NoStaleTags");
    }

    @Test
    @Tag("slow")
    void aShorterFailureIsFoundOnAnotherMachine() throws Exception {
        RunSchedule schedule = schedule(RareDesigns.FreesInBatches.class);

        RandomSearch.FailingRun shorter =
                ShorterFailure.search(schedule, 1, 1_000, found -> true, Limit.ofSteps(60_000));

        assertThat(shorter.ops()).hasSizeLessThan(150);
        assertThat(ShorterFailure.search(schedule, 1, 1_000, found -> false, Limit.ofSteps(20_000)))
                .isNull();
    }

    @Test
    @Tag("nightly")
    void aFailureThatStaysLongIsSearchedAgain() throws Exception {
        RunSchedule schedule = schedule(RareDesigns.FreesInBatches.class);
        RandomSearch.FailingRun found = defaultSearch(schedule, 1);
        RandomFailureShrinker hunt = new RandomFailureShrinker(1, Stop.NEVER);
        Counterexample shrunk = hunt.shrink(schedule.design(), schedule.compare(), found);
        assertThat(shrunk.steps()).hasSizeGreaterThan(150);

        Counterexample shorter = hunt.shrinkOrFindShorter(schedule, found, other -> true, Progress.NONE);

        assertThat(shorter.steps()).hasSizeLessThan(60);
        assertThat(shorter.divergence().broken())
                .startsWith(shrunk.divergence().broken().get(0));
    }
}
