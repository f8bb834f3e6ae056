package dev.pagetwin.checker.kernel.explore;

import static dev.pagetwin.checker.kernel.explore.FakeSearch.FEATURES;
import static dev.pagetwin.checker.kernel.explore.FakeSearch.steps;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.explore.FakeSearch.Run;
import dev.pagetwin.checker.kernel.explore.Transition.Metric;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.vm.FakeKernel;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Breadth-first searches of fake kernels. */
class ExplorerTest {
    private static Run explore(String patched, String base, int depth, int threads, CallType... changed) {
        return FakeSearch.of(patched, base, changed).explore(depth, threads);
    }

    @Test
    void aKernelDoesNotDifferFromItself() {
        String kernel = "count 3 made_up on mlock";
        Run run = explore(kernel, kernel, 1, 1);
        assertThat(run.bugs()).isEmpty();
        assertThat(run.search().transitions())
                .hasSizeGreaterThan(200)
                .allMatch(one -> one.differences().isEmpty());
        assertThat(run.search().costs()).isEmpty();
    }

    @Test
    void programsWithEqualPagesAndVmasAreOneState() {
        List<State> states = explore("", null, 2, 2, CallType.MUNLOCK).search().expanded();
        assertThat(states)
                .extracting(state -> state.steps().toString())
                .doesNotHaveDuplicates()
                .contains("[]", "[madvise.pageout mm=A va=0 len=4]", "[madvise.pageout mm=A va=0]")
                .contains("[mlock mm=A va=0 len=4 populate=yes]", "[vmsplice mm=A va=0]")
                .noneMatch(steps -> steps.contains("store") || steps.contains("willneed"));
    }

    @Test
    void theResultDoesNotDependOnTheThreads() {
        String patched = "count made_up on fork, munmap; lost-data on vmsplice, munmap, read";
        Run one = explore(patched, "", 2, 1, CallType.MUNMAP);
        Run three = explore(patched, "", 2, 3, CallType.MUNMAP);
        assertThat(one.changes()).isNotEmpty();
        assertThat(one.blamed()).isEqualTo(three.blamed());
        assertThat(one.result()).isEqualTo(three.result());
    }

    @Test
    void theTripToSwapShowsDataThatTheCallHasLost() {
        Run run = explore("lost-data on madvise.cold, madvise.pageout, read", "", 1, 1, CallType.COLD);
        assertThat(run.blamed().finding().program().calls())
                .extracting(Call::type)
                .endsWith(CallType.COLD, CallType.PAGEOUT, CallType.READ);
        assertThat(run.search().levels()).isEmpty();
    }

    @Test
    void aChangeIsShownByItsShortestProgram() {
        Run run = explore("count 2 made_up on mlock, mremap dontunmap=yes", "", 2, 2, CallType.MREMAP);
        assertThat(run.bugs()).isEmpty();
        assertThat(run.changes()).singleElement().satisfies(change -> {
            assertThat(steps(change.example())).containsExactly(CallType.MLOCK, CallType.MREMAP);
            assertThat(change.difference()).hasToString("made_up in vmstat is +2, was 0");
            assertThat(change.transitions()).allMatch(one -> one.call().has(Arg.DONTUNMAP));
        });
    }

    @Test
    void oneCauseIsOneChangeAndAResultComesFirst() {
        Run run = explore("count one on mlock; count other on mlock; wrong-result on migrate via=mbind", "", 1, 1);
        assertThat(run.changes())
                .extracting(Change::signature)
                .containsExactly(
                        "behaviour change: result of migrate", "behaviour change: one in vmstat, other in vmstat");
    }

    @Test
    void theBaseJudgesACallThatTheSpecificationLeavesOpen() {
        Run run = explore("wrong-result on mmap beyond=yes", "", 1, 1, CallType.MMAP);
        assertThat(run.blamed().signature().title()).isEqualTo("EINVAL from mmap");
        Run reversed = explore("", "wrong-result on mmap beyond=yes", 1, 1, CallType.MMAP);
        assertThat(reversed.bugs()).isEmpty();
        assertThat(reversed.changes())
                .singleElement()
                .matches(change -> change.example().open());
    }

