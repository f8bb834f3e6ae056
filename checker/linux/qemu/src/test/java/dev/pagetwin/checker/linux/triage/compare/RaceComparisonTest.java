package dev.pagetwin.checker.linux.triage.compare;

import static dev.pagetwin.checker.linux.search.FakeSearch.FEATURES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.RaceComparison;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import org.junit.jupiter.api.Test;

public class RaceComparisonTest {
    private static final String KEEPS = "kept-block on mlock race=1, madvise.cold";
    private static final String CONFLICTS = "slow 0 on mlock race=1, madvise.cold";

    /** MADV_COLD preempts a call in the window of the kernel under test. */
    public static RaceComparison job(String first, Kernels kernels) {
        State from = State.parse("default");
        Race race = Race.of(AddressSpace.of(FEATURES, from), 1, List.of(Call.parse(first), Call.of(CallType.COLD)));
        return new RaceComparison(from, race.at(((FakeKernel) kernels.tested()).window(), 0));
    }

    private static FakeSearch compare(String patched, String base) {
        Kernels kernels = FakeSearch.kernels(patched, base, CallType.COLD);
        return new FakeSearch(kernels).run(job("mlock", kernels));
    }

    @Test
    void aRaceOutcomeUniqueToThePatchIsAChange() {
        assertThat(compare(KEEPS, CONFLICTS).comparison().changes())
                .extracting(Change::signature)
                .containsExactly("behaviour change in a race: st_blocks");
    }

    @Test
    void anOutcomeIsNoChangeIfTheBaseCanReachItOrItNeedsNoRace() {
        for (FakeSearch search : List.of(
                compare(KEEPS + "; shift 1", KEEPS),
                compare(KEEPS, "kept-block on madvise.cold race=1, mlock"),
                compare("kept-block on madvise.cold", CONFLICTS))) {
            assertThat(search.count(Counter.RACES_COMPARED)).isOne();
            assertThat(search.comparison().changes()).isEmpty();
        }
    }

    @Test
    void comparisonIsInconclusiveIfTheBaseCannotBeRecordedOrCrashes() {
        for (String base : List.of("", "panic made_up on mlock race=1, madvise.cold")) {
            FakeSearch search = compare(KEEPS, base);
            assertThat(search.count(Counter.RACES_UNDECIDED)).isOne();
            assertThat(search.comparison().changes()).isEmpty();
        }
    }

    @Test
    void onlyOnePreemptionAfterComparableCallsIsCompared() {
        RaceComparison job = job("mlock", FakeSearch.kernels("", ""));
        assertThat(RaceComparison.applies(job.from(), job.race())).isTrue();
        assertThat(RaceComparison.applies(job.from(), job.race().at(1, 1))).isFalse();
        assertThat(RaceComparison.applies(State.parse("default; kswapd"), job.race()))
                .isFalse();
    }

    @Test
    void aRaceInAFlushIsAChangeUnlessASimilarScheduleOfTheBaseHasItsOutcome() {
        assertThat(changesInFlush(KEEPS + " resume-flush=1", CONFLICTS)).hasSize(1);
        assertThat(changesInFlush(KEEPS + " resume-flush=1", KEEPS + " resume-flush=2"))
                .isEmpty();
        assertThat(changesInFlush(KEEPS + " resume-flush=1; shift 1", KEEPS + " resume-flush=1"))
                .isEmpty();
        assertThat(changesInFlush(KEEPS, CONFLICTS)).as("needs no flush").isEmpty();
    }

    private static List<Change> changesInFlush(String patched, String base) {
        Kernels kernels = FakeSearch.kernels(patched, base, CallType.COLD);
        RaceComparison plain = job("mlock", kernels);
        Race race =
                Race.of(AddressSpace.of(FEATURES, plain.from()), 2, plain.race().calls());
        assertThat(RaceComparison.applies(plain.from(), race)).isFalse();
        assertThat(RaceComparison.applies(plain.from(), race.inFlush(1))).isTrue();
        return new FakeSearch(kernels)
                .run(new RaceComparison(plain.from(), race.inFlush(1)))
                .comparison()
                .changes();
    }

    @Test
    void aFailureDuringTheComparisonIsReported() {
        assertThat(compare("warning made_up on mlock race=1, madvise.cold", CONFLICTS)
                        .blamed()
                        .failure()
                        .title())
                .isEqualTo("WARNING in made_up");
    }
}
