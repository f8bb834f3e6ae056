package dev.pagetwin.checker.kernel.explore;

import static dev.pagetwin.checker.kernel.explore.FakeSearch.steps;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.explore.Exploration.Level;
import dev.pagetwin.checker.kernel.explore.FakeSearch.Run;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.kernel.observe.Behaviour.Difference;
import dev.pagetwin.checker.kernel.observe.Observable;
import dev.pagetwin.checker.kernel.observe.PageState;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The search of {@code check --linux}, on fake kernels. */
class AimedSearchTest {
    private static final long AMPLE = 16_000;

    private static Run aim(String patched, long budget, CallType... changed) {
        return FakeSearch.of(patched, "", changed).aim(budget, 0, 2);
    }

    private static List<Root> roots(String pattern) {
        return Root.all(FakeSearch.FEATURES).stream()
                .filter(root -> root.name().matches(pattern))
                .toList();
    }

    @Test
    void aBugThatNeedsThreeCallsIsFound() {
        Run run = aim("lost-data on mlock, fork, madvise.cold mm=B va=3, read", AMPLE, CallType.COLD);
        assertThat(run.blamed().finding().program().calls())
                .extracting(Call::type)
                .containsSubsequence(CallType.MLOCK, CallType.FORK, CallType.COLD, CallType.READ);
    }

