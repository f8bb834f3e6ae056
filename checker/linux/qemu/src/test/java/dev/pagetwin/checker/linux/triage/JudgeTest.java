package dev.pagetwin.checker.linux.triage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FixCheck;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.report.TriageLog;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each rule and each reason, and beside it the nearest case in which the patch is to blame. */
class JudgeTest {
    static final Capabilities ALL_FEATURES =
            new Capabilities("fake", FakeVm.PAGE_SIZE, Map.of(), /* countsSlabs= */ true);

    private static final Program PROGRAM = Program.parse("""
            setup pages=4
            mmap len=4
            store len=4 data=7
            mlock va=1
            munlock va=1
            madvise.pageout len=4 race=1 delay=5100
            load va=2
            madvise.guard-install va=3
            read len=2
            munmap len=4 fail-nth=3""");

    static Runner runner(String kernel) {
        return new Runner(FakeKernel.parse(kernel));
    }

    static Finding finding(String kernel, Program program) {
        Failure failure = runner(kernel).runWithLeakCheck(program).failure();
        assertThat(failure).as("the failure of " + kernel).isNotNull();
        return new Finding(program, failure);
    }

    /** {@code base} may be null. */
    static Judge judge(String patched, String base, Stop stop, String... baseline) {
        List<Signature> known = Stream.of(baseline).map(Signature::parse).toList();
        return new Judge(runner(patched), ALL_FEATURES, base == null ? null : runner(base), new BitSet(), known, stop);
    }

    private static Judgement judgement(String patched, String base, String... baseline) {
        return judge(patched, base, Stop.NEVER, baseline).judge(finding(patched, PROGRAM), /* shrink= */ true);
    }

    private static Rule rule(Judgement judgement) {
        assertThat(judgement).isInstanceOf(Known.class);
        return ((Known) judgement).rule();
    }

    private static Reason reason(Judgement judgement) {
        assertThat(judgement).isInstanceOf(Unconfirmed.class);
        return ((Unconfirmed) judgement).why();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SAME_ON_BASE   | lost-data on mlock, read           | lost-data on mlock, read
            SAME_ON_BASE   | late-warning f on mlock            | late-warning f on mlock
            SAME_ON_BASE   | leak 2 pages on mlock              | leak 3 pages on mlock
            BASE_FAILS_TOO | warning new_name on mlock          | warning old_name on mlock
            BASE_FAILS_TOO | lost-data on mlock, read           | wrong-data on mlock, read
            OTHER_TIMING   | panic f on madvise.pageout race=1  | panic f on madvise.pageout race=1; shift 3
            OTHER_TIMING   | stall f on munmap fail-nth=3       | stall f on munmap fail-nth=3; shift 2
            OTHER_TIMING   | leak pages on munmap fail-nth=3    | leak pages on munmap fail-nth=3; shift -1
            OTHER_TIMING   | leak pages on munmap fail-nth=3    | leak pages on munmap fail-nth=3; shift 20
            OTHER_TIMING   | panic f on madvise.pageout race=1  | panic old_name on madvise.pageout race=1; shift 1
            OTHER_TIMING   | lost-data on madvise.pageout race=1, read | wrong-data on madvise.pageout race=1, read; shift 1
            OTHER_TIMING   | warning f on madvise.pageout race=1, munmap fail-nth=3 | warning f on madvise.pageout race=1, munmap fail-nth=3; shift 1
            OTHER_FRAMES   | lost-data on mlock, read           | lost-data on mlock, read after store len=30
            OTHER_FRAMES   | warning f on mlock                 | warning f on sleep wait=3400, mlock
            OTHER_FRAMES   | late-warning f on mlock            | late-warning f on mlock after store len=30
            SAME_ON_BASE   | leak pages on mlock                | leak pages on mlock; wrong-result on mmap
            """)
    void excusesABugOfTheBaseByANamedRule(Rule rule, String patched, String base) {
        assertThat(rule(judgement(patched, base))).isEqualTo(rule);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            the base is correct       | lost-data on mlock, read                          | ''
            the race is new           | panic f on madvise.pageout race=1                 | shift 1
            the error path is new     | leak pages on munmap fail-nth=3                   | shift 1
            the base leaks less       | leak 3 pages on mlock                             | leak 2 pages on mlock
            the base leaks elsewhere  | leak pages on mlock; leak 50 pages on munlock     | leak 50 pages on munlock
            the base leaks another    | leak pages on mlock                               | leak pins on mlock
            the base fails later      | wrong-result on munlock; wrong-result on munmap   | wrong-result on munmap
            the base crashes later    | lost-data on load; panic f on munmap              | panic f on munmap
            only the patch crashes    | wrong-result on mlock; panic g on munlock         | wrong-result on mlock
            the base lacks the call   | warning f on madvise.guard-install                | wrong-result on madvise.guard-install
            other frames, other bug   | warning f on mlock                                | warning g on mlock after store len=30
            other frames, other call  | wrong-result on mlock, munlock                    | wrong-result on mlock after store len=30
            other frames, a leak      | leak pages on mlock                               | leak pages on mlock after store len=30
            its setting was not asked | warning f on mlock                                | warning f on setup zswap=yes, mlock
            """)
    void blamesThePatch(String although, String patched, String base) {
        assertThat(judgement(patched, base)).isInstanceOf(New.class);
    }

