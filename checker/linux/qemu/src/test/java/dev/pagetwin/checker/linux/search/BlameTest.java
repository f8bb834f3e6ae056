package dev.pagetwin.checker.linux.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.function.Predicate;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/**
 * Random programs on a fake kernel and its base: the generator, the oracles, the judge and the shrinker. jqwik chooses
 * the bugs of the two kernels, and the seed of the search.
 */
@PropertyDefaults(tries = 5, afterFailure = AfterFailureMode.RANDOM_SEED, edgeCases = EdgeCasesMode.NONE)
class BlameTest {
    /** Search budgets, in steps. A search that ends at its first bug needs a small part of the second. */
    private static final int SHORT = 600;

    private static final int LONG = 60_000;

    /** The seeded bugs, in which {@code CALL} stands for the triggering call. */
    private static final List<String> EFFECTS = List.of(
            "lost-data on CALL, read",
            "wrong-data on CALL, read",
            "wrong-result on CALL, munmap",
            "warning NAME on CALL",
            "panic NAME on CALL",
            "stall NAME on CALL",
            "late-warning NAME on CALL",
            "leak 4 committed memory on CALL",
            "leak 400 committed memory on CALL",
            "leak kmalloc-128 objects on CALL");

    @Provide
    Arbitrary<String> baseBugs() {
        return bugs("in_base", "fork", "mlock", "madvise.dontneed", "setup mglru=yes, mprotect")
                .list()
                .ofMinSize(1)
                .ofMaxSize(2)
                .map(bugs -> String.join("; ", bugs));
    }

    @Provide
    Arbitrary<String> patchBugs() {
        return bugs("in_patch", "mremap", "migrate", "madvise.pageout", "store, madvise.free");
    }

    /** Only a new path gets a leak check, and no munmap follows the read-back. */
    @Provide
    Arbitrary<String> timedBugs() {
        return Arbitraries.of("madvise.cold race=1", "migrate race=1", "madvise.cold fail-nth=2", "migrate fail-nth=2")
                .flatMap(trigger -> bugs("in_base", trigger).map(bug -> bug + "; branch on " + trigger))
                .filter(bug -> !bug.contains("munmap"));
    }

    private static Arbitrary<String> bugs(String function, String... triggers) {
        return Combinators.combine(Arbitraries.of(EFFECTS), Arbitraries.of(triggers))
                .as((effect, trigger) -> effect.replace("NAME", function).replace("CALL", trigger));
    }

    @Property(seed = "1", tries = 3)
    void aSignalThatOnlyUncheckedProgramsGetIsBlamed(@ForAll int seed) {
        FakeSearch search = FakeSearch.of("sigbus on setup unchecked=yes, store", "");
        assertThat(search.from("vma=stack")
                        .seeded(seed)
                        .check(LONG, Strategy.RANDOM)
                        .bugs())
                .anyMatch(bug -> bug.isNew() && bug.signature().title().equals("spurious SIGBUS"));
    }

    @Property(seed = "1")
    void aCorrectKernelPasses(@ForAll int seed) {
        FakeSearch result = search("", null, seed, SHORT, _ -> false);
        assertThat(result.bugs()).isEmpty();
        assertThat(result.count(Counter.CALLS)).isPositive();
    }

    @Property(seed = "1")
    @StatisticsReport(onFailureOnly = true)
    void aKernelIsNeverBlamedAgainstItself(@ForAll("baseBugs") String kernel, @ForAll int seed) {
        List<Bug> bugs = search(kernel, kernel, seed, SHORT, _ -> false).bugs();
        assertThat(bugs).allMatch(Bug::isKnown);
        Statistics.collect(!bugs.isEmpty());
        Statistics.coverage(hit -> hit.check(true).percentage(percent -> percent > 50));
    }