    @ParameterizedTest
    @CsvSource({"madvise.cold race=1, mlock", "mlock race=1, madvise.cold"})
    void aChangedCallRacesWithTheCallThatItConflictsWithInBothRoles(String first, String second) {
        Run run = aim("warning made_up on " + first + ", " + second, AMPLE, CallType.COLD);
        assertThat(run.blamed().finding().program().uses(Arg.RACE)).isTrue();
        assertThat(run.search().statistics().group(Exploration.RIVAL))
                .containsKey("mlock")
                .doesNotContainKey("fork");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup cpus=2, madvise.cold race=1, mlock | cpus=2
            madvise.cold race=1, mlock resume=5000   | resume=5000
            stg tag=3 race=1, madvise.cold           | tag=3
            """)
    void itAlsoRacesOnTwoCpusWithTwoPreemptionsAndWithTheCallBeforeIt(String race, String needed) {
        assertThat(FakeSearch.of("warning made_up on " + race, "", CallType.COLD)
                        .aimed()
                        .aim(AMPLE, 0, 2)
                        .blamed()
                        .finding()
                        .program()
                        .toString())
                .contains("race=1", needed);
    }

    @Test
    void whatOnlyARaceLeavesIsAChangeUnlessSomePreemptionOfTheBaseLeavesIt() {
        String race = "kept-block on mlock race=1, madvise.cold";
        String conflict = "slow 0 on mlock race=1, madvise.cold";
        assertThat(FakeSearch.of(race, conflict, CallType.COLD).aim(AMPLE, 0, 2).changes())
                .singleElement()
                .extracting(Change::signature)
                .isEqualTo("behaviour change in a race: st_blocks");
        Run later = FakeSearch.of(race + "; shift 1", race, CallType.COLD).aim(AMPLE, 0, 2);
        assertThat(later.search().statistics().get(Exploration.OUTCOMES)).isPositive();
        assertThat(later.changes()).isEmpty();
        assertThat(FakeSearch.of(race, "kept-block on madvise.cold race=1, mlock", CallType.COLD)
                        .aim(AMPLE, 0, 2)
                        .changes())
                .isEmpty();
    }

    @Test
    void anOutcomeIsUndecidedIfTheBaseCannotBeRecorded() {
        Run run = aim("kept-block on mlock race=1, madvise.cold", AMPLE, CallType.COLD);
        assertThat(run.search().statistics().get(Exploration.UNDECIDED)).isPositive();
        assertThat(run.changes()).isEmpty();
    }

    @Test
    void aFailureOnTheWayToARaceCounts() {
        String bugs = "branch on setup cpus=2, madvise.cold race=1, mlock; warning made_up on setup kmem=yes, stg";
        assertThat(FakeSearch.of(bugs, "", CallType.COLD)
                        .aimed()
                        .aim(AMPLE, 0, 2)
                        .blamed()
                        .finding()
                        .failure()
                        .title())
                .contains("made_up");
    }

    @Test
    void aConditionThatOnlyTheBaseHasTellsWaysApart() {
        FakeSearch search = FakeSearch.of("", "branch on fork, madvise.cold", CallType.COLD);
        Exploration found = search.aimed().aim(3000, 0, 2).search();
        assertThat(found.branches()).isEqualTo(new Exploration.Branches(1, 1));
        assertThat(found.transitions().stream()
                        .filter(Transition::ranPatch)
                        .map(Transition::path)
                        .distinct())
                .hasSize(2);
        assertThat(search.aim(3000, 0, 2).search().branches().ran()).isZero();
    }

    @Test
    void aSpecialRootGetsEveryCallOnlyWhileThePatchIsNotCovered() {
        List<Root> roots = roots("anon|mthp-low");
        for (boolean incomplete : List.of(false, true)) {
            Exploration search = FakeSearch.of("", "", CallType.COLD)
                    .aim(roots, 2000, 0, 2, incomplete)
                    .search();
            assertThat(search.transitions().stream()
                            .filter(one ->
                                    one.from().root().special() && one.from().depth() == 0)
                            .map(one -> one.call().type()))
                    .contains(CallType.COLD)
                    .matches(types -> types.contains(CallType.MLOCK) == incomplete);
        }
    }

    @Test
    void aSpecialRootGetsEveryCallIfNoCallHasRunThePatch() {
        List<Root> roots = roots("anon|mthp-low");
        assertThat(FakeSearch.of("", "", CallType.MUNMAP_ALL)
                        .aim(roots, 2000, 0, 2)
                        .search()
                        .transitions())
                .anyMatch(one -> one.from().root().special()
                        && one.from().depth() == 0
                        && one.call().type() == CallType.MLOCK);
    }

    @Test
    void anOomKillIsABehaviourChange() {
        assertThat(aim("wrong-result on memory-hog", AMPLE, CallType.MEMORY_HOG).changes())
                .extracting(Change::signature)
                .containsExactly("behaviour change: result of memory-hog");
    }

    @Test
    void whatGlobalReclaimTakesIsNoBehaviourChange() {
        assertThat(aim("count made_up on kswapd", AMPLE, CallType.KSWAPD).changes())
                .isEmpty();
        assertThat(aim("count made_up on reclaim", AMPLE, CallType.RECLAIM).changes())
                .isNotEmpty();
    }

    @Test
    void theLastLevelMakesOnlyCallsThatHaveRunThePatch() {
        Exploration search = aim("", AMPLE, CallType.COLD).search();
        assertThat(search.levels()).hasSize(3).allMatch(Level::complete);
        assertThat(search.transitions())
                .filteredOn(one -> one.from().depth() == 2)
                .hasSizeGreaterThan(search.levels().get(2).states())
                .allMatch(one -> one.call().type() == CallType.COLD);
        assertThat(search.unspent()).isPositive();
    }

    @Test
    void aShortBudgetStillReachesDepthThreeAndSaysWhatItLeftOut() {
        Exploration search = aim("", 2000, CallType.COLD, CallType.MIGRATE).search();
        assertThat(search.depth()).isEqualTo(3);
        assertThat(search.levels()).extracting(Level::complete).containsExactly(true, false, false);
    }

    @Test
    void aCallThatEndsAnotherRootIsStillMadeAndCounted() {
        List<Root> roots = roots("anon-swap.*");
        assertThat(FakeSearch.of("", "", CallType.COLD)
                        .aim(roots, 2000, 0, 2)
                        .search()
                        .transitions())
                .filteredOn(one -> one.program().equals(roots.get(1).program()))
                .extracting(one -> one.from().root().name())
                .containsExactlyInAnyOrder("anon-swapped", "anon-swapcache");
    }

    @Test
    void noLevelIsCalledCompleteOnAPartOfTheMap() {
        assertThat(aim("", 200, CallType.VMLCK).search().levels()).hasSize(1);
    }

    @Test
    void theResultDoesNotDependOnTheThreads() {
        String patched = "count made_up on fork, munmap; branch on mlock, pin, fork, munmap";
        Run one = FakeSearch.of(patched, "", CallType.MUNMAP).aim(3000, 0, 1);
        Run three = FakeSearch.of(patched, "", CallType.MUNMAP).aim(3000, 0, 3);
        assertThat(one.search().levels()).anyMatch(level -> !level.complete());
        assertThat(one.result()).isEqualTo(three.result());
    }

    @Test
    void itGoesDeeperOnlyUntilEachBranchHasGoneBothWays() {
        Exploration shallow =
                aim("branch on mlock, munmap", AMPLE, CallType.MUNMAP).search();
        assertThat(shallow.branches()).isEqualTo(new Exploration.Branches(1, 1));
        assertThat(shallow.depth()).isEqualTo(3);

        Exploration deep = aim("branch on munmap va=2, fork, mlock, munmap", AMPLE, CallType.MUNMAP)
                .search();
        assertThat(deep.depth()).isGreaterThan(3);
    }

    @Test
    void aNewWayThroughThePatchIsComparedFirst() {
        Run run = aim(
                "branch on mlock, fork, madvise.cold; count made_up on mlock, fork, madvise.cold",
                AMPLE,
                CallType.COLD);
        assertThat(run.search().levels()).allMatch(Level::complete);
        assertThat(run.search().count(Result.COMPARED)).isLessThan(run.search().ranPatch());
        assertThat(run.changes())
                .singleElement()
                .matches(change ->
                        steps(change.example()).equals(List.of(CallType.MLOCK, CallType.FORK, CallType.COLD)));
    }

    @Test
    void aFurtherBudgetComparesEveryTransitionThatRanThePatch() {
        Exploration search =
                FakeSearch.of("", "", CallType.COLD).aim(2000, AMPLE, 2).search();
        assertThat(search.transitions())
                .filteredOn(Transition::ranPatch)
                .allMatch(one -> one.result() == Result.COMPARED);
    }

    @Test
    void aStateOfTheBaseThatCrashesThePatchedKernelFails() {
        Run run = aim("panic made_up on mlock, fork", AMPLE, CallType.VMLCK);
        assertThat(run.blamed().finding().failure().title()).contains("made_up");
        assertThat(run.search().expanded())
                .noneMatch(state -> state.steps().toString().matches(".*mlock.*, fork .*"));
    }

    @Test
    void aFailureInTheMapOfTheBaseIsACandidateForAFix() {
        Run run = FakeSearch.of("", "warning made_up on mlock, fork", CallType.VMLCK)
                .aim(AMPLE, 0, 2);
        assertThat(run.bugs()).isEmpty();
        assertThat(run.search().ofBase())
                .extracting(one -> one.failure().title())
                .containsExactly("WARNING in made_up");
    }

    @Test
    void withoutABaseAFailureInTheMapCounts() {
        assertThat(FakeSearch.of("panic made_up on mlock, fork", null, CallType.VMLCK)
                        .aim(1000, 0, 1)
                        .bugs())
                .singleElement()
                .matches(Bug::isNew);
    }

    @Test
    void aStateWhoseTripCrashesBothKernelsIsNotExpanded() {
        String kernel = "panic made_up on mlock, madvise.pageout";
        Run run = FakeSearch.of(kernel, kernel, CallType.MLOCK).aim(3000, 0, 2);
        assertThat(run.search().depth()).isEqualTo(3);
        assertThat(run.search().expanded())
                .noneMatch(state -> state.steps().toString().contains("mlock"));
    }

    @Test
    void aPatchThatNoCallReachesHasNoStatesAfterTheFirstLevel() {
        Exploration search = aim("", 2000, CallType.MUNMAP_ALL).search();
        assertThat(search.levels()).extracting(Level::states).containsExactly(1, 0, 0);
        assertThat(search.statistics().get(Exploration.SAMPLED)).isPositive();
    }

    @Test
    void aCounterMustKeepItsDirection() {
        Difference first = new Difference(new Observable(Observable.Category.COUNTER, "made_up", ""), "+9", "+8");
        assertThat(Expander.lasts(first, "+12 kB", "0")).isTrue();
        assertThat(Expander.lasts(first, "+9", "+10")).isFalse();
    }

    @Test
    void eachAllocationOfACallThatRanThePatchFails() {
        Run run = aim("leak pages on mprotect fail-nth=3", 8000, CallType.MPROTECT);
        assertThat(run.blamed().finding().program().toString()).contains("fail-nth=3");
    }

    @Test
    void aChangedLineAlsoRacesWithCallsThatShowNoConflict() {
        Run run = aim("warning unrecorded on madvise.cold race=1, munmap", AMPLE, CallType.COLD);
        assertThat(run.blamed().finding().program().uses(Arg.RACE)).isTrue();
    }

    @Test
    void aRaceWithANewWayThroughTheChangedFunctionsIsCheckedForLeaks() {
        String leaks = "leak pages on madvise.cold race=1, mlock; leak pages on mlock race=1, madvise.cold";
        Run run = FakeSearch.of(leaks + "; leak pages on madvise.cold race=1, madvise.cold", "", CallType.COLD)
                .aimed()
                .aim(AMPLE, 0, 2);
        assertThat(run.blamed().finding().failure().title()).startsWith("leaked");
        assertThat(run.blamed().finding().program().uses(Arg.RACE)).isTrue();
    }

    /** No budget is left for whole programs. The leak shows only if the failure takes a branch of its own. */
    @ParameterizedTest
    @CsvSource({"warning made_up, 0", "branch on mprotect fail-nth=3; leak pages, 1"})
    void failuresAreAlsoInjectedFromASavedState(String bug, long leakChecks) {
        FakeSearch search = FakeSearch.of(bug + " on mprotect fail-nth=3", "", CallType.MPROTECT)
                .aimed();
        WholePrograms whole = new WholePrograms(search.kernels(), search.triage(), search);
        Job job = new Job(state(0), List.of(Call.parse("mprotect prot=ro")), Job.Checks.JUDGE, true);
        whole.finish(
                List.of(Expander.expand(search.kernels(), job, search)
                        .steps()
                        .get(0)
                        .from(job.from())),
                0,
                AMPLE);
        assertThat(search.triage().bugs().all()).singleElement().matches(Bug::isNew);
        assertThat(whole.statistics().get(Exploration.WHOLE_SCREENED)).isEqualTo(leakChecks);
    }

    @Test
    void aCallAfterARareWayIsJudgedAlthoughItDoesNotRunThePatch() {
        String rare = "mlock, fork, madvise.cold";
        Run run = aim("branch on " + rare + "; lost-data on " + rare + ", migrate, read", AMPLE, CallType.COLD);
        assertThat(run.blamed().finding().program().calls())
                .extracting(Call::type)
                .containsSubsequence(CallType.COLD, CallType.MIGRATE);
    }

    @Test
    void aRootWithAWayOfItsOwnGetsAsManyTurnsAsThoseThatShareOne() {
        Aim aim = new Aim();
        List<State> states = new ArrayList<>();
        for (Root root : roots("anon|mthp|cont|thp")) {
            IntStream.range(0, 20).forEach(i -> states.add(new State(root, root.program(), 1, List.of(), "" + i)));
            aim.hit(made(states.get(states.size() - 1), "load", root.name().equals("thp") ? 3 : 1));
        }
        assertThat(new Sweep(states, any -> List.of(Call.parse("load")), 8, aim).next(12, true))
                .filteredOn(job -> job.from().root().name().equals("thp"))
                .hasSize(6);
    }

    private static Transition made(State from, String call, int path) {
        return new Transition(
                from, Call.parse(call), false, new Transition.Way(path, 0), Result.PASSED, List.of(), null);
    }

    private static State state(long pagemap) {
        Root root = FakeSearch.ROOT.get(0);
        return new State(root, root.program(), 0, List.of(new PageState(0, 0, 0, pagemap, 0, 0, 0, 0)), "");
    }

    @Test
    void aRareWayThroughThePatchGetsAsManyCallsAsACommonOne() {
        Aim aim = new Aim();
        List<Call> calls = new ArrayList<>();
        for (String type : List.of("load", "store", "ldg", "stg", "mlock")) {
            aim.hit(made(state(0), type, type.equals("mlock") ? 3 : 1));
            IntStream.range(0, 4).forEach(va -> calls.add(Call.parse(type + " va=" + va)));
        }
        assertThat(aim.choose(calls, 8))
                .filteredOn(call -> call.type() == CallType.MLOCK)
                .hasSize(4);
    }

    @Test
    void pagesOnWhichCallsKeepMissingComeLast() {
        Aim aim = new Aim();
        State swapped = state(1);
        State present = state(2);
        aim.hit(made(swapped, "load", 1));
        IntStream.range(0, 8).forEach(any -> aim.miss(made(present, "load", 0)));
        Sweep sweep = new Sweep(List.of(present, swapped), any -> List.of(Call.parse("load")), 8, aim);
        assertThat(sweep.next(2, true)).extracting(Job::from).containsExactly(swapped);
        assertThat(sweep.next(2, true)).extracting(Job::from).containsExactly(present);
    }
}