    @Test
    void doesNotShrinkIntoABugOfTheBase() {
        String base = "leak 50 pages on mmap";
        Judgement judgement = judgement(base + "; leak pages on mlock", base);
        assertThat(judgement).isInstanceOf(New.class);
        assertThat(judgement.finding().failure().amount()).isEqualTo(51);
    }

    @Test
    void doesNotShrinkIntoAShiftedErrorPathOfTheBase() {
        String base = "leak 50 pages on mlock fail-nth=2";
        String patched = base + "; shift 1; leak pages on munlock";
        Program program = PROGRAM.with(2, mlock -> mlock.with(Arg.FAIL_NTH, 3));
        assertThat(judge(patched, base, Stop.NEVER).judge(finding(patched, program), /* shrink= */ true))
                .isInstanceOf(New.class);
    }

    @ParameterizedTest
    @CsvSource({"wrong-result on munmap", "panic f on munmap"})
    void aLaterFailureOfTheBaseIsNoExcuse(String base) {
        String patched = "lost-data on load";
        Finding raw = finding(patched, PROGRAM);
        assertThat(judge(patched, base, Stop.NEVER).judge(raw, /* shrink= */ false))
                .isInstanceOf(New.class);
        assertThat(reason(judge(patched, base, Stop.NEVER, "lost data").judge(raw, /* shrink= */ false)))
                .isEqualTo(Reason.BASE_FAILS_LATER);
    }

    @ParameterizedTest
    @CsvSource({"MREMAP, lost data, true", "MLOCK, lost data, false", "MREMAP, lost tags, false"})
    void aListedBugIsKnownIfNoChangedLineRan(CallType changed, String listed, boolean known) {
        String patched = "lost-data on mlock, read";
        Judge judge = new Judge(
                runner(patched),
                ALL_FEATURES,
                runner(""),
                instructionsOf(changed),
                List.of(Signature.parse(listed)),
                Stop.NEVER);
        Judgement judgement = judge.judge(finding(patched, PROGRAM), /* shrink= */ true);
        assertThat(judgement)
                .isEqualTo(known ? new Known(judgement.finding(), Rule.NO_CHANGED_CODE) : new New(judgement.finding()));
    }

