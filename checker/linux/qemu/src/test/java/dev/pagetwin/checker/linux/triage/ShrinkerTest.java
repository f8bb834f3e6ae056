package dev.pagetwin.checker.linux.triage;

import static dev.pagetwin.checker.linux.triage.JudgeTest.finding;
import static dev.pagetwin.checker.linux.triage.JudgeTest.runner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShrinkerTest {
    private static final Program PROGRAM = Program.parse("""
            setup pages=8 mglru=yes swap=loop
            mmap len=4 mte=yes populate=yes
            store len=4 granules=9 data=7 vary=by-page
            stg len=4 tag=5
            mlock va=1
            munlock va=1 fail-nth=2
            fork child=B
            mremap mm=B len=4 to=4
            madvise.pageout mm=B va=4 len=4 race=1 delay=5100
            madvise.cold len=4
            read mm=B va=4 len=4
            munmap len=4 fail-nth=3""");

    private static final Program LOCKS = Program.parse("setup pages=2; mmap len=2; store data=1; mlock; munlock");
    private static final Program FORKS = Program.parse("setup pages=2; mmap len=2; fork child=B; read mm=B");
    private static final Program IDLE = Program.parse("setup; mmap; madvise.cold");

    private static Finding shrunk(String kernel, Finding start) {
        return Shrinker.shrink(runner(kernel), JudgeTest.ALL_FEATURES, Stop.NEVER, start, _ -> true, _ -> false);
    }

    private static Finding after(String kernel, List<Program> earlier, Program program) {
        return new Finding(
                earlier,
                program,
                runner(kernel)
                        .runWithLeakCheck(earlier, program, Runner.LEAK_READINGS)
                        .failure());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lost-data on madvise.pageout, read | setup; mmap; store data=1; madvise.pageout; read
            leak pages on mlock                | setup; mmap; mlock
            panic f on munmap fail-nth=3       | setup; munmap fail-nth=3
            stall f on madvise.pageout race=1  | setup; madvise.pageout race=1 delay=5100; madvise.cold
            warning f on setup mglru=yes, stg  | setup mglru=yes; stg tag=1
            """)
    void keepsOnlyWhatTheBugNeeds(String kernel, String expected) {
        assertThat(shrunk(kernel, finding(kernel, PROGRAM)).program()).isEqualTo(Program.parse(expected));
    }

    /** The second bug of each kernel needs fewer calls. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lost-tags on madvise.pageout, read | leak pages on mmap                                   | lost tags
            lost-tags on madvise.pageout, read | leaked-tags on madvise.pageout unless mlock          | lost tags
            lost-tags on madvise.pageout, read | warning f on stg unless mlock                        | lost tags
            lost-data on madvise.pageout, read | wrong-data on read unless mlock                      | lost data
            warning f on fork, munmap          | warning g on mmap unless mlock                       | WARNING in f
            """)
    void keepsTheFailure(String bug, String smallerBug, String title) {
        String kernel = bug + "; " + smallerBug;
        Finding shrunk = shrunk(kernel, finding(kernel, PROGRAM));
        assertThat(shrunk.program().calls()).hasSizeLessThan(PROGRAM.calls().size());
        assertThat(shrunk.failure().title()).isEqualTo(title);
        assertThat(finding(kernel, shrunk.program()).failure().title()).isEqualTo(title);
    }

    @Test
    void keepsTheErrnoOfAWrongResult() {
        String kernel = "returns-error 12 on mlock, munlock; returns-error 22 on munlock unless mlock";
        assertThat(shrunk(kernel, finding(kernel, LOCKS)).failure().message()).contains("ENOMEM");
    }

    @Test
    void reclaimBecomesPageoutWhereThatFailsToo() {
        String kernel = "warning f on setup mglru=yes, reclaim; warning f on madvise.pageout";
        assertThat(shrunk(kernel, finding(kernel, Program.parse("setup pages=4 mglru=yes; reclaim")))
                        .program())
                .isEqualTo(Program.parse("setup; madvise.pageout"));
    }

    @Test
    void keepsOnlyTheEarlierProgramThatAFailureNeeds() {
        String kernel = "wrong-data on read after mlock";
        Finding shrunk = shrunk(kernel, after(kernel, List.of(IDLE, LOCKS, IDLE), FORKS));
        assertThat(shrunk.programs())
                .containsExactly(Program.parse("setup pages=2; mmap len=2; mlock"), Program.parse("setup; mmap; read"));

        KernelCex cex = new KernelCex("fake", FakeVm.PAGE_SIZE, "pagetwin linux replay a.cex", shrunk);
        Finding read = KernelCex.parse("a.cex", cex.print()).finding();
        assertThat(read).isEqualTo(shrunk);
        assertThat(read.reproduceOn(runner(kernel))).isEqualTo(shrunk);
        assertThat(read.withoutEarlierPrograms().reproduceOn(runner(kernel))).isNull();
    }

    @Test
    void dropsTheProgramsOfABatchThatFollowALeak() {
        String kernel = "leak pages on fork after mlock";
        assertThat(shrunk(kernel, after(kernel, List.of(LOCKS, FORKS, IDLE), IDLE))
                        .programs())
                .containsExactly(
                        Program.parse("setup pages=2; mmap len=2; mlock"), Program.parse("setup; fork child=B"));
    }

    @Test
    void movesACrashAtTheNextSwapoffIntoTheProgramThatCausedIt() {
        String kernel = "warning f on fork after mlock; warning f on mlock, swapoff";
        Finding shrunk = shrunk(kernel, after(kernel, List.of(LOCKS, IDLE), FORKS));
        assertThat(shrunk.programs()).containsExactly(Program.parse("setup; mmap; mlock; swapoff"));
    }

    @Test
    void usesNoFeatureThatTheKernelLacks() {
        String kernel = "leak pages on mlock";
        Capabilities withoutZram = FakeSearch.without(JudgeTest.ALL_FEATURES, Feature.ZRAM, "not configured");
        Finding shrunk = Shrinker.shrink(
                runner(kernel), withoutZram, Stop.NEVER, finding(kernel, PROGRAM), _ -> true, _ -> false);
        assertThat(shrunk.program()).isEqualTo(Program.parse("setup swap=loop; mmap; mlock"));
    }

    @Test
    void keepsTheBootSettingsOfTheEarlierPrograms() {
        String kernel = "warning f on fork after setup cpus=2, mlock";
        Program locks = new Program(LOCKS.setup().with(Arg.CPUS, 2), LOCKS.calls());
        Program forks = new Program(FORKS.setup().with(Arg.CPUS, 2), FORKS.calls());
        assertThat(shrunk(kernel, after(kernel, List.of(locks), forks)).programs())
                .hasSize(2)
                .allMatch(program -> program.uses(Arg.CPUS));
    }

    @Test
    void doesNotEndAtACacheThatIsStillFilling() {
        String kernel = "cache 4 pages on mmap; leak pages on munmap";
        assertThat(shrunk(kernel, finding(kernel, PROGRAM)).program().toString())
                .contains("munmap");
    }

    @ParameterizedTest
    @CsvSource({"setup", "setup mglru=yes"})
    void resetsTheSetupOfAStallThatHasSpentTheBudget(String needed) {
        String kernel = "stall 250000000 f on " + needed + ", munlock";
        Program program =
                new Program(Call.parse("setup pages=8 mglru=yes swap=loop kmem=yes zswap=yes"), PROGRAM.calls());
        assertThat(shrunk(kernel, finding(kernel, program)).program().setup().with(Arg.PAGES, 1))
                .isEqualTo(Call.parse(needed));
    }

    @Test
    void resetsTheSetupsOfEarlierPrograms() {
        String kernel = "warning f on fork after mlock";
        Program locks = new Program(Call.parse("setup pages=2 cpus=2 zswap=yes"), LOCKS.calls());
        Program forks = new Program(FORKS.setup().with(Arg.CPUS, 2), FORKS.calls());
        assertThat(shrunk(kernel, after(kernel, List.of(locks), forks)).programs())
                .hasSize(2)
                .noneMatch(program -> program.uses(Arg.CPUS) || program.uses(Arg.ZSWAP));
    }
}
