package dev.pagetwin.checker.linux.triage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CounterDriftTest {
    private static final Program PROGRAM = Program.parse("setup; mmap; munmap");

    private static List<Failure> failures(String kernel) {
        return JudgeTest.runner(kernel).runWithLeakCheck(PROGRAM).failures();
    }

    private static Judgement judgement(String patched, String base) {
        return JudgeTest.judge(patched, base, Stop.NEVER)
                .judge(JudgeTest.finding(patched, PROGRAM), /* shrink= */ false);
    }

    @Test
    void aCounterMustNotFallBelowItsStart() {
        assertThat(failures("leak 4 decrements of zswap entries on munmap"))
                .singleElement()
                .satisfies(failure -> {
                    assertThat(failure.message())
                            .isEqualTo("a counter fell below its start: each run lowers zswap entries by 4 kB");
                    assertThat(failure.amount()).isEqualTo(4);
                });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "decrements of orig_data_size in zram0/mm_stat",
                "huge_pages in zram2/mm_stat",
                "bd_count in zram2/bd_stat",
                "Used in swaps"
            })
    void theCountersOfASwapDeviceReturnToTheirStart(String counter) {
        assertThat(failures("leak 4096 " + counter + " on munmap"))
                .extracting(Failure::subject)
                .containsExactly(counter);
    }

    @Test
    void aLeakThatMovesManyCountersIsOneFailure() {
        String manyLeaks = "leak filp objects on mmap; leak pid objects on mmap; leak anon in memory.stat on mmap";
        assertThat(failures(manyLeaks)).extracting(Failure::title).containsExactly("leaked filp objects");
        assertThat(failures(manyLeaks + "; leak pages on mmap"))
                .extracting(Failure::title)
                .containsExactly("leaked pages");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "leak nr_new_events in vmstat on mmap",
                "cache 5 new objects on mmap",
                "leak reclaimable objects on mmap"
            })
    void aNewEventOrCacheIsNoLeak(String kernel) {
        assertThat(failures(kernel)).isEmpty();
    }

    @Test
    void aLeakOfTheBaseStaysKnownInARenamedCache() {
        String old = "leak old objects on mmap";
        assertThat(judgement("leak new objects on mmap", old)).isInstanceOf(Judgement.Known.class);
        assertThat(judgement("leak new objects on mmap; " + old, old)).isInstanceOf(Judgement.New.class);
    }

    @Test
    void aLeakOfTheBaseStaysKnownWhenThePatchFixesAnother() {
        assertThat(judgement("leak filp objects on mmap", "leak filp objects on mmap; leak pages on mmap"))
                .isInstanceOf(Judgement.Known.class);
    }

    @Test
    void aPoisonedPageMayStayInTheStatisticsOfItsCgroup() {
        String kernel = "leak shmem in memory.stat on mmap";
        assertThat(failures(kernel)).hasSize(1);
        assertThat(JudgeTest.runner(kernel)
                        .runWithLeakCheck(Program.parse("setup unchecked=yes; mmap; hwpoison"))
                        .failures())
                .isEmpty();
    }

    @Test
    void aLargeCacheOfThePatchIsNoLeak() {
        assertThat(judgement("cache 64 new objects on mmap", ""))
                .isInstanceOfSatisfying(
                        Judgement.Known.class,
                        known -> assertThat(known.rule()).isEqualTo(Judgement.Rule.BOUNDED_CACHE));
    }

    @ParameterizedTest
    @CsvSource({"mmap, Known", "munmap fail-nth=2, New"})
    void aGrowthThatStopsIsACacheUnlessItNeedsTheInjectedFailure(String call, String expected) {
        String patched = "cache 64 new objects on " + call;
        Finding timed = JudgeTest.finding(patched, Program.parse("setup; mmap; munmap fail-nth=2"));
        Judgement judgement = JudgeTest.judge(patched, "", Stop.NEVER).judge(timed, /* shrink= */ false);
        assertThat(judgement.getClass().getSimpleName()).isEqualTo(expected);
    }

    @Test
    void aProgramThatCannotBeRepeatedOftenDoesNotMakeACacheALeak() {
        String patched = "cache 64 new objects on mmap; late-warning 100 f on munmap";
        Judgement judgement =
                JudgeTest.judge(patched, "", Stop.NEVER).judge(JudgeTest.finding(patched, PROGRAM), /* shrink= */ true);
        assertThat(judgement).isEqualTo(new Judgement.Known(judgement.finding(), Judgement.Rule.BOUNDED_CACHE));
    }

    @Test
    void thePageCacheMayGrowOnlyWithADisk() {
        String kernel = "leak nr_file_pages in vmstat on mmap";
        assertThat(failures(kernel)).hasSize(1);
        assertThat(JudgeTest.runner(kernel)
                        .runWithLeakCheck(Program.parse("setup file=disk; mmap"))
                        .failures())
                .isEmpty();
    }
}