    @ParameterizedTest
    @CsvSource({"MREMAP, true", "MLOCK, false"})
    void aListedBugIsNewIfTheBaseRunsADeletedLine(CallType deleted, boolean known) {
        String patched = "lost-data on mlock, read";
        Vm.Image base = new Vm.Image() {
            @Override
            public Vm boot(Call setup) {
                return FakeKernel.parse("").boot(setup);
            }

            @Override
            public BitSet changedCode() {
                return instructionsOf(deleted);
            }
        };
        List<Signature> listed = List.of(Signature.parse("lost data"));
        Judge judge = new Judge(
                runner(patched),
                ALL_FEATURES,
                new Runner(new VmPool(base)),
                instructionsOf(CallType.MREMAP),
                listed,
                Stop.NEVER);
        assertThat(judge.judge(finding(patched, PROGRAM), /* shrink= */ true))
                .isInstanceOf(known ? Known.class : New.class);
    }

    private static BitSet instructionsOf(CallType changed) {
        BitSet changedCode = new BitSet();
        changedCode.set(FakeVm.firstInstruction(changed));
        return changedCode;
    }

    @ParameterizedTest
    @CsvSource({"400", "4"})
    void aLeakOfTheBaseWithOtherSettingsHidesNoOther(int amount) {
        String base = "leak " + amount + " committed memory on setup zswap=yes, mmap";
        assertThat(judgement(base + "; leak 4 committed memory on mmap, mlock", base, "leaked committed memory"))
                .isInstanceOf(New.class);
    }

    @Test
    void aWrongValueOfTheBaseDoesNotExcuseACrashAfterIt() {
        String base = "wrong-result on mlock";
        Judgement judgement = judgement(base + "; panic g on mlock, munlock", base);
        assertThat(reason(judgement)).isEqualTo(Reason.BASE_FAILS_OTHERWISE);
        assertThat(judgement.finding().failure().title()).isEqualTo("oops in g");
    }

    @Test
    void kmallocObjectsAreNotCountedWhileSlabsAreCharged() {
        Runner runner = runner("leak kmalloc-128 objects on mlock; leak anon_vma objects on mlock");
        assertThat(runner.runWithLeakCheck(PROGRAM).failures()).hasSize(2);
        assertThat(runner.runWithLeakCheck(new Program(PROGRAM.setup().with(Arg.KMEM, true), PROGRAM.calls()))
                        .failures())
                .extracting(Failure::title)
                .containsExactly("leaked anon_vma objects");
    }

    @Test
    void aShiftedLeakHasAsManyErrorPaths() {
        String base = "leak pages on munmap fail-nth=1; leak pages on munmap fail-nth=4";
        assertThat(rule(judgement(base + "; shift 2", base))).isEqualTo(Rule.OTHER_TIMING);
    }

    @Test
    void aRenamedCrashDoesNotMakeItsNewNameKnown() {
        Judge judge = judge("warning g on mlock; warning g on fork", "warning f on mlock", Stop.NEVER);
        assertThat(rule(judge.judge(finding("warning g on mlock", PROGRAM), /* shrink= */ true)))
                .isEqualTo(Rule.BASE_FAILS_TOO);
        assertThat(judge.judge(finding("warning g on fork", Program.parse("setup; fork child=B")), /* shrink= */ true))
                .isInstanceOf(New.class);
    }

    @ParameterizedTest
    @CsvSource({"madvise.pageout race=1", "munmap fail-nth=3"})
    void triesOtherTimingsOfAnEarlierProgramToo(String call) {
        String base = "warning f on fork after " + call;
        Program forks = Program.parse("setup; fork child=B");
        Finding raw = new Finding(
                List.of(PROGRAM),
                forks,
                runner(base).run(List.of(PROGRAM), forks, /* profile= */ false).failure());
        assertThat(rule(judge(base, base + "; shift 1", Stop.NEVER).judge(raw, /* shrink= */ true)))
                .isEqualTo(Rule.OTHER_TIMING);
        assertThat(judge(base, "shift 1", Stop.NEVER).judge(raw, /* shrink= */ true))
                .isInstanceOf(New.class);
    }