    @Test
    void aDifferenceThatADisturbanceEndsIsNoChange() {
        Run run = explore("undisturbed-count made_up on mlock", "", 1, 1, CallType.MLOCK);
        assertThat(run.changes()).isEmpty();
        assertThat(run.search().behaviour().timed()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(ints = {4000, 4001})
    void aCallIsDearerAboveTenPercent(int instructions) {
        List<CostChange> costs = explore("slow " + instructions + " on fork", "", 1, 1, CallType.FORK, CallType.MLOCK)
                .search()
                .costs();
        assertThat(costs)
                .extracting(CostChange::type, CostChange::metric, CostChange::dearer)
                .isEqualTo(instructions > 4000 ? List.of(tuple(CallType.FORK, Metric.INSTRUCTIONS, true)) : List.of());
    }

    @Test
    void whatCompactionCountsAndCostsIsNoChange() {
        Run run = explore("count made_up on compact; slow 20000 on compact", "", 1, 1, CallType.COMPACT);
        assertThat(run.search().count(Result.COMPARED)).isGreaterThan(1);
        assertThat(run.changes()).isEmpty();
        assertThat(run.search().costs()).isEmpty();
    }

    @Test
    void aCostThatADisturbanceEndsIsNoChange() {
        assertThat(explore("undisturbed-slow 20000 on fork", "", 1, 1, CallType.FORK)
                        .search()
                        .costs())
                .isEmpty();
    }

    @Test
    void aCrashOfTheBaseIsCountedAndNotExpanded() {
        String kernel = "warning made_up on mlock";
        Run run = explore(kernel, kernel, 2, 2, CallType.MUNLOCK);
        assertThat(run.bugs()).singleElement().matches(Bug::known);
        assertThat(run.search().count(Result.FAILED_PRIVATELY)).isPositive();
        assertThat(run.search().depth()).isEqualTo(2);
        assertThat(run.search().expanded())
                .noneMatch(state -> state.steps().toString().contains("mlock"));
    }

    @Test
    void aCrashThatThePatchFixesStaysPrivateAndIsNoChange() {
        Run run = explore("", "warning made_up on mlock", 1, 1, CallType.MLOCK);
        assertThat(run.search().ofBase())
                .extracting(one -> one.failure().title())
                .containsExactly("WARNING in made_up");
        assertThat(run.search().count(Result.FAILED_PRIVATELY)).isPositive();
        assertThat(run.changes()).isEmpty();
    }

    @Test
    void eachAllocationOfACallThatRanThePatchFails() {
        Run run = explore("leak pages on mprotect fail-nth=3", "", 1, 1, CallType.MPROTECT);
        assertThat(run.blamed().finding().program().toString()).contains("fail-nth=3");
        assertThat(run.search().count(Result.MISSED_PATCH)).isPositive();
    }

    @Test
    void theRootsCoverEveryDeviceAndTheirCallsTheTable() {
        List<Root> roots = Root.all(FEATURES);
        assertThat(roots.stream().map(root -> root.setup().get(Arg.SWAP)).distinct())
                .hasSameSizeAs(Arg.SWAP.words());
        assertThat(roots).allMatch(root -> root.program().equals(root.program().defined()));
        Set<CallType> made = roots.stream()
                .flatMap(root -> Stream.of("pin", "uffd.register", "fork child=B")
                        .map(call -> new State(root, root.program(), 0, List.of(), "").then(List.of(Call.parse(call))))
                        .flatMap(path -> new Alphabet(FEATURES, root, path).all().stream()))
                .map(Call::type)
                .collect(Collectors.toSet());
        assertThat(CallTable.rows())
                .extracting(CallRow::type)
                .filteredOn(type -> !made.contains(type))
                .containsExactly(CallType.SETUP, CallType.MUNMAP_ALL, CallType.OBSERVE);
    }

    @Test
    void aRootThatTheKernelLacksIsNamed() {
        Capabilities kernel = FEATURES.without(Feature.BRD, "none");
        FakeSearch fake = FakeSearch.of("", null);
        Kernels kernels = new Kernels(kernel, new BitSet(), FakeKernel.CORRECT, null);
        Explorer explorer = new Explorer(kernels, Engine.threads(kernels, 1, fake), fake.triage(), fake);
        List<Root> onBrd = Root.all(kernel).stream()
                .filter(root -> root.name().equals("mthp"))
                .toList();
        assertThat(explorer.explore(onBrd, 1).skippedRoots()).containsExactly(Map.entry("mthp", "needs swap on brd"));
    }
}