    @Property(seed = "1")
    void aPatchThatOnlyShiftsTheTimingIsNeverBlamed(
            @ForAll("timedBugs") String base, @ForAll @IntRange(min = 1, max = 3) int shift, @ForAll int seed) {
        List<Bug> bugs = FakeSearch.of(base + "; shift " + shift, base, CallType.COLD, CallType.MIGRATE)
                .seeded(seed)
                .until(search -> !search.bugs().isEmpty())
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; madvise.cold", "default; migrate")
                .check(LONG, Strategy.RACES, Strategy.FAULT_INJECTION)
                .bugs();
        assertThat(bugs).isNotEmpty().allMatch(Bug::isKnown);
    }

    @Property(seed = "1")
    void aBugOnlyInThePatchIsBlamedAndShrunk(@ForAll("patchBugs") String patched, @ForAll int seed) {
        Finding finding = blamed(patched, "", seed);
        assertThat(finding.earlier()).isEmpty();
        assertThat(finding.program().calls()).hasSizeLessThanOrEqualTo(6);
    }

    @Property(seed = "1")
    @Tag("slow")
    void aBugOfTheBaseHidesNoOther(@ForAll("baseBugs") String base, @ForAll("patchBugs") String bug, @ForAll int seed) {
        Finding finding = blamed(base + "; " + bug, base, seed);
        assertThat(finding.reproduceOn(new Runner(FakeKernel.parse(bug)))).isNotNull();
    }

    @Property(seed = "1", tries = 3)
    @Tag("slow")
    void aSmallLeakShowsBesideALargeOneOfTheSameLeakCounter(@ForAll int seed) {
        String base = "leak 4000 committed memory on mmap";
        Finding finding = blamed(base + "; leak 4 committed memory on mlock", base, seed);
        assertThat(finding.program().toString()).contains("mlock");
    }

    @Example
    void aCacheThatFillsIsNoLeak() {
        String kernel = "cache 1 pages on mmap; cache 9 kmalloc-64 objects on mmap";
        FakeSearch result = search(kernel, null, 1, SHORT, _ -> false);
        assertThat(result.bugs()).isEmpty();
        assertThat(result.count(Counter.LEAK_CHECKS)).isPositive();
    }

    @Example
    void aLeakThatPausesIsNoCache() {
        Finding finding = blamed("pausing-leak vm_area_struct objects on mmap", null, 1);
        assertThat(finding.program().calls()).hasSize(1);
    }

    @Example
    void aLeakIsLocatedAmongTheProgramsOfABatch() {
        Finding finding = blamed("leak 3 pins on madvise.wipeonfork", null, 1);
        assertThat(finding.earlier()).isEmpty();
        assertThat(finding.program().calls()).hasSizeLessThanOrEqualTo(2);
        assertThat(finding.failure())
                .extracting(Failure::title, Failure::amount)
                .containsExactly("leaked pins", 3L);
    }

    @Property(seed = "1")
    @Tag("slow")
    void aFailureKeepsTheEarlierProgramThatItNeeds(@ForAll("patchBugs") String bug, @ForAll int seed) {
        assertThat(blamed(bug + " after mlock", "", seed).earlier())
                .singleElement()
                .asString()
                .contains("mlock");
    }

    /** The first failure that is blamed on the patch. It repeats. */
    private static Finding blamed(String patched, String base, int seed) {
        List<Bug> bugs = search(patched, base, seed, LONG, Bug::isNew).bugs();
        assertThat(bugs).extracting(Bug::judgement).hasAtLeastOneElementOfType(Judgement.New.class);
        Finding finding =
                bugs.stream().filter(Bug::isNew).findFirst().orElseThrow().finding();
        assertThat(finding.reproduceOn(new Runner(FakeKernel.parse(patched)))).isEqualTo(finding);
        return finding;
    }

    /** {@code base} may be null. */
    private static FakeSearch search(String patched, String base, int seed, int steps, Predicate<Bug> last) {
        return FakeSearch.of(patched, base)
                .seeded(seed)
                .until(search -> search.bugs().stream().anyMatch(last))
                .check(steps, Strategy.RANDOM);
    }
}