    @Test
    void baselineExcusesOnlyWhatItListsAndOnlyWithoutABase() {
        String kernel = "lost-data on mlock, read";
        String listed = judgement(kernel, null).finding().signature().toString();
        assertThat(listed).isEqualTo("lost data with mlock");
        assertThat(rule(judgement(kernel, null, listed))).isEqualTo(Rule.BASELINE);
        assertThat(judgement(kernel, null, "lost data with madvise.guard-install"))
                .isInstanceOf(New.class);
        assertThat(judgement(kernel, "", listed)).isInstanceOf(New.class);
    }

    @Test
    void screensWithoutRunningTheKernelUnderTest() {
        String kernel = "warning f on mlock";
        Finding raw = finding(kernel, PROGRAM);
        assertThat(rule(judge("", null, Stop.NEVER, "WARNING in f").judgeIfPlainlyKnown(raw)))
                .isEqualTo(Rule.BASELINE);
        assertThat(rule(judge("", kernel, Stop.NEVER).judgeIfPlainlyKnown(raw))).isEqualTo(Rule.SAME_ON_BASE);
        assertThat(judge("", null, Stop.NEVER, "WARNING in g").judgeIfPlainlyKnown(raw))
                .isNull();
        assertThat(judge("", "", Stop.NEVER, "WARNING in f").judgeIfPlainlyKnown(raw))
                .isNull();
    }

    @ParameterizedTest
    @CsvSource({"zswap=yes", "swap=loop", "swap=tiny", "readahead=none", "mglru=yes"})
    void triesOtherSettingsForABugThatTheBaseIsKnownToHave(String setting) {
        String base = "warning f on setup " + setting + ", mlock";
        assertThat(rule(judgement("warning f on mlock", base, "WARNING in f"))).isEqualTo(Rule.OTHER_SETTINGS);
    }

    @Test
    void otherSettingsAreNoExcuseIfTheBasePassesWithAllOfThem() {
        String patched = "wrong-result on setup swap=loop zswap=yes mglru=yes readahead=none, munlock";
        Program program =
                new Program(Call.parse("setup pages=4 swap=loop zswap=yes mglru=yes readahead=none"), PROGRAM.calls());
        assertThat(judge(patched, "", Stop.NEVER, "wrong result").judge(finding(patched, program), /* shrink= */ true))
                .isInstanceOf(New.class);
    }

    @Test
    void aNewRaceToACrashOfTheBaseIsUnconfirmed() {
        String base = "warning f on fork";
        String patched = base + "; warning f on madvise.pageout race=1";
        assertThat(judgement(patched, base)).isInstanceOf(New.class);
        Judge judge = judge(patched, base, Stop.NEVER);
        assertThat(judge.judgeIfPlainlyKnown(finding(base, Program.parse("setup; fork child=B"))))
                .isNotNull();
        assertThat(reason(judge.judge(finding(patched, PROGRAM), /* shrink= */ true)))
                .isEqualTo(Reason.NEW_PATH_TO_KNOWN_CRASH);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a call fewer before a crash | warning f on mlock, munlock         | warning f on mlock, fork, munlock
            a call fewer before a loss  | lost-data on mlock, read            | lost-data on mlock, madvise.cold, read
            a call fewer before a leak  | leak pages on mlock unless fork     | leak pages on fork, mlock
            once and not twice          | panic f on mlock                    | panic f on mlock, mlock
            no last call                | warning f on mlock                  | warning f on mlock, mremap
            another order               | warning f on store, mlock, munlock  | warning f on munlock, store, mlock
            another call before a crash | warning f on store, mlock, munlock  | warning f on store, mlock, fork
            """)
    void aPatchThatMakesABugOfTheBaseEasierToReachIsNotBlamed(String needs, String easier, String base) {
        assertThat(reason(judgement(base + "; " + easier, base))).isEqualTo(Reason.BASE_FAILS_NEARBY);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            warning f on mlock       | warning f on fork
            lost-data on mlock, read | lost-data on fork, read
            leak pages on mlock      | leak pages on fork
            """)
    void aNewBugWithAKnownTitleIsBlamed(String added, String base) {
        String patched = base + "; " + added;
        Judge judge = judge(patched, base, Stop.NEVER);
        assertThat(judge.judgeIfPlainlyKnown(
                        finding(base, Program.parse("setup; mmap; store data=1; fork child=B; read"))))
                .isNotNull();
        Judgement judgement = judge.judge(finding(patched, PROGRAM), /* shrink= */ true);
        assertThat(judgement).isEqualTo(new New(judgement.finding(), /* baseCleared= */ true));
    }

