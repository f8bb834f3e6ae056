package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PagingRulesTest {
    private static final String SWAPPED = "mmap len=2; store len=2 data=1; RECLAIM; ";

    private static Program program(String text) {
        String withSetup = text.startsWith("setup") ? text : "setup; " + text;
        return Program.parse(withSetup
                .replace("setup", "setup pages=260 settled=checked")
                .replace("RECLAIM", "reclaim len=260 wait=100000"));
    }

    private static String title(Runner runner, Program program) {
        Outcome outcome = runner.run(program);
        assertThat(outcome.whyAbandoned()).isNull();
        return outcome.failure() == null ? null : outcome.failure().title();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mmap; store; RECLAIM; observe                       | mapped page not reclaimed
            mmap; store; RECLAIM; observe va=1; observe         | mapped page not reclaimed
            mmap; store; mlock; munlock; RECLAIM; observe       | mapped page not reclaimed
            mmap; store; RECLAIM; observe view=each             |
            mmap; store; RECLAIM; load; observe                 |
            mmap; store; reclaim len=260; observe               |
            mmap; store; reclaim wait=100000; observe           |
            mmap len=2; store; mlock va=1; RECLAIM; observe     |
            mmap; store; pin; RECLAIM; observe                  |
            mmap; store; vmsplice; RECLAIM; observe             |
            setup swap=one-slot; mmap; store; RECLAIM; observe  |
            mmap; store; swapoff swap=tiny; RECLAIM; observe    |
            setup file=disk; mmap; store; RECLAIM; observe      |
            setup unchecked=yes; mmap; store; RECLAIM; observe  |
            """)
    void aReclaimMustTakeEveryPageOnlyIfNothingKeepsOne(String calls, String title) {
        assertThat(title(new Runner(FakeKernel.parse("unreclaimable on mmap")), program(calls)))
                .isEqualTo(title);
    }

    /** The bits of kpageflags are uptodate (3), head (15) and mlocked (33). */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            page-flag 3 on mmap                       | mmap; store; mlock; observe          | page not mlocked
            page-flag 3 on mmap; page-flag 33 on mmap | mmap; store; mlock; observe          |
            page-flag 3 on mmap; page-flag 15 on mmap | mmap; store; mlock; observe          |
            page-flag 3 on mmap                       | mmap; mlock; observe                 |
            page-flag 3 on mmap                       | mmap; store; mlock; munlock; observe |
            """)
    void onlyAPresentSmallPageInALockedVmaMustBeMlocked(String kernel, String calls, String title) {
        assertThat(title(new Runner(FakeKernel.parse(kernel)), program(calls))).isEqualTo(title);
    }

    @ParameterizedTest
    @ValueSource(strings = {"setup", "setup settled=yes"})
    void noRuleAppliesUnlessTheProgramAsksForIt(String setup) {
        Program program = Program.parse(setup + "; mmap; store; mlock; observe");

        assertThat(title(new Runner(FakeKernel.parse("page-flag 3 on mmap")), program))
                .isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"6.12", "7.3"})
    @Tag("qemu")
    void aStockKernelBreaksTheRulesOnlyAsItsStockBaselinesSay(String release) throws IOException {
        List<String> known = new ArrayList<>();
        List<String> broken = new ArrayList<>();
        List<String> programs = List.of(
                SWAPPED + "mlock len=2 populate=yes; observe len=2",
                "setup swap=loop zswap=yes; " + SWAPPED + "madvise.willneed len=2; RECLAIM; observe len=2",
                "setup swap=loop; " + SWAPPED + "madvise.willneed len=2; RECLAIM; observe len=2",
                SWAPPED + "read len=2; mlock len=2; observe len=2; munlock len=2; RECLAIM; observe len=2",
                SWAPPED + "read len=2; vm.read; RECLAIM; observe len=2",
                "setup swap=loop; mmap len=4; store va=2 len=2 data=1; mremap len=4 to=9; migrate va=9; madvise.free va=12; store va=12 data=1; RECLAIM; observe va=12");
        try (VmPool guests = new VmPool(SnapshotTest.stock(release));
                Runner runner = new Runner(guests)) {
            Capabilities kernel = FeatureProbe.features(runner);
            for (Path file : StockBaselines.unfixedIn(kernel.release(), StockBaselines.ofSeries(release))) {
                known.addAll(Files.readAllLines(file));
            }
            for (Program program :
                    programs.stream().map(PagingRulesTest::program).toList()) {
                Failure failure = kernel.missingFeatureFor(program) == null
                        ? runner.run(program).failure()
                        : null;
                if (failure != null) {
                    Signature signature = Signature.of(failure, List.of(program));
                    broken.add(known.stream()
                            .filter(line -> Signature.parse(line).covers(signature))
                            .findFirst()
                            .orElse("new: " + signature));
                }
            }
        }
        List<String> expected =
                known.stream().filter(line -> line.contains("page not")).toList();
        assertThat(broken).containsExactlyInAnyOrderElementsOf(expected);
    }
}
