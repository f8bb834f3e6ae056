package dev.pagetwin.checker.linux.triage.compare;

import static dev.pagetwin.checker.linux.search.FakeSearch.FEATURES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Behaviour changes, on fake kernels. */
class ComparisonTest {
    /** Each path goes on from the default state, and the patch has changed its last call. */
    private static FakeSearch search(String patched, String base, String... paths) {
        String[] states = Stream.of(paths).map(path -> "default; " + path).toArray(String[]::new);
        CallType[] changed = Stream.of(states)
                .map(state -> State.parse(state).lastMove().type())
                .toArray(CallType[]::new);
        return FakeSearch.of(patched, base, changed).make(TransitionChecks.COMPARE, states);
    }

    private static Comparison compare(String patched, String... paths) {
        return search(patched, "", paths).comparison();
    }

    @Test
    void aKernelDoesNotDifferFromItself() {
        String kernel = "count 3 made_up on mlock";
        FakeSearch search = FakeSearch.of(kernel, kernel).explore(1);
        assertThat(search.bugs()).isEmpty();
        assertThat(search.corpus.transitions())
                .filteredOn(transition -> transition.result() == Result.COMPARED)
                .hasSizeGreaterThan(100)
                .allMatch(transition -> transition.differences().isEmpty());
    }

    @Test
    void aChangeIsShownByItsShortestProgram() {
        String patched = "count 2 made_up on mlock, munmap";
        Comparison comparison = compare(patched, "fork; mlock; munmap", "mlock; munmap", "munmap");
        assertThat(comparison.changes()).singleElement().satisfies(change -> {
            assertThat(change.state()).isEqualTo(State.parse("default; mlock; munmap"));
            assertThat(change.difference()).hasToString("made_up in vmstat is +2, was 0");
            assertThat(change.transitions()).hasSize(2);
            assertThat(change.valueOn(FakeKernel.parse(patched))).isEqualTo("+2");
            assertThat(change.valueOn(FakeKernel.CORRECT)).isEqualTo("0");

            String file = new KernelCex("6.12", FakeVm.PAGE_SIZE, "none", change.counterexample()).print();
            Finding saved = KernelCex.parse("a.cex", file).finding();
            assertThat(Change.valueOfSavedChangeOn(FakeKernel.parse(patched), saved))
                    .isEqualTo("+2");
            assertThat(Change.valueOfSavedChangeOn(FakeKernel.CORRECT, saved)).isEqualTo("0");
        });
    }

    @Test
    void oneCauseIsOneChangeAndAResultComesFirst() {
        String patched = "count one on mlock; count other on mlock; wrong-result on migrate via=mbind";
        assertThat(compare(patched, "mlock", "migrate via=mbind").changes())
                .extracting(Change::signature)
                .containsExactly(
                        "behaviour change: result of migrate", "behaviour change: one in vmstat, other in vmstat");
    }

    @Test
    void theBaseJudgesACallThatTheSpecificationLeavesOpen() {
        String bug = "wrong-result on mmap beyond=yes";
        assertThat(search(bug, "", "mmap beyond=yes").blamed().failure().title())
                .isEqualTo("EINVAL from mmap");
        FakeSearch reversed = search("", bug, "mmap beyond=yes");
        assertThat(reversed.bugs()).isEmpty();
        assertThat(reversed.comparison().changes()).hasSize(1);
    }

    @Test
    void aFailureThatOnlyADisturbanceShowsIsKept() {
        assertThat(compare("count made_up on fork; warning late on sleep, fork", "fork")
                        .failures())
                .isNotEmpty()
                .allMatch(failed -> failed.ours().get(0).title().equals("WARNING in late"));
    }

    /** The fake khugepaged is parked by a THP that is unmapped before a sleep. */
    @ParameterizedTest
    @CsvSource({"fork, true, 0", "fork, false, 1", "khugepaged; fork, true, 1"})
    void theTimeOfKhugepagedsFirstScanIsNoChange(String calls, boolean byKhugepaged, int changes) {
        String trigger = " on fork" + (byKhugepaged ? " unless store, munmap, sleep, fork" : "");
        Comparison comparison = FakeSearch.of("count made_up" + trigger, "", CallType.FORK)
                .make(TransitionChecks.COMPARE, "folio=pmd; " + calls)
                .comparison();
        assertThat(comparison.changes()).hasSize(changes);
    }