    @Test
    void aDoubledLeakIsNotExcusedByADoubledCall() {
        assertThat(judgement("leak 2 pages on mlock", "leak pages on mlock")).isInstanceOf(New.class);
    }

    @Test
    void aFailingProgramOfTheBaseSuggestsTheCallToAdd() {
        String base = "warning f on mlock, kswapd";
        String patched = "warning f on mlock";
        Judge judge = judge(patched, base, Stop.NEVER);
        judge.noteFailureOnBase(finding(base, Program.parse("setup; mmap; mlock; kswapd")));
        assertThat(reason(judge.judge(finding(patched, PROGRAM), /* shrink= */ true)))
                .isEqualTo(Reason.BASE_FAILS_NEARBY);
    }

    @Tag("slow")
    @Test
    void theBaseIsNotClearedIfThereAreTooManyNearbyPrograms() {
        String patched = "warning f on mlock";
        Program program = Program.parse("setup; mmap" + "; load".repeat(100) + "; mlock");
        Judgement judgement =
                judge(patched, "", Stop.NEVER, "WARNING in f").judge(finding(patched, program), /* shrink= */ false);
        assertThat(judgement).isEqualTo(new New(judgement.finding(), /* baseCleared= */ false));
    }

    /** On the base, munlock hides the bug. On the patched kernel it does not. */
    @ParameterizedTest
    @CsvSource({
        "warning f on mlock, MUNLOCK, Known",
        "warning f on mlock, MLOCK, Unconfirmed",
        "wrong-result on mlock, MUNLOCK, Unconfirmed"
    })
    void aCrashIsTheBasesIfItsShrunkProgramRunsNoChangedLine(String bug, CallType changed, String expected) {
        Judge judge = new Judge(
                runner(bug),
                ALL_FEATURES,
                runner(bug + " unless munlock"),
                instructionsOf(changed),
                List.of(),
                Stop.NEVER);
        Program program = Program.parse("setup; mmap; munlock; mlock");
        assertThat(judge.judge(finding(bug, program), /* shrink= */ true)
                        .getClass()
                        .getSimpleName())
                .isEqualTo(expected);
    }

    @Test
    void theBaseGetsAsManyRunsToShowALateCrash() {
        String patched = "late-warning 2 f on mlock; cache 7 kmalloc-128 objects on mlock";
        assertThat(rule(judgement(patched, patched.replace("2 f", "6 f"), "WARNING in f")))
                .isEqualTo(Rule.SAME_ON_BASE);
        assertThat(judgement(patched, patched.replace("2 f", "999 f"), "WARNING in f"))
                .isInstanceOf(New.class);
    }

    @Test
    void aLeakOnMoreErrorPathsIsUnconfirmed() {
        String base = "leak pages on munmap fail-nth=2";
        assertThat(reason(judgement(base + "; leak pages on munmap fail-nth=3", base)))
                .isEqualTo(Reason.MORE_ERROR_PATHS);
    }

    @Test
    void failuresOfDifferentOraclesCannotBeCompared() {
        assertThat(reason(judgement("warning f on munlock", "wrong-result on munlock")))
                .isEqualTo(Reason.BASE_FAILS_OTHERWISE);
    }

