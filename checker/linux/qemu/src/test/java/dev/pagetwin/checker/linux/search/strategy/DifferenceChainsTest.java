package dev.pagetwin.checker.linux.search.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.report.ChangeText;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.Scheduler.Share;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The patch of these fake kernels has changed MADV_COLD, which now leaves its pages in another state. */
class DifferenceChainsTest {
    private static final String CHANGED = "default; madvise.cold";
    private static final String MARKS_DIRTY = "page-flag 4 on madvise.cold";

    private static FakeSearch differing(String patched, String base) {
        return FakeSearch.of(patched, base, CallType.COLD).make(TransitionChecks.COMPARE, CHANGED);
    }

    private static FakeSearch follow(FakeSearch search, long steps) {
        DifferenceChains chains = new DifferenceChains(new TransitionPlanner(search.corpus, new Dice(1)));
        return search.run(SearchBudget.of(steps), List.of(new Share(Strategy.DIRECTED, 1, chains)));
    }

    private static Stream<List<CallType>> chains(FakeSearch search) {
        return search.corpus.transitions().stream()
                .map(Transition::after)
                .map(State::moves)
                .map(moves -> moves.stream().map(Move::type).toList());
    }

    @Test
    void aDifferenceThatGrowsIsFollowedToItsHarmFiveCallsLater() {
        String patched = MARKS_DIRTY
                + "; page-flag 18 on madvise.cold, pin"
                + "; page-flag 19 on madvise.cold, pin, migrate"
                + "; lost-data on madvise.cold, pin, migrate, mremap, madvise.pageout, read";
        FakeSearch search = differing(patched, "");
        assertThat(search.bugs()).isEmpty();
        assertThat(follow(search, 10_000).blamed().program().calls())
                .extracting(Call::type)
                .containsSubsequence(CallType.COLD, CallType.PIN, CallType.MIGRATE, CallType.MREMAP, CallType.READ);
    }

    @Test
    void aChainEndsWhenThePagesAgreeAgain() {
        FakeSearch search = follow(differing(MARKS_DIRTY + "; no-page-flag on madvise.cold, munmap", ""), 3_000);
        assertThat(chains(search))
                .contains(List.of(CallType.COLD, CallType.MUNMAP))
                .anyMatch(chain -> chain.size() > 2)
                .noneMatch(chain -> chain.subList(0, chain.size() - 1).contains(CallType.MUNMAP));
    }

    @Test
    void aDifferenceIsCausedInOtherStartStates() {
        String patched = MARKS_DIRTY + "; lost-data on setup zswap=yes, madvise.cold, madvise.pageout, read";
        assertThat(follow(differing(patched, ""), FakeSearch.AMPLE)
                        .blamed()
                        .program()
                        .toString())
                .contains("zswap=yes");
    }

    @Test
    void aDifferenceThatOnlyThePluginSeesIsFollowed() {
        String frames = "frames 100 on setup";
        FakeSearch search = FakeSearch.of(frames + "; unsaved-tags on madvise.cold", frames, CallType.COLD)
                .make(TransitionChecks.COMPARE, "default; madvise.pageout; madvise.cold");
        assertThat(search.comparison().changes()).isEmpty();
        assertThat(search.corpus.differingStates().causes())
                .singleElement()
                .satisfies(cause ->
                        assertThat(cause.differingProperties()).containsExactly("+no saved tags", "-saved tags"));
        assertThat(search.corpus.changesBehaviour()).isTrue();
    }

    @Test
    void otherFramesAndPlacesInTheLruListsAreNoDifference() {
        assertThat(differing("frames 100 on setup", "frames 200 on setup")
                        .corpus
                        .differingStates()
                        .countStatesWithoutFurtherCall())
                .isZero();
        assertThat(differing("page-flag 6 on madvise.cold", "")
                        .corpus
                        .differingStates()
                        .causes())
                .isEmpty();
    }

    @Test
    void aPatchWithoutADifferenceGetsNoJob() {
        assertThat(follow(differing("", ""), FakeSearch.AMPLE).rows().get(0).cost())
                .isZero();
    }

    @Test
    void aChangedCounterGetsOneTurn() {
        FakeSearch search = follow(differing("count made_up on madvise.cold", ""), FakeSearch.AMPLE);
        assertThat(search.corpus.differingStates().statistics().countStatesWithFurtherCall())
                .isOne();
        assertThat(search.corpus.differingStates().statistics().longestChain()).isOne();
    }

    @Test
    void mostStepsGoToADifference() {
        FakeSearch search = differing(MARKS_DIRTY, "");
        List<Share> shares = new SearchPlan(search.corpus, FakeSearch.STARTS, List.of(), List.of(), new Dice(1))
                .forCheck(Set.of(Strategy.values()), Set.of(), List.of());
        int ofChains = weight(shares.stream().filter(share -> share.source() instanceof DifferenceChains));
        assertThat(2 * ofChains)
                .isGreaterThan(weight(shares.stream()
                        .filter(share -> share.source().steersSearch())
                        .filter(share -> share.strategy() != Strategy.SLOW_PATHS)));
    }

    private static int weight(Stream<Share> shares) {
        return shares.mapToInt(Share::weight).sum();
    }

    @Test
    void aChangeWithAFailureAfterItIsNotCalledHarmless() {
        FakeSearch search = differing(MARKS_DIRTY + "; lost-data on madvise.cold, pin, read", "");
        Change change = search.comparison().changes().get(0);
        follow(search, 3_000);
        assertThat(ChangeText.details(change, search.corpus.transitions()))
                .last()
                .asString()
                .startsWith("  followed by ");
    }

    @Test
    void aStallEndsItsTurn() {
        FakeSearch search = differing(MARKS_DIRTY + "; stall 250000000 made_up on madvise.cold, store", "");
        assertThat(follow(search, 3_000).results)
                .allMatch(result -> result.failures().size() <= 1);
        assertThat(search.bugs()).isNotEmpty();
    }

    @Test
    void aHarmlessChangeSaysHowFarItWasFollowed() {
        FakeSearch search = differing(MARKS_DIRTY, "");
        Change change = search.comparison().changes().get(0);
        assertThat(ChangeText.details(change, search.corpus.transitions())).endsWith("  not followed by further calls");

        follow(search, 3_000);
        assertThat(search.bugs()).isEmpty();
        assertThat(ChangeText.details(change, search.corpus.transitions()))
                .last()
                .asString()
                .matches("  followed without harm by \\d+ chains of up to [2-8] more calls and a read-back");
    }
}
