package dev.pagetwin.checker.linux.search.litmus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Traces;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.check.DesignVerdict;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.litmus.verdict.OpenClaim;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SweepTest {
    private static final String RACE = "mmap; store data=1; madvise.pageout race=1 delay=*; load; observe";

    private final List<String> failures = new ArrayList<>();
    private final List<String> progress = new ArrayList<>();
    private boolean failFast;

    /** QEMU dies once the progress has this many runs. */
    private long runsUntilQemuDies = Long.MAX_VALUE;

    private boolean interrupted;
    private boolean diesByCtrlC;

    private Sweep sweep(Litmus test, String bugs, int threads, boolean exhaustive) {
        FakeKernel kernel = FakeKernel.parse(bugs);
        Capabilities features = new Capabilities("0.0", FakeVm.PAGE_SIZE, Map.of(), /* countsSlabs= */ true);
        Sweep.Listener listener = new Sweep.Listener() {
            @Override
            public void take(JobResult result) {
                result.failures()
                        .forEach(failed -> failures.add(failed.ours().get(0).title()));
            }

            @Override
            public void at(String activity, long done, long total) {
                progress.add(activity);
                if (done >= runsUntilQemuDies) {
                    interrupted = diesByCtrlC;
                    throw new GuestException("QEMU has ended");
                }
            }

            @Override
            public boolean interrupted() {
                return interrupted;
            }

            @Override
            public boolean shouldStop() {
                return interrupted || failFast && !failures.isEmpty();
            }
        };
        // With one thread, an engine needs no closing and stays usable for lookForOutcomesOf.
        Engine engine = new Engine.Threads(new Kernels(features, Patch.NONE, kernel, null), threads, listener);
        Sweep sweep = new Sweep(new Runner(kernel), features, engine, listener, /* checksLeaks= */ true);
        sweep.run(test.cases(), exhaustive);
        if (threads > 1) {
            engine.close();
        }
        return sweep;
    }

    private OutcomeTable<Sweep> table(String text, String patched, String base) {
        Litmus test = parse(text);
        return new OutcomeTable<>(
                test,
                sweep(test, patched, 1, /* exhaustive= */ false),
                base == null ? null : sweep(test, base, 1, /* exhaustive= */ false));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mlock race=1, load, munlock",
                "load race=1, mlock, munlock",
                "load, munlock race=1, mlock",
                "setup cpus=2, munlock race=1"
            })
    void eachCallIsPreemptedOnOneCpuAndOnTwo(String trigger) {
        table("mmap; mlock race=2 delay=*; load; munlock", "warning bug on " + trigger, null);
        assertThat(failures).containsOnly("WARNING in bug");
    }

    @Test
    void eachInjectedFailureIsCheckedForLeaks() {
        OutcomeTable<Sweep> table =
                table("mmap; munmap fail-nth=*", "leak 4 committed memory on munmap fail-nth=4", null);
        assertThat(failures).containsExactly("leaked committed memory");
        assertThat(table.tested().summaryLines()).contains("4 injected failures", "5 runs checked for leaks");
    }

    @Test
    void anAnswerThatIsNotThatOfOneSystemCallHasANote() {
        String note = "mremap: refused as a whole, and then made in parts (Linux returned EFAULT)";
        String test = "setup unchecked=yes; mmap len=2; mprotect len=%d prot=ro; mremap len=2 to=4";
        Sweep split = table(test.formatted(1), "", null).tested();
        Sweep whole = table(test.formatted(2), "", null).tested();

        assertThat(split.summaryLines()).contains(note);
        assertThat(split.results().statistics().group(CounterGroup.DETOUR)).containsOnlyKeys(note);
        assertThat(whole.summaryLines()).noneMatch(line -> line.startsWith("mremap"));
        assertThat(split.results().detourNotesThatDifferFrom(whole.results()))
                .containsExactly("only on the base, " + note);
        assertThat(whole.results().detourNotesThatDifferFrom(split.results()))
                .containsExactly("not on the base, " + note);
        assertThat(split.results().detourNotesThatDifferFrom(split.results())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "setup tracking=async; mmap len=2; reclaim len=256; load",
        "setup tracking=async; mmap len=2; store race=1 delay=*; reclaim len=256",
        "mmap len=2; fork child=B; reclaim len=256 kill=yes"
    })
    void aReclaimMayAskForMorePagesThanTheTestHas(String test) {
        assertThat(table(test, "", null).tested().results().runs()).isPositive();
        assertThat(failures).isEmpty();
    }

    @Test
    void anErrorOfSeveralSystemCallsHasANote() {
        String test = "mmap map=shared; file.sync";
        assertThat(table(test, "returns-error 5 on file.sync", null).tested().summaryLines())
                .contains("file.sync: the result is the first error of several system calls");
        assertThat(table(test, "", null).tested().summaryLines()).noneMatch(line -> line.startsWith("file.sync"));
    }

    @Test
    void onlyAnExhaustiveSweepClaimsEveryInstruction() {
        Litmus test = parse("fork child=B; munmap kill=yes delay=*");
        String bug = "warning bug on munmap delay=12345";
        assertThat(sweep(test, bug, 1, /* exhaustive= */ false).summaryLines())
                .anyMatch(line -> line.contains("only some shared accesses") && line.contains("--exhaustive"));
        assertThat(failures).isEmpty();
        assertThat(sweep(test, bug, 1, /* exhaustive= */ true).summaryLines()).contains("swept every instruction");
        assertThat(failures).containsExactly("WARNING in bug");
    }

    @Test
    void theProgressOfARaceHasThePlannedRuns() {
        long runs = table(RACE, "", null).tested().results().runs();

        assertThat(progress).anyMatch(line -> line.matches("\\d+ of " + Phrases.count(runs, "run")));
    }

    @Test
    void ctrlCKeepsTheOutcomesSoFarThoughItKillsQemu() {
        runsUntilQemuDies = 5;
        assertThatThrownBy(() -> table(RACE, "", null)).isInstanceOf(GuestException.class);

        diesByCtrlC = true;
        OutcomeTable<Sweep> table = table(RACE, "", null);

        assertThat(table.lines()).isNotEmpty();
        assertThat(table.tested().isComplete(table.test().cases().get(0))).isFalse();
        assertThat(table.tested().summaryLines()).contains("no sweep finished");
    }

    @ParameterizedTest
    @CsvSource({"10000, 10001", "400000, 6666", "50000000, 500"})
    void aLongerCallGetsFewerOfItsLikelyDelays(int length, int runs) {
        List<Integer> unlocks =
                IntStream.range(0, 10_000).mapToObj(i -> i * (length / 10_000)).toList();
        Litmus.Case testCase = parse(RACE).cases().get(0);
        SweptRace race = new SweptRace(
                testCase,
                Variant.asWritten(testCase.program()),
                new PreemptionPoints(new TreeMap<>(), unlocks, length, /* complete= */ true));

        assertThat(race.likelyDelays(/* exhaustive= */ false).toArray())
                .hasSize(runs)
                .doesNotHaveDuplicates()
                .startsWith(0)
                .endsWith(length);
        assertThat(race.likelyDelays(/* exhaustive= */ true).count()).isEqualTo(10_001);
    }

    @Test
    void anOpenRaceSaysSoAndIsJudgedInSequence() {
        OutcomeTable<Sweep> table = table(
                "mmap len=2; store len=2 data=1 race=1 delay=*; madvise.pageout; read", "lost-data on read", null);
        assertThat(table.tested().summaryLines()).anyMatch(line -> line.startsWith("unchecked:"));
        assertThat(failures).containsExactly("lost data");
    }

    @Test
    void otherTimingIsNoChange() {
        assertThat(table(RACE, "small-folios on load race=1; shift 1", "small-folios on load race=1")
                        .describeDifferences())
                .isEmpty();
        OutcomeTable<Sweep> fixed = table(
                "mmap; load race=1 delay=5000; sleep; observe",
                "small-folios on load race=1; shift 1",
                "small-folios on load race=1");
        assertThat(fixed.describeDifferences()).isEmpty();
        assertThat(fixed.countUncomparedCases()).isOne();
    }

    @Test
    void anOutcomeThatOnlyOneSampleHasHitIsNoChange() {
        OutcomeTable<Sweep> table = table(RACE, "small-folios on load delay=5000", "small-folios on load delay=5003");
        assertThat(table.describeDifferences()).isEqualTo("1 outcome only with the patch");
        table.base().lookForOutcomesOf(table.tested());
        assertThat(table.describeDifferences()).isEmpty();
    }

    @Test
    void aFactThatDependsOnTheStartTimeIsNoChangeAndHidesNoOther() {
        OutcomeTable<Sweep> table = table(
                "for n in 2,3; mmap len=$n; observe",
                "small-folios on mmap len=2; large-folios on mmap len=3",
                "small-folios on sleep, mmap");
        table.tested().markNoisyCasesAgainst(table.base());
        assertThat(table.lines())
                .filteredOn(line -> line.contains("(only"))
                .hasSize(2)
                .allMatch(line -> line.contains("n=3"));
    }

    @Test
    void outcomesAreComparedCaseByCase() {
        OutcomeTable<Sweep> table = table(
                "for n in 2..4; mmap len=$n; observe; show 2:valid",
                "small-folios on mmap len=2",
                "small-folios on mmap len=3");
        assertThat(table.lines())
                .containsExactly(
                        "  2: observe",
                        "    base   patch  outcome",
                        "       1       0  2:!valid for n=2 (only on the base)",
                        "       0       1  2:valid for n=2 (only with the patch)",
                        "       1       0  2:valid for n=3 (only on the base)",
                        "       0       1  2:!valid for n=3 (only with the patch)",
                        "       1       1  2:!valid for n=4");
    }

    @Test
    void theTableDoesNotDependOnTheThreads() {
        Litmus test = parse(RACE);
        Sweep oneWorker = sweep(test, "", 1, /* exhaustive= */ false);
        Sweep threeWorkers = sweep(test, "", 3, /* exhaustive= */ false);
        assertThat(new OutcomeTable<>(test, threeWorkers, null).lines())
                .isEqualTo(new OutcomeTable<>(test, oneWorker, null).lines());
        assertThat(threeWorkers.summaryLines()).isEqualTo(oneWorker.summaryLines());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            require r:data=1..3       |
            require r:data=1,2        | n=2
            require n=1 r:data=1,2    |
            require r:!data=1         | n=1
            forbid r:data=3           | n=2
            forbid n=1 r:data<2 r:signal=SIGBUS |
            forbid r:data=2 1:result=0 | n=1,2
            forbid r:data=2 1:result=EINVAL |
            require r:data<3          | n=2
            require r:data<=2         | n=2
            require r:data>1          | n=1
            require r:data>=2         | n=1
            require r:data=$n..$n+1   |
            require r:data<=2*$n-1    | n=1
            require r:faults>-cont    |
            require r:faults=2:faults |
            require r:faults<2:faults | n=1,2
            require r:vmstat.pgfault=1 1:vmstat.pgfault=0 |
            exists r:data=2           |
            exists r:data=3           | n=1
            """)
    void aClaimHoldsPageByPageAndCaseByCase(String claim, String broken) {
        assertThat(openClaims(table(
                        "for n in 1,2; mmap len=2; store len=2 data=$n vary=by-page; r: read len=2; " + claim,
                        "",
                        null)))
                .extracting(TestResult::text)
                .isEqualTo(broken == null ? List.of() : List.of("FAIL: " + claim + " does not hold for " + broken));
    }

    @ParameterizedTest
    @ValueSource(strings = {"forbid", "require", "exists"})
    void aFailedRunDecidesNoClaimAndNoChange(String kind) {
        OutcomeTable<Sweep> table = table("mmap; load; " + kind + " 2:data=0", "warning bug on load", "");
        assertThat(openClaims(table)).extracting(TestResult::verdict).containsExactly(Verdict.INCONCLUSIVE);
        assertThat(table.describeDifferences()).isEmpty();
    }

    @Test
    void aClaimIsAboutEachPageThatIsObserved() {
        assertThat(openClaims(table(
                        "for n in 0..7; mmap len=8; store va=$n data=1; o: observe len=8; forbid o:present", "", null)))
                .extracting(TestResult::text)
                .containsExactly("FAIL: forbid o:present does not hold for n=0..7");
    }

    @Test
    void aCaseThatMissesItsAssumedStateIsInconclusiveAndHidesNoOther() {
        OutcomeTable<Sweep> table =
                table("for n in 1,2; mmap; store data=$n; r: load; assume r:data=1; require r:data=3", "", null);
        assertThat(openClaims(table))
                .extracting(TestResult::text)
                .containsExactly(
                        "INCONCLUSIVE: assume r:data=1 does not hold for n=2",
                        "FAIL: require r:data=3 does not hold for n=1");
    }

    @Test
    void aCaseThatBreaksAClaimOnTheBaseHidesNoOther() {
        String test = "for n in 1,2; mmap len=2; munmap len=$n; mmap; o: observe; forbid o:valid";
        assertThat(openClaims(table(test, "small-folios on munmap", "small-folios on munmap len=2")))
                .extracting(TestResult::text)
                .containsExactly("FAIL: forbid o:valid does not hold for n=1; it does on the base");
    }

    @Test
    void aStallShowsBeforeAnyRaceIsProfiled() {
        failFast = true;
        Sweep sweep = table(RACE, "stall bug on madvise.pageout", null).tested();
        assertThat(failures).containsExactly("stall in bug");
        assertThat(progress).containsExactly("0 runs");
        assertThat(sweep.summaryLines()).contains("1 run failed").noneMatch(line -> line.contains("preemption points"));
    }

    @Test
    void aJobEndsAtItsFirstStall() {
        failFast = true;
        table(RACE, "stall bug on madvise.pageout race=1", null);
        assertThat(failures).containsExactly("stall in bug");
    }

    @Test
    void falseFactsAreShownAndShowChoosesAmongThem() {
        String test = "mmap; store; observe len=2";
        assertThat(String.join(" ", table(test, "large-folios on store", null).lines()))
                .contains("order=4,-", "!cont", "!swapped");
        assertThat(table(test + "; show 3:cont 1:result", "", null).lines())
                .startsWith("  1: mmap -> always result=0", "  3: observe len=2 -> always !cont");
    }

    @ParameterizedTest
    @ValueSource(strings = {"forbid", "require", "exists", "assume"})
    void aCounterThatTheKernelLacksIsNotZero(String kind) {
        OutcomeTable<Sweep> table = table("mmap; " + kind + " 1:vmstat.new=0", "", null);
        assertThat(table.lines()).contains("  1: mmap -> always vmstat.new=unknown");
        assertThat(openClaims(table))
                .extracting(TestResult::text)
                .containsExactly(
                        "INCONCLUSIVE: " + kind + " 1:vmstat.new=0 cannot be judged: the kernel reports no vmstat.new");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup; mmap           | require o:swap-count=1 o:saved-tags |
            setup; mmap           | forbid o:saved-tags                 | FAIL
            setup; mmap mte=yes   | require o:saved-tags                | FAIL
            setup cpus=2; mmap    | forbid o:saved-tags                 | INCONCLUSIVE
            setup; mmap           | forbid o:dirty                      |
            setup swap=loop limit=99; mmap | forbid o:dirty             |
            """)
    void aSwappedPageHasTheFactsOfItsSlot(String start, String claim, Verdict verdict) {
        String test = start + "; store data=1; madvise.pageout; o: observe; " + claim;
        assertThat(openClaims(table(test, "frames 256 on mmap; unsaved-tags on mmap mte=yes", null)))
                .extracting(TestResult::verdict)
                .isEqualTo(verdict == null ? List.of() : List.of(verdict));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup hugetlb=4; mmap map=shared | dirty
            setup hugetlb=4; mmap; store     | exclusive
            mmap map=shared; reclaim         | saved-tags
            """)
    void aFactThatWasNotReadIsNotFalse(String calls, String fact) {
        assertThat(openClaims(table(calls + "; o: observe; forbid o:" + fact, "", null)))
                .extracting(TestResult::verdict)
                .containsExactly(Verdict.INCONCLUSIVE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mmap                                | none             |
            setup swap=zram; mmap               | none             | swap=zram had no effect: the swap device saw no I/O
            mmap; madvise.pageout               | swpout_zero      | store data first
            mmap; madvise.pageout               | pswpout          |
            setup zswap=yes; mmap               | pswpout          | zswap stored no page
            setup zswap=yes; mmap               | zswpout          |
            setup limit=99; mmap                | none             | limit=99 had no effect
            setup order=4; mmap                 | none             | order=4 had no effect
            setup order=4; mmap                 | anon_fault_alloc |
            setup order=4; fallocate            | anon_fault_alloc | the file got no such folio
            for n in 1,2; setup cpus=$n; mmap   | none             | for n=2, cpus=2 had no effect
            setup file=disk; mmap               | none             | no call uses the file
            setup file=disk; mmap map=shared    | none             |
            """)
    void aSettingWithoutEffectIsNamed(String text, String event, String expected) {
        Litmus test = parse(text);
        List<String> statements = IneffectiveSettings.warningsFor(
                test, sweep(test, "", 1, /* exhaustive= */ false), new Runner(setup -> counting(event, setup)));
        assertThat(statements).hasSize(expected == null ? 0 : 1).allMatch(line -> line.contains(expected));
        assertThat(statements).allMatch(line -> line.contains("had no effect") == text.contains("setup"));
    }

    /** A correct VM in whose counter files one event has happened. */
    private static Vm counting(String event, Call setup) {
        Vm vm = FakeKernel.CORRECT.boot(setup);
        InvocationHandler handler = (_, method, arguments) -> {
            if (!method.getName().equals("read")) {
                return method.invoke(vm, arguments);
            }
            String path = (String) arguments[0];
            return Traces.read(path.endsWith(event) ? "1\n" : "0\n" + event + " 1\npswpout 0\n");
        };
        return (Vm) Proxy.newProxyInstance(Vm.class.getClassLoader(), new Class<?>[] {Vm.class}, handler);
    }

    @Test
    void readingACounterDoesNotChangeTheLaterCalls() {
        assertThat(openClaims(table(
                        "mmap; observe; show 1:vmstat.pgfault; forbid 2:valid",
                        "small-folios on observe view=system",
                        null)))
                .isEmpty();
    }

    @Test
    void anotherCostIsNoBehaviourChangeButCanBreakAClaim() {
        OutcomeTable<Sweep> table =
                table("mmap; munmap; require 2:instructions<=1:instructions", "slow 5 on munmap", "");
        assertThat(table.describeDifferences()).isEmpty();
        assertThat(table.lines())
                .filteredOn(line -> line.contains("2:instructions="))
                .hasSize(2);
        assertThat(openClaims(table)).extracting(TestResult::verdict).containsExactly(Verdict.FAIL);
    }

    @Test
    void twoKernelsShareATable() {
        String test = "for n in 1..3; mmap len=$n; observe; show 2:valid";
        JointTable joint = new JointTable();
        joint.add("old", table(test, "warning bug on mmap len=3", null));
        joint.add("the/new/Image", table(test, "small-folios on mmap len=2", null));
        assertThat(joint.summary()).isEqualTo("the outcomes differ in 1 of 2 cases; 1 case not compared");
        assertThat(joint.lines())
                .endsWith(
                        "     old  the/new/Image  outcome",
                        "       1              1  2:!valid for n=1",
                        "       1              0  2:!valid for n=2",
                        "       0              1  2:valid for n=2",
                        "       0              1  2:!valid for n=3",
                        "       1              0  FAILED for n=3");
    }

    @Test
    void aClaimIsNotSaidToHoldOnABaseThatMissesTheAssumedState() {
        OutcomeTable<Sweep> table =
                table("mmap; o: observe; assume o:valid; require o:cont", "small-folios on mmap", "");

        assertThat(openClaims(table))
                .extracting(TestResult::text)
                .containsExactly("FAIL: require o:cont does not hold");
    }

    @Test
    void theListingOfAReportIsATest() {
        Program program =
                Program.parse("setup pages=4; mmap mte=yes; stg tag=1 race=1 delay=70; madvise.pageout; read");
        String listing = String.join("\n", KernelCex.listing(program));
        assertThat(parse(listing).cases()).extracting(Litmus.Case::program).containsExactly(program);
    }

    private static Litmus parse(String text) {
        return Litmus.parse("t", text.replace("; ", "\n"));
    }

    @Test
    void anOutcomeThatTheReferenceForbidsIsOurGap() {
        String text = "for n in 1,2; mmap len=$n; o: observe; show o:valid; exists n=2 o:valid";
        DesignColumn reference =
                DesignColumn.run(parse(text), Designs.reference(), Compare.STATE, Progress.NONE, Stop.NEVER);
        JointTable joint = new JointTable();
        joint.add("linux", table(text, "small-folios on mmap len=2", null));
        assertThat(new DesignVerdict(reference).unmetClaims(joint::hasGap))
                .extracting(TestResult::verdict)
                .containsExactly(Verdict.FAIL);

        joint.markGaps(DesignColumn.PAGE_SIZE, reference::allowedOutcomes);
        joint.add("mte", reference.table());
        assertThat(joint.lines())
                .endsWith(
                        "     mte   linux  outcome",
                        "       1       1  o:!valid for n=1",
                        "       1       0  o:!valid for n=2",
                        "       0       1  o:valid for n=2 (a gap in pagetwin's model)",
                        "  - Linux differs from the model in o:valid");
        assertThat(new DesignVerdict(reference).unmetClaims(joint::hasGap))
                .extracting(TestResult::verdict)
                .containsExactly(Verdict.INCONCLUSIVE);
    }

    private static List<TestResult> openClaims(OutcomeTable<Sweep> table) {
        return ClaimCheck.unmetIn(table, /* namesCases= */ true).stream()
                .map(OpenClaim::new)
                .map(LitmusVerdicts::judge)
                .toList();
    }
}