    @Test
    void aFailureThatDoesNotRepeatIsUnconfirmedUnlessTheBaselineListsIt() {
        Finding raw = finding("warning f on mlock", PROGRAM);
        assertThat(reason(judge("", "", Stop.NEVER).judge(raw, /* shrink= */ true)))
                .isEqualTo(Reason.DOES_NOT_REPEAT);
        assertThat(rule(judge("", "", Stop.NEVER, "WARNING in f").judge(raw, /* shrink= */ true)))
                .isEqualTo(Rule.KNOWN_AND_UNREPEATABLE);
        assertThat(reason(judge("", null, Stop.NEVER).judge(raw, /* shrink= */ true)))
                .isEqualTo(Reason.DOES_NOT_REPEAT);
        assertThat(rule(judge("", null, Stop.NEVER, "WARNING in f").judge(raw, /* shrink= */ true)))
                .isEqualTo(Rule.BASELINE);
    }

    @ParameterizedTest
    @CsvSource(
            value = {"''", "none"},
            nullValues = "none")
    void anInterruptedJudgeBlamesNobody(String base) {
        String patched = "warning f on mlock";
        assertThat(reason(judge(patched, base, () -> true).judge(finding(patched, PROGRAM), /* shrink= */ true)))
                .isEqualTo(Reason.INTERRUPTED);
    }

    @ParameterizedTest
    @CsvSource(
            value = {"''", "none"},
            nullValues = "none")
    void shrinksOnlyIfAskedTo(String base) {
        String patched = "warning f on mlock";
        Finding raw = finding(patched, PROGRAM);
        assertThat(judge(patched, base, Stop.NEVER).judge(raw, /* shrink= */ false))
                .isEqualTo(new New(raw));
    }

    @Test
    void aReportNamesTheRule() {
        assertThat(Rule.OTHER_TIMING.text()).contains("timing: the base fails");
    }

    @Test
    void aKnownCrashThatFollowsALeakOfTheBaseIsNotBlamedOnThePatch() {
        String late = "late-warning f on mlock";
        assertThat(reason(judgement(late, "leak pages on mlock", "WARNING in f")))
                .isEqualTo(Reason.BASE_FAILS_OTHERWISE);
        assertThat(judgement(late, "leak pages on mlock")).isInstanceOf(New.class);
    }

    @Test
    void theStacksOfARaceAreNoCrash() {
        List<String> stacks = List.of("f+0x10");
        assertThat(finding("lost-data on read", PROGRAM)
                        .failure()
                        .withRaceStacks(stacks)
                        .mayBeSecurityBug())
                .isFalse();
        assertThat(finding("lost-data on read; panic f on munmap", PROGRAM)
                        .failure()
                        .withRaceStacks(stacks)
                        .includesCrashOrBreach())
                .isTrue();
    }

    @Test
    void aRaceWithATitleThatTheBaseHasShownIsClearedByTheSweeps() {
        String base = "wrong-data on fork, read";
        String patched = "wrong-data on madvise.pageout race=1, read";
        Judge judge = judge(patched, base, Stop.NEVER);
        judge.noteFailureOnBase(finding(base, Program.parse("setup; mmap; fork child=B; read")));
        Judgement judgement = judge.judge(finding(patched, PROGRAM), /* shrink= */ true);
        assertThat(judgement).isEqualTo(new New(judgement.finding(), /* baseCleared= */ true));
    }

    @Test
    void aRaceWithAListedTitleIsClearedAndTheLogSaysHow() {
        String patched = "wrong-data on madvise.pageout race=1, read";
        TriageResult result =
                judge(patched, "", Stop.NEVER, "wrong data").triage(finding(patched, PROGRAM), /* shrink= */ true);
        assertThat(result.judgement()).isEqualTo(new New(result.judgement().finding(), /* baseCleared= */ true));
        assertThat(TriageLog.text("race", result.attempts(), /* withheld= */ false)
                        .replaceAll("\\([\\d,]+ ", "(N "))
                .isEqualTo("""
                race:
                - from the initial state: fails again
                - base, the same program: not found
                - shrinking: from 9 calls to 4
                - base, the shrunk program: not found
                - base, another symptom: not found
                - base, other delays and fail-nth (N variants): not found
                - base, other times and page frames (N variants): not found
                - base, other swap and reclaim settings (N variants): not found
                - base, nearby programs (N variants): not found
                - base, nearby programs, retimed (N variants): not found""");
    }

