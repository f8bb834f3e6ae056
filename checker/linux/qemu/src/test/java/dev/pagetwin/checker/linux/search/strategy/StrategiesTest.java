package dev.pagetwin.checker.linux.search.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each strategy alone, on fake kernels whose patch has changed MADV_COLD. */
@Tag("slow")
class StrategiesTest {
    private static final String CHANGED = "default; madvise.cold";

    private static FakeSearch search(String patched) {
        return FakeSearch.of(patched, "", CallType.COLD);
    }

    private static Stream<String> paths(FakeSearch search) {
        return search.corpus.transitions().stream()
                .map(transition -> transition.from().moves().toString())
                .distinct();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DIRECTED        | lost-data on madvise.cold, madvise.pageout, read               | madvise.pageout
            DIRECTED        | lost-data on fork, madvise.cold mm=B, read                     | fork
            DIRECTED        | lost-data on setup zswap=yes, madvise.cold, read               | zswap=yes
            DIRECTED        | lost-data on madvise.cold, migrate, read                       | migrate
            DIRECTED        | leak pages on madvise.cold                                     | madvise.cold
            REPLAY          | lost-data on store data=77, madvise.cold, read                 | data=77
            FAULT_INJECTION | warning made_up on madvise.cold fail-nth=3                     | fail-nth=3
            FAULT_INJECTION | warning made_up on madvise.cold kill=yes                       | kill=yes
            FAULT_INJECTION | leak pages on madvise.cold fail-nth=1                          | fail-nth=1
            RACES           | warning unrecorded on madvise.cold race=1, mlock               | race=
            RACES           | warning made_up on mlock race=1, madvise.cold                  | race=
            RACES           | warning made_up on stg tag=3 race=1, madvise.cold              | race=
            RACES           | warning made_up on setup cpus=2, madvise.cold race=1           | cpus=2
            RACES           | warning made_up on setup kmem=yes, stg                         | kmem=yes
            RACES           | warning made_up on madvise.cold resume=1                       | resume=
            RANDOM          | lost-data on madvise.cold, mremap, madvise.cold, read          | mremap
            """)
    void eachStrategyFindsItsKindOfBug(Strategy strategy, String bug, String needed) {
        FakeSearch search =
                search(bug).replaying(FakeSearch.input("one", "setup; mmap; store data=77; madvise.cold; read"));
        if (strategy == Strategy.RACES || strategy == Strategy.FAULT_INJECTION) {
            assertThat(search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED)
                            .bugs())
                    .isEmpty();
        }
        assertThat(search.check(FakeSearch.AMPLE, strategy).blamed().program().toString())
                .contains(needed);
    }

    @ParameterizedTest
    @CsvSource({"RACES, 'mlock race=1, madvise.cold'", "FAULT_INJECTION, madvise.cold fail-nth=3"})
    void aNewPathIsCheckedForLeaks(Strategy strategy, String trigger) {
        FakeSearch search = search("branch on " + trigger + "; leak pages on " + trigger)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED)
                .check(FakeSearch.AMPLE, strategy);
        assertThat(search.blamed().failure().title()).isEqualTo("leaked pages");
    }

    @Test
    void lateAllocationsFailWhileChangedCodeHasNotRun() {
        FakeSearch search = FakeSearch.of(
                        "shift 60; warning made_up on madvise.cold fail-nth=3", "", CallType.COLD, CallType.COMPACT)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED)
                .check(FakeSearch.AMPLE, Strategy.FAULT_INJECTION);
        assertThat(search.blamed().program().toString()).contains("fail-nth=63");
    }

    @Test
    void aNewPathLeadsToABugThatNeedsThreeCalls() {
        FakeSearch search = search("branch on fork, madvise.cold; lost-data on fork, mlock, madvise.cold, read")
                .check(FakeSearch.AMPLE, Strategy.DIRECTED);
        assertThat(search.blamed().program().calls())
                .extracting(Call::type)
                .containsSubsequence(CallType.FORK, CallType.MLOCK, CallType.COLD, CallType.READ);
    }

    @Test
    void aTransitionWithANewPathIsComparedWithTheBase() {
        FakeSearch search = search("branch on fork, madvise.cold; count made_up on fork, madvise.cold")
                .until(running -> running.corpus.changesBehaviour())
                .check(FakeSearch.AMPLE, Strategy.DIRECTED);
        assertThat(search.comparison().changes()).hasSize(1);
    }

    @Test
    void aConditionThatOnlyTheBaseHasTellsPathsApart() {
        for (String base : List.of("", "branch on fork, madvise.cold")) {
            FakeSearch search = FakeSearch.of("", base, CallType.COLD)
                    .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED, "default; fork; madvise.cold");
            assertThat(search.corpus.transitions().stream()
                            .map(transition -> transition.reach().path())
                            .distinct())
                    .hasSize(base.isEmpty() ? 1 : 2);
        }
    }

    @Test
    void aRandomCallThatReachesThePatchJoinsTheCorpus() {
        FakeSearch search = search("")
                .until(running -> running.corpus.hasRunPatchWithoutInjection())
                .check(FakeSearch.AMPLE, Strategy.RANDOM);
        assertThat(search.corpus.transitions()).anyMatch(Transition::ranPatch);
    }

    @Test
    void exhaustiveSearchExpandsOnlyNewPassingStates() {
        String kernel = "warning made_up on mlock";
        FakeSearch search = FakeSearch.of(kernel, kernel, CallType.MUNLOCK).explore(2);
        assertThat(search.bugs()).singleElement().matches(Bug::isKnown);
        assertThat(paths(search))
                .anyMatch(path -> path.contains("madvise.pageout"))
                .anyMatch(path -> path.contains("vmsplice"))
                .noneMatch(path -> path.matches(".*(store|willneed|mlock|,).*"));
        assertThat(search.rows().get(0).leftOut().values()).containsOnly(0L);
    }

    @Test
    void aCrashOfACallThatIsOnlyTimedIsReported() {
        FakeSearch search = search("warning made_up on mlock")
                .run(worker -> worker.profile(Program.parse("setup; mmap"), Call.of(CallType.MLOCK)));
        assertThat(search.blamed().failure().title()).isEqualTo("WARNING in made_up");
    }

    @Test
    void replaySaysWhatItHasLeftOut() {
        List<KernelInput> inputs = Stream.of("one", "two", "three")
                .map(name -> FakeSearch.input(name, "setup; mmap; read"))
                .toList();
        assertThat(new SavedPrograms(inputs, Set.of("two"), new Dice(1))
                        .testsLeftOut()
                        .values())
                .containsExactly(2L, 1L);
        assertThat(new PromisePrograms(Promise.ALL.subList(0, 3)).testsLeftOut().values())
                .containsExactly(3L);
    }

    private static FakeSearch promises(String kernel) {
        Source replay = new PromisePrograms(Promise.ALL);
        return search(kernel).run(Strategy.REPLAY, replay);
    }

    @Test
    void replayRunsAndCountsEachPromise() {
        Statistics counts = promises("").corpus.total().statistics();
        assertThat(Promise.ALL)
                .allSatisfy(promise -> assertThat(counts.get(CounterGroup.PROMISE, promise.name()))
                        .isEqualTo(promise.programs().stream()
                                .filter(program -> !program.uses(Arg.RAM)
                                        && (!promise.needsBase()
                                                || search("").corpus.kernels().hasBase()))
                                .mapToLong(program -> program.calls().size())
                                .sum()));
        assertThat(promises("warning made_up on mte.pointer").blamed().failure().title())
                .isEqualTo("WARNING in made_up");
    }

    @Test
    void thePagesBesideTheRangeOfACallAreReadBack() {
        assertThat(search("lost-data on madvise.cold, read va=12")
                        .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "folio=contpte; madvise.cold inner")
                        .bugs())
                .anyMatch(Bug::isNew);
    }

    @Test
    void aFileIsReadBackAfterItsLastMappingHasGone() {
        FakeSearch search = search("warning made_up on munmap, mmap, read, madvise.pageout, read");
        assertThat(search.make(TransitionChecks.READ_BACK, "backing=shared; munmap")
                        .bugs())
                .anyMatch(Bug::isNew);
    }

    @Test
    void aCallThatReachesThePatchIsMadeOnEachPartOfAPlainFolio() {
        FakeSearch search = search("")
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "folio=mthp,sharing=forked,swap=brd; madvise.cold");
        Source sweep = new OrdinaryFolios(new TransitionPlanner(search.corpus, new Dice(1)));
        TransitionJob batch = (TransitionJob) sweep.next();
        assertThat(batch.plans())
                .extracting(plan -> plan.state().toString())
                .containsExactly("folio=mthp", "folio=mthp,tags=none");
        assertThat(batch.plans())
                .allSatisfy(plan -> assertThat(plan.moves()).hasSize(4).allMatch(move -> move.type() == CallType.COLD));
        search.run(batch);
        assertThat(sweep.next()).isNull();
    }

    @Test
    void aCallThatRevokesAccessMeetsReclaimInItsFlush() {
        FakeSearch search = FakeSearch.of("warning made_up on madvise.free, reclaim resume-flush=2", "", CallType.FREE)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; madvise.free")
                .check(FakeSearch.AMPLE, Strategy.RACES);
        assertThat(search.blamed().program().toString()).contains("resume-flush=2");
    }

    @Test
    void aCallAlwaysRacesWithOneThatNeedsNoMmapLock() {
        Source races = new ManySchedules(
                new RacePlanner(search("").make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED).corpus, new Dice(1)));
        assertThat(Stream.generate(races::next).limit(10))
                .allSatisfy(job -> assertThat(((ManySchedules.Sample) job).partners())
                        .extracting(Move::type)
                        .contains(CallType.RECLAIM));
    }

    @Test
    void aSearchKnowsWhetherItStillFindsNewPaths() {
        FakeSearch search =
                search("branch on fork, madvise.cold").make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED);
        search.make(
                TransitionChecks.READ_BACK_IF_PATCH_RAN,
                "tags=none; madvise.cold",
                "swap=brd; madvise.cold",
                "folio=mthp; madvise.cold");
        assertThat(search.corpus.hasRecentlyFoundNewPath()).isFalse();
        search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; fork; madvise.cold");
        assertThat(search.corpus.hasRecentlyFoundNewPath()).isTrue();
    }

    @Test
    void halfOfTheRaceBudgetGoesToManyStates() {
        FakeSearch search = search("")
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED)
                .check(3_000, Strategy.RACES);
        State known = State.parse(CHANGED).beforeLastMove();
        long stepsElsewhere = search.results.stream()
                .filter(result -> result.schedules().stream()
                        .anyMatch(schedule -> !schedule.from().equals(known)))
                .mapToLong(JobResult::steps)
                .sum();
        assertThat(stepsElsewhere).isBetween(1_200L, 1_800L);
        assertThat(search.corpus.racedStateCount()).isGreaterThan(20);
    }

    @Test
    void aRaceIsFoundInAStateThatTheCorpusLacks() {
        FakeSearch search = search("warning made_up on setup zswap=yes, madvise.cold race=1")
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, CHANGED)
                .check(FakeSearch.AMPLE, Strategy.RACES);
        assertThat(search.blamed().program().toString()).contains("zswap=yes", "race=");
    }

    @Test
    void eachBackingAndFolioSizeRacesEquallyOften() {
        FakeSearch search = search("")
                .make(
                        TransitionChecks.READ_BACK_IF_PATCH_RAN,
                        CHANGED,
                        "swap=brd; madvise.cold",
                        "tags=none; madvise.cold",
                        "backing=shared; madvise.cold");
        Source races = new ManyStates(new RacePlanner(search.corpus, new Dice(1)));
        assertThat(Stream.generate(races::next).limit(10).flatMap(job -> ((ManyStates.Batch) job).targets().stream()))
                .hasSize(30)
                .filteredOn(target -> target.state().start().is("backing=shared"))
                .hasSize(15);
    }

    @Test
    void aBugThatNeedsDifferingNeighboursIsFound() {
        FakeSearch search = search("warning made_up on madvise.free va=2 len=2, madvise.cold len=4")
                .check(FakeSearch.AMPLE, Strategy.DIRECTED);
        assertThat(search.blamed().program().toString()).contains("madvise.free");
    }
}