    @Test
    void ignoresADifferenceThatVanishesUnderADisturbance() {
        assertThat(compare("undisturbed-count made_up on fork", "fork"))
                .isEqualTo(new Comparison(List.of(), 1, List.of()));
    }

    @ParameterizedTest
    @CsvSource({"compact, 0", "kswapd, 0", "reclaim, 1"})
    void ignoresCountersOfMachineWideCalls(String call, int changes) {
        Comparison comparison = compare("count made_up on " + call, call);
        assertThat(comparison.changes()).hasSize(changes);
    }

    @Test
    void anOomKillIsABehaviourChange() {
        assertThat(compare("wrong-result on memory-hog", "memory-hog").changes())
                .extracting(Change::signature)
                .containsExactly("behaviour change: result of memory-hog");
    }

    @Test
    void aCounterMustKeepItsDirection() {
        Observable counter = new Observable(Observable.Category.COUNTER, "made_up", "");
        Difference first = new Difference(counter, "+9", "+8", 1);
        assertThat(Reruns.differsAlike(first, new Difference(counter, "+12 kB", "0", 1)))
                .isTrue();
        assertThat(Reruns.differsAlike(first, new Difference(counter, "+9", "+10", -1)))
                .isFalse();
    }

    @Test
    void aCrashThatThePatchFixesStaysPrivateAndIsNoChange() {
        FakeSearch search = search("", "warning made_up on mlock", "mlock");
        assertThat(search.results.get(0).failures())
                .extracting(failed -> failed.theirs().failure().title())
                .containsExactly("WARNING in made_up");
        assertThat(search.corpus.transitions()).extracting(Transition::result).containsExactly(Result.FAILED_PRIVATELY);
        assertThat(search.comparison().changes()).isEmpty();
    }

    @Test
    void aPrivateFailureHidesItsSuccessorsRetroactively() {
        String old = "late-warning old on mlock";
        FakeSearch search = search(old + "; count made_up on mlock, fork", old, "mlock", "fork", "mlock; fork");
        assertThat(search.comparison().changes()).hasSize(1);
        search.run(LeakCheck.of(search.corpus.transitions().subList(0, 1), FEATURES));
        assertThat(search.corpus.transitions())
                .extracting(Transition::result)
                .containsExactly(Result.FAILED_PRIVATELY, Result.COMPARED, Result.FAILED_PRIVATELY);
        assertThat(search.corpus.privateDifferenceCount()).isOne();
        assertThat(search.comparison().changes()).isEmpty();
    }

    @Test
    void aDifferenceThatTheSearchHadNoTimeToCompareIsComparedAtItsEnd() {
        FakeSearch search = FakeSearch.of("small-folios on fork", "large-folios on fork", CallType.FORK)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "folio=contpte; fork");
        assertThat(search.corpus.transitions()).noneMatch(Transition::hasDifferences);
        assertThat(search.comparison().changes()).hasSize(1);
    }

    @Test
    void aCrashOfTheBaseIsPrivateAlsoIfOnlyItsPathWasWanted() {
        FakeSearch search = FakeSearch.of("", "warning made_up on mlock", CallType.MLOCK)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; mlock");
        assertThat(search.corpus.transitions()).extracting(Transition::result).containsExactly(Result.FAILED_PRIVATELY);
    }

    @Test
    void aCounterThatDiffersEverywhereDoesNotHideAChangeOfPages() {
        FakeSearch search = FakeSearch.of(
                        "count made_up on mmap; small-folios on fork", "large-folios on fork", CallType.FORK)
                .make(TransitionChecks.COMPARE, "default; mmap", "folio=contpte; fork; mmap");
        assertThat(search.comparison().changes())
                .extracting(change -> change.difference().observable().category())
                .containsExactly(Observable.Category.COUNTER, Observable.Category.PAGE_STATE);
    }
}