    @ParameterizedTest
    @CsvSource({"madvise.pageout race=1", "munmap fail-nth=3"})
    void aBugOfTheBaseThatNeedsAnotherCallAndAnotherTimingIsNotBlamed(String timed) {
        assertThat(reason(judgement("warning f on " + timed, "shift 1; warning f on fork, " + timed, "WARNING in f")))
                .isEqualTo(Reason.BASE_FAILS_NEARBY);
    }

    @Test
    void aRaceStaysPrivateIfAnotherDelayCrashesTheBase() {
        Judgement judgement =
                judgement("wrong-data on madvise.pageout race=1, read", "shift 1; panic f on madvise.pageout race=1");
        assertThat(judgement).isEqualTo(new New(judgement.finding(), /* baseCleared= */ false));
    }

    @ParameterizedTest
    @CsvSource({"'', false", "; panic f on madvise.pageout race=1, true"})
    void anUnconfirmedRaceIsPrivateIfAnotherDelayCrashesTheBase(String crash, boolean harmsBase) {
        String patched = "lost-data on madvise.pageout race=1, read";
        Judge judge =
                judge(patched, "shift 1; lost-data on madvise.pageout, madvise.pageout, read" + crash, Stop.NEVER);

        Judgement judgement = judge.judge(finding(patched, PROGRAM), /* shrink= */ true);

        assertThat(reason(judgement)).isEqualTo(Reason.BASE_FAILS_NEARBY);
        assertThat(judge.mayHarmBase(judgement.finding())).isEqualTo(harmsBase);
    }

    @ParameterizedTest
    @CsvSource({"'', false", "; panic f on madvise.pageout race=1, true"})
    void aRaceThatIsJudgedWithoutASweepIsStillRetimed(String crash, boolean harmsBase) {
        Judge judge = judge("shift 2", "shift 1" + crash, Stop.NEVER);
        Program race = Program.parse("setup; mmap; store data=7; madvise.pageout race=1 delay=5100; load; read");

        Judgement judgement =
                judge.judge(finding("lost-data on madvise.pageout race=1, read", race), /* shrink= */ true);

        assertThat(reason(judgement)).isEqualTo(Reason.DOES_NOT_REPEAT);
        assertThat(judge.mayHarmBase(judgement.finding())).isEqualTo(harmsBase);
    }

    @ParameterizedTest
    @CsvSource({"'', true", "unreadable 5 /proc/meminfo on mmap, false"})
    void aLeakIsNotFixedByAnUnreadableCounter(String patched, boolean fixed) {
        String base = "leak 4 committed memory on mmap";
        Finding leak = finding(base, Program.parse("setup; mmap"));

        assertThat(FixCheck.isFixed(leak, runner(patched), runner(base))).isEqualTo(fixed);
    }

    @Test
    void theReadOfACounterCountsAsCoverage() {
        Runner runner = runner("warning-in-read show on mmap");

        runner.runWithLeakCheck(Program.parse("setup; mmap"));

        assertThat(runner.coverage().get(FakeVm.READ_INSTRUCTION)).isTrue();
    }

    @Test
    void aKnownTitleIsNewIfOnlyTheReadOfACounterRunsThePatch() {
        String patched = "warning-in-read show on mmap";
        BitSet changed = new BitSet();
        changed.set(FakeVm.READ_INSTRUCTION);
        Judge judge = new Judge(
                runner(patched),
                ALL_FEATURES,
                new Runner(FakeKernel.CORRECT),
                changed,
                List.of(Signature.parse("WARNING in show")),
                Stop.NEVER);

        assertThat(judge.judge(finding(patched, Program.parse("setup; mmap")), /* shrink= */ false))
                .isInstanceOf(New.class);
    }

