package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The oracles see each seeded bug as what it is meant to be. */
class FakeVmTest {
    private static final Program PROGRAM = Program.parse(
            "setup pages=2; mmap len=2; store data=1; madvise.pageout race=1 delay=5000; load; munmap va=1 fail-nth=2; read");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lost-data on madvise.pageout, read               | lost data
            wrong-data on load                               | wrong data
            wrong-result on munmap                           | wrong result
            warning made_up on madvise.pageout race=1        | WARNING in made_up
            panic made_up on munmap fail-nth=2               | oops in made_up
            stall made_up on setup pages=2, store            | stall in made_up
            late-warning made_up on store                    | WARNING in made_up
            leak 4 committed memory on munmap                | leaked committed memory
            leak kmalloc-128 objects on munmap               | leaked kmalloc-128 objects
            warning made_up on store, mmap                   | ''
            warning made_up on store after mlock             | ''
            shift 1; panic made_up on munmap fail-nth=2      | ''
            shift 1; panic made_up on madvise.pageout race=1 | ''
            """)
    void showsASeededBugOnlyOnItsTrigger(String kernel, String title) {
        Failure failure =
                new Runner(FakeKernel.parse(kernel)).runWithLeakCheck(PROGRAM).failure();
        assertThat(failure == null ? "" : failure.title()).isEqualTo(title);
    }

    @Test
    void hasEveryFeature() {
        assertThat(FeatureProbe.features(new Runner(FakeKernel.CORRECT)).missing())
                .isEmpty();
    }

    @Test
    void namesTheConfigOptionForFailNth() {
        Runner runner = new Runner(FakeKernel.parse("returns-error 2 on munmap fail-nth=1"));
        assertThat(FeatureProbe.features(runner).missing().get(Feature.FAIL_NTH).text())
                .contains("CONFIG_FAULT_INJECTION")
                .doesNotContain("munmap");
    }
}
