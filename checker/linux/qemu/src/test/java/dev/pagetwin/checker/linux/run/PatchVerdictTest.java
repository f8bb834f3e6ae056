package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.run.Triage.InterimFiles;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FailureWithoutBase;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PatchVerdictTest {
    private static final Capabilities KERNEL = new Capabilities("6.12", 4096, Map.of(), true);

    @TempDir
    Path temp;

    private static int exitCode(TestResult... tests) {
        return new RunResult(List.of(tests), List.of()).verdict().exitCode();
    }

    @Test
    void onlyAFeatureOfTheBaseCanBeLost() {
        Capabilities less = FakeSearch.without(KERNEL, Feature.ZSWAP, "EINVAL");
        assertThat(compareFeatures(KERNEL, less)).singleElement().matches(TestResult::isNewFailure);
        assertThat(compareFeatures(less, less)).isEmpty();
        assertThat(compareFeatures(less, KERNEL))
                .extracting(TestResult::verdict)
                .containsExactly(Verdict.PASS);
    }

    @Test
    void aCallThatNoLongerHasAnEffectIsNeitherPassedNorBlamed() {
        Capabilities.Reason idle = new Capabilities.Reason("in any words", Capabilities.Reason.Cause.NO_EFFECT);
        Capabilities less = new Capabilities("6.12", 4096, Map.of(Feature.named("storing in zswap"), idle), true);
        assertThat(exitCode(compareFeatures(KERNEL, less).get(0))).isEqualTo(3);
    }

    @Test
    void aRaceCannotShowAFix() {
        assertThat(FixedFailures.canShowFix(crash())).isTrue();
        assertThat(FixedFailures.canShowFix(
                        new Finding(Program.parse("setup\nmmap\nstore race=1\nload"), crash().failure())))
                .isFalse();
    }

    @Test
    void aBrokenBaseLeavesFailuresInconclusive() {
        TestResult failure = found(true, false);
        TestResult result = VerdictTable.judge(new FailureWithoutBase(failure));
        assertThat(exitCode(result)).isEqualTo(3);
        assertThat(result.counterexample()).isEqualTo(failure.counterexample());
    }

    @Test
    void aCrashReachesTheOutputOnlyOnceThePatchIsShownToCauseIt() {
        new InterimFiles(failures()).save(crash());
        assertThat(exitCode(found(false, false))).isEqualTo(3);
        assertThat(found(true, true).detail()).doesNotContain("mmap");
        assertThat(temp.resolve("out")).doesNotExist();
        assertThat(found(true, false).counterexample()).hasParent(temp.resolve("out"));
    }

    @Test
    void aShrunkFailureIsOnDiskUntilTheFinalOnesAreWritten() {
        InterimFiles files = new InterimFiles(failures());
        Bug bug = new Bug(crash().signature(), new Judgement.New(crash()), 1, false);
        files.found(bug);
        assertThat(Directories.filesBelow(temp.resolve("out"))).hasSize(1);
        Path written = resultOf(bug).counterexample();
        files.deleteAndReturnRemaining(true);
        assertThat(Directories.filesBelow(temp.resolve("out"))).containsExactly(written);
    }

    @Test
    void aHarmlessFailureStaysPrivateIfItsProgramCrashesTheBase() {
        Finding loss = new Finding(Program.parse("setup; mmap"), Failure.of(Failure.Kind.LOST_DATA, 1, "made up"));
        Judgement known = new Judgement.Known(loss, Judgement.Rule.BASE_FAILS_TOO);
        assertThat(resultOf(new Bug(loss.signature(), known, 1, false)).detail())
                .contains("mmap");
        assertThat(resultOf(new Bug(loss.signature(), known, 1, true)).detail()).doesNotContain("mmap");

        TestResult blamed = resultOf(new Bug(loss.signature(), new Judgement.New(loss), 1, true));
        assertThat(blamed.verdict()).isEqualTo(Verdict.FAIL);
        assertThat(blamed.detail()).doesNotContain("mmap");
        assertThat(temp.resolve("out")).doesNotExist();
    }

    @Test
    void aBoundedCacheIsNoSecurityBug() {
        Finding growth = new Finding(
                Program.parse("setup; mmap"), new Failure(Failure.Kind.LEAK, "new objects", 0, "made up", "", null, 1));
        Judgement cache = new Judgement.Known(growth, Judgement.Rule.BOUNDED_CACHE);
        assertThat(resultOf(new Bug(growth.signature(), cache, 1, false)).detail())
                .contains("mmap")
                .doesNotContain("security");
    }

    @Test
    void theInterimFilesOfAFailureArePrivateUntilTheBaseIsCleared() {
        InterimFiles files = new InterimFiles(failures());
        files.save(new Finding(Program.parse("setup; mmap; load"), Failure.of(Failure.Kind.LOST_DATA, 2, "made up")));
        assertThat(files.deleteAndReturnRemaining(/* whole= */ false)).hasSize(1);
        files.found(new Bug(crash().signature(), new Judgement.New(crash(), /* baseCleared= */ false), 1, false));
        assertThat(temp.resolve("out")).doesNotExist();
        files.found(new Bug(crash().signature(), new Judgement.New(crash()), 1, false));
        assertThat(temp.resolve("out")).isNotEmptyDirectory();
    }

    private static Finding crash() {
        return new Finding(
                Program.parse("setup\nmmap"), new Failure(Failure.Kind.WARNING, "example", 1, "made up", "", null, 0));
    }

    private TestResult found(boolean confirmed, boolean known) {
        Judgement unknown = confirmed
                ? new Judgement.New(crash())
                : new Judgement.Unconfirmed(crash(), Judgement.Reason.DOES_NOT_REPEAT);
        Judgement judgement = known ? new Judgement.Known(crash(), Judgement.Rule.SAME_ON_BASE) : unknown;
        return resultOf(new Bug(crash().signature(), judgement, 1, false));
    }

    private TestResult resultOf(Bug bug) {
        return failures()
                .resultWithCounterexample(bug, KernelCex.listing(bug.finding().program()));
    }

    private FailureReporter failures() {
        VmConfig vm = new VmConfig(VmHost.PLAIN, temp, temp, 96);
        return new FailureReporter(
                new KernelTarget(
                        vm,
                        vm,
                        "",
                        List.of(),
                        new SearchSettings(
                                KernelCache.at(temp),
                                new Mirror(null, Mirror.KEYRING, false),
                                false,
                                Set.of(),
                                null,
                                null,
                                List.of()),
                        List.of(),
                        /* verbose= */ false,
                        /* failFast= */ false),
                KERNEL,
                new RunContext(
                        Budget.DEFAULT,
                        1,
                        null,
                        temp.resolve("out"),
                        false,
                        Progress.NONE,
                        Stop.NEVER,
                        Baseline.NONE,
                        _ -> {}));
    }

    @Test
    void aRefusalThatThePatchDropsIsNoNewFeature() {
        Capabilities patched = FeatureProbe.features(new Runner(FakeKernel.CORRECT));
        Capabilities forbidding =
                FeatureProbe.features(new Runner(FakeKernel.parse("returns-error 1 on mmap map=droppable")));
        Capabilities older =
                FeatureProbe.features(new Runner(FakeKernel.parse("returns-error 22 on mmap map=droppable")));
        assertThat(compareFeatures(forbidding, patched))
                .containsExactly(TestResult.of(
                        "dropped refusal of MAP_DROPPABLE",
                        Verdict.FAIL,
                        "works only with the patch; on the base, mmap returns EPERM"));
        assertThat(compareFeatures(older, patched))
                .containsExactly(TestResult.of(
                        "MAP_DROPPABLE", Verdict.PASS, "works only with the patch; on the base, mmap returns EINVAL"));
    }

    private static List<TestResult> compareFeatures(Capabilities base, Capabilities patched) {
        return ComparisonEvidence.ofFeatures(base, patched).stream()
                .map(VerdictTable::judge)
                .toList();
    }
}
