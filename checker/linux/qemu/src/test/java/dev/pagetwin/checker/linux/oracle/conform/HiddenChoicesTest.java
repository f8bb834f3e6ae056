package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.observe.EventCounts;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.check.DesignVerdict;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests whose outcomes depend on state that the model lacks, or on how a kernel is asked. */
@Tag("qemu")
class HiddenChoicesTest {
    private static final String TESTS = """
            mmap len=2 mte=yes; store len=2 data=1; stg tag=7; fork child=B; munmap va=1; madvise.free mm=B; RECLAIM; read mm=B
            setup order=cont swap=file; mmap len=cont; store len=cont data=1; madvise.pageout len=cont; load; observe
            setup swap=loop; mmap; store data=1; RECLAIM; mlock; fork child=B; load; load mm=B; observe
            mmap map=shared; RECLAIM; soft-offline; RECLAIM; observe
            setup order=pmd; mmap len=pmd; store data=1; fork child=B; madvise.free mm=B len=pmd; observe
            mmap map=shared; mmap va=1 map=shared; load; store len=2 data=1; observe va=1
            setup swap=loop readahead=none; mmap; store data=1; fork child=B; RECLAIM; madvise.populate-write mm=B; mlock populate=yes; observe
            mmap map=shared; pin; RECLAIM; observe; dma data=6; load; unpin; RECLAIM; observe; load
            setup swap=one-slot; mmap len=2; store va=1 data=1; store data=1; RECLAIM; observe len=2
            mmap map=shared; store data=1; madvise.dontneed; soft-offline
            setup order=2; mmap len=4; store len=4 data=1; madvise.free len=4; mlock va=1; RECLAIM; read len=4
            setup order=2; mmap len=4; store len=4 data=1; madvise.free len=4; munmap va=1; store va=3 data=2; RECLAIM; read; read va=2
            mmap map=shared; store data=1; pin; fork child=B; exit; read mm=B; soft-offline mm=B
            setup swap=one-slot; mmap map=shared len=2; store len=2 data=1; pin; RECLAIM; observe len=2
            mmap; store data=1; f: madvise.free; observe; show f:vmstat.pswpout
            mmap; store data=1; fork child=B; a: store data=2; b: store mm=B; show a:copies b:copies,vmstat.pgreuse
            mmap len=2; store len=2 data=1; a: madvise.pageout; b: munmap va=1; show a:smaps.Rss,smaps.Swap b:smaps.Anonymous
            setup order=pmd; mmap len=pmd; store data=1; fork child=B; a: store data=2; observe mm=B len=2; show a:smaps.AnonHugePages
            """;

    private static Litmus parse(String line) {
        return Litmus.parse(
                "test", line.replace("RECLAIM", "reclaim len=256 wait=100000").replace("; ", "\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"6.12", "7.3"})
    void theModelAllowsWhatLinuxDoes(String release) {
        try (StockColumn kernel = new StockColumn(release)) {
            for (String line : TESTS.split("\n")) {
                Litmus test = parse(line);
                DesignColumn model = ConformancePropertyTest.onModel(test);
                List<RunOutcome> allowed = model.allowedOutcomes(test.cases().get(0), release);

                assertThat(allowed).as(line).isNotEmpty();
                assertThat(new DesignVerdict(model).caveats()).as(line).isEmpty();
                assertThat(kernel.outcomes(test).get(0).differencesFromClosest(allowed))
                        .as(line)
                        .isEmpty();
            }
        }
    }

    /** Linux 7.3 gathers pgscan_anon for each CPU. With less than 512 MB, it turns khugepaged's defrag off. */
    @Test
    void aSmallGuestHasTheCountersAndSettingsOfALargeOne() {
        try (VmPool guests = new VmPool(SnapshotTest.stock("7.3"));
                Runner runner = new Runner(guests)) {
            runner.run(Program.parse("setup pages=2 mglru=yes; mmap len=2; store len=2 data=1; reclaim len=1"));

            assertThat(new EventCounts(runner.vm()).happenedInVmstat("pgscan_anon"))
                    .isTrue();
            assertThat(runner.readFile("/sys/kernel/mm/transparent_hugepage/khugepaged/defrag")
                            .allText())
                    .isEqualTo("1\n");
        }
    }
}
