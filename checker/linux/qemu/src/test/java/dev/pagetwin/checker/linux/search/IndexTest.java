package dev.pagetwin.checker.linux.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.search.Scheduler.Share;
import dev.pagetwin.checker.linux.search.index.Index;
import dev.pagetwin.checker.linux.search.index.IndexBuilder;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

public class IndexTest {
    private static final List<String> FILES = List.of("failing", "plain", "cold");
    public static final Index INDEX = build();

    private static Index build() {
        IndexBuilder builder = new IndexBuilder(FakeVm.functions(), Progress.NONE, Stop.NEVER);
        FakeSearch.of("warning made_up on mlock", null)
                .until(_ -> false)
                .make(
                        TransitionChecks.READ_BACK_IF_PATCH_RAN,
                        "default; madvise.cold fail-nth=1",
                        "default; fork; fork; madvise.cold")
                .make(
                        TransitionChecks.READ_BACK_IF_PATCH_RAN,
                        "default; fork; madvise.cold",
                        "default; mprotect fail-nth=1")
                .make(
                        TransitionChecks.READ_BACK_IF_PATCH_RAN,
                        "default; munlock",
                        "default; fork; munlock",
                        "backing=shared; fork; munlock")
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; mlock", "tags=none; mlock")
                .replaying(
                        FakeSearch.input("cold", "setup; mmap; madvise.cold; read"),
                        FakeSearch.input("plain", "setup; mmap; read"),
                        FakeSearch.input("failing", "setup; mmap; mlock; read"))
                .check(FakeSearch.AMPLE, Strategy.REPLAY)
                .results
                .forEach(result -> builder.take(Strategy.DIRECTED, result));
        return builder.build(FILES);
    }

    private static Predicate<KernelFunction> named(String name) {
        return function -> function.name().equals(name);
    }

    @Test
    void aPathHasItsCheapestProgramAndAnInjectedFailureOnlyIfItNeedsOne() {
        assertThat(INDEX.transitionsEntering(named("madvise.cold")))
                .startsWith(State.parse("default; fork; madvise.cold"))
                .noneMatch(state -> state.lastMove().hasInjectedFailure());
        assertThat(INDEX.transitionsEntering(named("mprotect")))
                .containsExactly(State.parse("default; mprotect fail-nth=1"));
    }

    @Test
    void aFailureOfTheBaseIsKeptOnceAndIsNoSeed() {
        assertThat(INDEX.failures())
                .extracting(finding -> finding.failure().title())
                .containsExactly("WARNING in made_up");
        assertThat(INDEX.transitionsEntering(named("mlock"))).isEmpty();
    }

    @Test
    void aCounterexampleIsRedundantIfItPassesAndHasNoPathOfItsOwn() {
        assertThat(INDEX.redundantCounterexamples(FILES, named("madvise.cold"))).containsExactly("plain");
        assertThat(INDEX.redundantCounterexamples(FILES, named("mmap")))
                .hasSize(1)
                .doesNotContain("failing");
    }

    @Test
    void indexedProgramsLeadASearchToThePatch() {
        FakeSearch search = FakeSearch.of("lost-data on fork, madvise.cold, read", "", CallType.COLD);
        List<State> seeds = INDEX.transitionsEntering(named("madvise.cold"));
        List<Share> shares = new SearchPlan(search.corpus, FakeSearch.STARTS, seeds, List.of(), new Dice(1))
                .forCheck(Set.of(Strategy.DIRECTED), Set.of(), List.of());
        assertThat(search.run(SearchBudget.of(SearchBudget.STEPS_PER_JOB), shares)
                        .bugs())
                .anyMatch(Bug::isNew);
    }

    @Test
    void aCostlierProgramIsKeptOnlyForANewValue() {
        assertThat(INDEX.transitionsEntering(named("munlock")))
                .containsExactly(State.parse("default; munlock"), State.parse("backing=shared; fork; munlock"));
    }

    @Test
    void noCounterexampleIsRedundantForAFunctionThatNothingEnters() {
        assertThat(INDEX.redundantCounterexamples(FILES, named("collapse"))).isEmpty();
    }
}
