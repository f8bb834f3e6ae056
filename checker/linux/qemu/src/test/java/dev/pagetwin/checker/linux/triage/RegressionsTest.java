package dev.pagetwin.checker.linux.triage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FixCheck;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.cex.CReproducer;
import dev.pagetwin.checker.linux.verdict.GuestEvidence;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls that no rule judges, and that work only on the base. Only a disturbed program sleeps. */
class RegressionsTest {
    private static final Program PROGRAM = Program.parse(
            "setup pages=2 unchecked=yes; mmap len=2; mlock; fork child=B; madvise.cold; load; store va=1; munmap");

    private static Finding regression(String patched, String base, Program program) {
        return new Regressions(JudgeTest.runner(patched), JudgeTest.runner(base), FakeSearch.FEATURES, Stop.NEVER)
                .findRegression(List.of(), program);
    }

    private static Judgement judgement(String patched, String base) {
        Judge judge = JudgeTest.judge(patched, base, Stop.NEVER);
        Finding finding = regression(patched, base, PROGRAM);
        return finding == null ? null : judge.judge(finding, /* shrink= */ true);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sigbus on fork, store              | spurious SIGBUS with fork, unchecked
            wrong-data on fork, load           | other data with fork, unchecked
            wrong-result on fork, madvise.cold | EINVAL from madvise.cold with fork, madvise.cold
            """)
    void isConfirmedShrunkAndWritten(String patched, String signature) {
        Judgement judgement = judgement(patched, "");
        Finding shrunk = judgement.finding();
        assertThat(judgement).isInstanceOf(Judgement.New.class);
        assertThat(shrunk.signature()).hasToString(signature);
        assertThat(shrunk.program().calls()).hasSize(2);
        KernelCex cex = new KernelCex("0.0", FakeVm.PAGE_SIZE, "", shrunk);
        assertThat(KernelCex.parse("", cex.print())).isEqualTo(cex);
        assertThat(shrunk.reproduceOn(JudgeTest.runner(patched))).isNotNull();
        assertThat(shrunk.reproduceOn(JudgeTest.runner(""))).isNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sigbus on store | sigbus on store
            ''              | sigbus on store
            sigbus on store | warning f on store
            wrong-result on munmap | wrong-data on load
            """)
    void needsACallThatWorksOnTheBase(String patched, String base) {
        assertThat(judgement(patched, base)).isNull();
    }

    @Test
    void aProgramThatCompletesOnlyOnTheBaseFails() {
        String patched = "executor-error 12 fork on mlock";
        Judgement judgement = judgement(patched, "");
        Finding shrunk = judgement.finding();

        assertThat(judgement).isInstanceOf(Judgement.New.class);
        assertThat(shrunk.failure().title()).isEqualTo("ENOMEM from the executor's fork");
        assertThat(shrunk.program().calls()).hasSize(1);
        KernelCex cex = new KernelCex("0.0", FakeVm.PAGE_SIZE, "", shrunk);
        assertThat(KernelCex.parse("", cex.print())).isEqualTo(cex);
        assertThat(CReproducer.of(cex)).contains(".must_complete = 1");
        assertThat(judgement(patched, patched)).isNull();
    }