    @Test
    void aRaceStaysPrivateIfASweepSpendsItsBudget() {
        String patched = "wrong-data on madvise.pageout race=1, read";
        String slowWhenRetimed = Stream.of("fork", "mlock", "munlock", "store", "stg", "mprotect")
                .map(added ->
                        "stall 2000000000 f on %1$s, madvise.pageout race=1; stall 2000000000 f on madvise.pageout race=1, %1$s"
                                .formatted(added))
                .collect(Collectors.joining("; ", "shift 1; ", ""));
        TriageResult result = judge(patched, slowWhenRetimed, Stop.NEVER, "wrong data")
                .triage(finding(patched, PROGRAM), /* shrink= */ true);
        assertThat(result.judgement()).isEqualTo(new New(result.judgement().finding(), /* baseCleared= */ false));
        assertThat(TriageLog.text("race", result.attempts(), /* withheld= */ false))
                .containsPattern("retimed .*unfinished");
    }

    /**
     * The program of a crash is not cut after the failing call, so only the order of the calls tells the two bugs
     * apart.
     */
    @ParameterizedTest
    @CsvSource({"mlock, Known", "munmap, New"})
    void aCrashOfTheBaseWithAnotherTimingExcusesNoEarlierOne(String crashingCall, String expected) {
        String patched = "panic f on mmap fail-nth=1, munlock";
        String base = "panic g on mmap fail-nth=2, " + crashingCall;
        Finding raw = finding(patched, Program.parse("setup; mmap fail-nth=1; mlock; munlock; munmap"));
        assertThat(judge(patched, base, Stop.NEVER)
                        .judge(raw, /* shrink= */ false)
                        .getClass()
                        .getSimpleName())
                .isEqualTo(expected);
    }

    @Test
    void theJudgeOfAFurtherSearchKnowsWhatTheBaseHasShown() {
        String base = "warning f on fork";
        String patched = base + "; warning f on madvise.pageout race=1";
        Judge first = judge(patched, base, Stop.NEVER);
        first.judgeIfPlainlyKnown(finding(base, Program.parse("setup; fork child=B")));
        Judge further = judge(patched, base, Stop.NEVER);
        further.learnFromEarlierSearches(first.baseFailures());
        assertThat(reason(further.judge(finding(patched, PROGRAM), /* shrink= */ true)))
                .isEqualTo(Reason.NEW_PATH_TO_KNOWN_CRASH);
    }

    @ParameterizedTest
    @CsvSource({"0, Unconfirmed", "1, New"})
    void aCallThatOnlyRenamesTheBasesCorruptionOfAPageIsNotBlamed(int pageOfBase, String expected) {
        String base = "lost-data on mlock, load unless munlock";
        String patched = "wrong-data on mlock, munlock, load, read";
        Program program = Program.parse(
                "setup pages=2; mmap len=2; store len=2 data=7; mlock; munlock; load va=" + pageOfBase + "; read");
        Judgement judgement = judge(patched, base, Stop.NEVER).judge(finding(patched, program), /* shrink= */ false);
        assertThat(judgement.getClass().getSimpleName()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"madvise.cold len=2", "madvise.cold va=2 len=2"})
    void aPatchThatTreatsARangeInPartsIsNotBlamedForTheBasesBugOnOne(String part) {
        String base = "lost-data on " + part + ", read";
        String patched = base + "; wrong-data on madvise.cold len=4, read";
        Program program = Program.parse("setup pages=4; mmap len=4; store len=4 data=7; madvise.cold len=4; read");
        assertThat(reason(judge(patched, base, Stop.NEVER).judge(finding(patched, program), /* shrink= */ false)))
                .isEqualTo(Reason.BASE_FAILS_NEARBY);
    }
}