    @ParameterizedTest
    @CsvSource({"executor-error 12 fork on mlock, true", "executor-error 22 fork on mlock, false", "'', false"})
    void anEarlyEndIsShownOnlyByARunThatEndsForTheSameReason(String kernel, boolean isShown) {
        Finding live = judgement("executor-error 12 fork on mlock", "").finding();
        Finding saved = KernelCex.parse("", new KernelCex("0.0", FakeVm.PAGE_SIZE, "", live).print())
                .finding();
        try (Runner runner = JudgeTest.runner(kernel)) {
            Outcome outcome = runner.run(live.program());

            assertThat(Regression.isShownBy(outcome, live.failure())).isEqualTo(isShown);
            assertThat(Regression.isShownBy(outcome, saved.failure())).isEqualTo(isShown);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            executor-error 12 fork on mlock | setup; mmap; mlock; munmap fail-nth=1 | true
            executor-error 12 fork on mlock | setup; mmap; mlock fail-nth=1         | false
            executor-error 12 fork on mlock | setup limit=24; mmap; mlock           | false
            executor-error 12 fork on mlock | setup; mmap; kswapd; mlock            | false
            returns-error 22 on setup       | setup hugetlb=4; mmap                 | true
            returns-error 12 on setup       | setup hugetlb=4; mmap                 | false
            """)
    void onlyAShortageExcusesAnEarlyEnd(String patched, String program, boolean fails) {
        assertThat(regression(patched, "", Program.parse(program)) != null).isEqualTo(fails);
    }

    @Test
    void pagemapMustGiveEveryEntryAndOtherWalksMayCountOtherPages() {
        Program program = Program.parse("setup tagged=yes; mmap; inspect walk=mincore; inspect");
        String otherCount = "sets-bits 1 on inspect walk=mincore";

        assertThat(regression(otherCount, "", program)).isNull();
        assertThat(regression("returns-error 0 on inspect; " + otherCount, "", program)
                        .failure()
                        .text())
                .isEqualTo("short read of pagemap at call 3: read 0 entries, and 1 on the base");
    }

    @ParameterizedTest
    @CsvSource({"'', true", "executor-error 12 fork on mmap, false", "wrong-result on madvise.pageout, false"})
    void aFixNeedsACompletedRunWithEqualResults(String patched, boolean fixed) {
        String base = "lost-data on madvise.pageout, load";
        Finding bug = JudgeTest.finding(base, Program.parse("setup; mmap; store data=1; madvise.pageout; load"));

        assertThat(FixCheck.isFixed(bug, JudgeTest.runner(patched), JudgeTest.runner(base)))
                .isEqualTo(fixed);
    }

    @Test
    void aProbeThatDoesNotCompleteShowsNoFeature() {
        assertThat(FeatureProbe.features(JudgeTest.runner("executor-error 12 fork on mmap mte=yes"))
                        .missing()
                        .get(Feature.MTE))
                .hasToString("ENOMEM from the executor's fork");
        assertThat(FeatureProbe.probeCompletes(JudgeTest.runner("panic f on mmap"), FakeSearch.FEATURES, Feature.MTE))
                .isFalse();
    }

    @Test
    void aProbeThatDoesNotCompleteIsNoLackOfSwap() {
        Capabilities kernel = FeatureProbe.features(JudgeTest.runner("executor-error 12 fork on setup"));

        assertThat(new GuestEvidence.Prerequisites(kernel).message())
                .endsWith("did not complete: ENOMEM from the executor's fork");
    }

    @Test
    void theSignatureOfARefusedSetupCanBeReadFromABaseline() {
        Signature signature =
                regression("returns-error 22 on setup", "", PROGRAM).signature();

        assertThat(Signature.parse(signature.toString())).isEqualTo(signature);
    }

    @Test
    void aLaterBugOfTheBaseNeitherHidesItNorIsShown() {
        String old = "panic f on munmap";
        Finding found = regression("sigbus on store; " + old, old, PROGRAM);
        assertThat(found.program().toString()).contains("store").doesNotContain("munmap");
    }

    @Test
    void anAcceptedRegressionHidesNoOtherWithItsTitle() {
        String patched = "sigbus on fork, store; sigbus on munlock, store";
        Bugs bugs = new Bugs(JudgeTest.judge(patched, "", Stop.NEVER), new Bugs.Listener() {});
        Stream.of(PROGRAM, PROGRAM, Program.parse("setup unchecked=yes; mmap; munlock; store"))
                .forEach(program -> bugs.add(regression(patched, "", program)));
        assertThat(bugs.all()).extracting(Bug::count).containsExactly(2, 1);
    }

    @Test
    void isKnownIfTheBaseHasItAtAnotherTime() {
        assertThat(judgement("sigbus on fork, store", "sigbus on sleep wait=3400, store"))
                .isInstanceOfSatisfying(
                        Judgement.Known.class,
                        known -> assertThat(known.rule()).isEqualTo(Judgement.Rule.OTHER_FRAMES));
    }

    @Test
    void isUnconfirmedIfOtherTimesDoNotShowIt() {
        assertThat(judgement("sigbus on fork, store", "wrong-result on sleep, mlock"))
                .isInstanceOfSatisfying(
                        Judgement.Unconfirmed.class,
                        doubt -> assertThat(doubt.why()).isEqualTo(Judgement.Reason.DEPENDS_ON_TIMING));
    }
}
