package dev.pagetwin.checker.litmus.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.TagStorageDesign;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CaseRunnerTest {
    private static CaseResult run(CaseRunner runner, String lines) {
        String text = lines.replace("SWAPPED", "TAGGED; madvise.pageout")
                .replace("RECLAIM", "reclaim len=256 wait=100000")
                .replace("TAGGED", "mmap mte=yes; store data=1; stg tag=7")
                .replace("BLOCK", "setup order=4; mmap len=16; store len=16 data=1");
        Litmus test = Litmus.parse("test", text.replace("; ", "\n"));
        return runner.run(test, test.cases().get(0));
    }

    private static CaseResult run(Design design, String lines) {
        return run(new CaseRunner(design, Designs.defaultComparison(design)), lines);
    }

    private static CaseResult run(String lines) {
        return run(Designs.reference(), lines);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SWAPPED; a: observe | saved-tags | yes
            SWAPPED; a: observe | swapcache | no
            setup swap=loop; SWAPPED; a: observe | swapcache | yes
            SWAPPED; fork child=B; a: observe | swap-count | 2
            SWAPPED; a: load | vmstat.pswpin | 1
            SWAPPED; a: load | tlbi | unknown
            TAGGED; a: observe | young | unknown
            BLOCK; mprotect mte=yes; a: observe len=16 | mte-tagged | yes
            BLOCK; mprotect va=1 mte=yes; a: observe len=16 | mte-tagged | no
            SWAPPED; madvise.populate-write; a: observe | sw-dirty | yes
            SWAPPED; load; store; a: observe | sw-dirty | no
            SWAPPED; load; store; mremap to=1; a: observe va=1 | sw-dirty | no
            SWAPPED; load; store; mprotect prot=ro; mprotect; a: observe | sw-dirty | yes
            BLOCK; madvise.free len=16; store; a: observe | sw-dirty | no
            TAGGED; vm.write; a: observe | dirty | yes
            TAGGED; madvise.free; vm.write data=2; a: observe | read-only | yes
            TAGGED; madvise.free; vm.write data=2; madvise.pageout; a: load | data | 2
            TAGGED; madvise.free; madvise.populate-write; a: observe | dirty | yes
            TAGGED; madvise.free; pin; a: observe | read-only | no
            TAGGED; pin; migrate node=1; a: observe | dirty | yes
            TAGGED; fork child=B; exit mm=B; a: observe | dirty | no
            TAGGED; fork child=B; store mm=B; a: observe | dirty | no
            TAGGED; fork child=B; madvise.free; a: observe mm=B | swapbacked | no
            TAGGED; fork child=B; madvise.free; exit; madvise.pageout mm=B; a: load mm=B | data | 1
            TAGGED; fork child=B; vm.read; a: observe | sw-dirty | yes no
            setup order=2; mmap len=4; store len=4 data=1; madvise.free len=4; store va=1 data=2; madvise.dontneed va=1; madvise.pageout len=4; a: load | data | 0
            setup order=2; mmap len=4; store len=4; madvise.free len=4; store va=1; fork child=B; a: observe mm=B len=4 | sw-dirty | no,yes,no,no
            BLOCK; madvise.pageout len=16; store; a: observe len=16 | sw-dirty | yes
            mmap map=shared; store; a: observe | dirty | yes
            mmap map=shared; store; madvise.dontneed; load; a: observe | sw-dirty | no yes
            mmap map=shared; load; madvise.pageout; a: observe | swap-count | 0
            mmap; load; fork child=B; a: observe mm=B | present | no
            mmap; store; madvise.dontneed; load; fork child=B; a: observe mm=B | present | no yes
            mmap len=2; store va=1; load; fork child=B; a: observe mm=B | present | yes
            setup order=2; mmap len=4; store va=1 data=1; a: soft-offline | result | 0
            setup order=9; mmap len=512; store data=1; mprotect prot=ro; a: observe | dirty | yes
            setup order=9; mmap len=512; store data=1; madvise.free len=512; store data=2; madvise.pageout len=512; a: observe | block | no
            setup order=9; mmap len=512; store data=1; madvise.free len=512; madvise.pageout len=512; a: load | data | 0
            mmap; load; a: soft-offline | result | EIO ENOTRECOVERABLE
            mmap len=3; store; store va=2; pin; migrate len=3 node=1; a: observe va=2 | node | 0
            mmap len=3; store len=3; pin; migrate len=3 node=1; a: observe va=2 | node | 1
            mmap len=2; store len=2 data=1; ksm len=2; mremap to=2; a: observe va=2 | mapcount | 1
            setup order=2 swap=loop; mmap len=4; store len=4 data=1; madvise.pageout len=4; munmap va=3; load; a: observe | order | 2
            setup order=2; mmap len=4; store len=4 data=1; split; madvise.pageout len=4; load; a: observe | order | 0 2
            setup order=cont; mmap len=cont; madvise.hugepage len=cont; store data=1; a: observe | order | 4
            setup swap=loop; SWAPPED; reclaim; a: observe | resident | no
            TAGGED; reclaim; a: observe | swapped | no yes
            TAGGED; reclaim len=64 wait=100000; a: observe | swapped | yes
            mmap len=2 map=shared; store len=2 data=1; madvise.pageout len=2; load; a: observe va=1 | swapcache | no yes
            mmap len=2 map=shared; store len=2 data=1; madvise.pageout len=2; a: load | vmstat.pswpin | 1 2
            setup readahead=none; mmap len=2 map=shared; store len=2 data=1; madvise.pageout len=2; load; a: observe va=1 | swapcache | no
            setup swap=loop; mmap len=9; store data=1; store va=8 data=1; reclaim len=64 wait=100000; load; a: observe va=8 | swapcache | no
            setup swap=loop readahead=cluster; mmap len=9; store data=1; store va=8 data=1; reclaim len=64 wait=100000; load; a: observe va=8 | swapcache | no yes
            TAGGED; fork child=B; madvise.free mm=B; RECLAIM; a: ldg mm=B | tag | 0 7
            TAGGED; fork child=B; madvise.free mm=B; RECLAIM; a: ldg | tag | 7
            mmap len=8; store len=8 data=1; fork child=B; madvise.free mm=B len=8; RECLAIM; a: read mm=B len=8 | data | 0 1
            mmap len=2; store len=2 data=1; fork child=B; mprotect va=1 prot=ro; madvise.free mm=B len=2; RECLAIM; a: read mm=B len=2 | data | 0 1 0,1 1,0
            setup order=2; mmap len=6; store len=6 data=1; fork child=B; fork child=C; madvise.free mm=B len=6; RECLAIM; a: load mm=B | data | 0 1
            BLOCK; fork child=B; mlock va=8; RECLAIM; a: observe mm=B | swapped | no yes
            setup swap=loop; TAGGED; madvise.free; store data=2; RECLAIM; a: observe | resident | no
            setup swap=one-slot; mmap len=2; store len=2 data=1; RECLAIM; a: observe len=2 | swapped | yes,no no,yes
            setup order=2 swap=file; mmap len=4; store len=4 data=1; madvise.pageout len=4; load; a: observe | order | 0
            setup swap=loop; TAGGED; RECLAIM; mlock; fork child=B; load; load mm=B; a: observe | swapcache | no yes
            setup swap=loop; TAGGED; fork child=B; RECLAIM; store mm=B; mlock; a: store | copies | 0 1
            setup order=9; mmap len=512; store data=1; fork child=B; madvise.free mm=B len=512; a: observe | swapbacked | no yes
            setup order=9; mmap len=512; store data=1; fork child=B; store mm=B va=1; a: observe va=1 | exclusive | no yes
            setup order=9; mmap len=1024; store data=1; fork child=B; a: load mm=B | data | 1
            setup order=9; mmap len=512; store data=1; fork child=B; fork child=C; reclaim len=1024 wait=100000; a: load | data | 1
            mmap map=shared; mmap va=1 map=shared; load; store len=2 data=1; a: observe len=2 | sw-dirty | no,yes
            mmap map=shared; pin; dma data=6; a: load | data | 6
            mmap map=shared; pin; RECLAIM; a: observe | resident | yes
            mmap map=shared; pin; RECLAIM; dma data=6; unpin; RECLAIM; a: load | data | 6
            TAGGED; fork child=B; a: store | copies | 1
            TAGGED; fork child=B; exit mm=B; a: store | copies | 0
            TAGGED; fork child=B; exit mm=B; a: store | vmstat.pgreuse | 1
            TAGGED; a: madvise.pageout | smaps.Rss | -4
            TAGGED; a: madvise.pageout | smaps.Swap | 4
            mmap; a: load | smaps.Rss | 0
            setup order=2; mmap len=4; store len=4 data=1; madvise.free len=4; munmap va=1; store va=3; RECLAIM; a: load va=2 | data | 0 1
            setup order=2; mmap len=4; store len=4 data=1; madvise.free len=4; store va=3; mprotect va=1 prot=ro; RECLAIM; a: load va=2 | data | 0 1
            TAGGED; fork child=B; madvise.pageout; a: observe | swapped | no
            TAGGED; process-madvise; a: observe | swapped | yes
            TAGGED; fork child=B; migrate node=1 move=exclusive; a: observe | node | 0
            TAGGED; mremap to=1 dontunmap=yes; a: read len=2 | tag | 0,7
            TAGGED; stg granule=9 tag=2; a: read | data | 1,0
            TAGGED; store granule=9 data=2; a: load | data | unknown
            mmap len=2; store data=1; store va=1 data=16; a: read len=2 | data | 1,16
            mmap; store data=1; store data=16; a: load | data | unknown
            mmap len=2; store len=2 data=1; ksm len=2; a: observe | mapcount | 2
            mmap map=shared; store data=1; truncate; a: file.read | data | 0
            mmap prot=ro; a: store len=2 | signal | SIGSEGV
            mmap; a: vm.read va=1 | signal | error
            mmap; mlock; a: madvise.pageout | result | EINVAL
            mmap; a: madvise.cold len=2 | result | ENOMEM
            mmap len=2; store data=1; store va=1 data=2; mremap len=2 to=1; a: read va=1 len=2 | data | 1,2
            BLOCK; mremap len=16 to=1; mremap va=1 len=16 to=0; a: observe | cont | yes
            mmap len=2; a: mremap grow=1 | result | ENOMEM
            mmap; a: madvise.populate-write fail-nth=* | result | 0 ENOMEM
            SWAPPED; fork child=B fail-nth=*; a: ldg mm=B | tag | 7
            SWAPPED; mremap to=1 fail-nth=*; a: ldg va=1 | tag | 7
            setup order=2; mmap len=4; store fail-nth=*; a: observe | order | 0 2
            setup order=4 smaller=yes; mmap len=8; store; a: observe | order | 3
            BLOCK; fork child=B; exit mm=B; store; a: observe | order | 0 4
            BLOCK; migrate node=1; a: observe | order | 4
            BLOCK; migrate node=1; migrate; a: observe | order | 0
            BLOCK; munmap va=15; migrate node=1; a: observe va=1 | order | 0
            BLOCK; mprotect va=15 prot=ro; madvise.free len=16; a: observe | order | 0
            BLOCK; fork child=B; munmap mm=B len=15; munmap va=15; madvise.cold; a: observe | order | 0 4
            BLOCK; madvise.free len=16; store data=2; madvise.pageout len=16; a: observe | cont | no yes
            BLOCK; mlock va=7; reclaim len=64 wait=100000; a: observe va=6 len=3 | swapped | yes,no,no
            BLOCK; fork child=B; exit mm=B; madvise.pageout len=16; a: store len=16 | faults | 1 16
            TAGGED; madvise.dontneed race=1 delay=*; a: ldg | tag | 0 7
            TAGGED; munmap race=1 delay=*; a: ldg | signal | SIGSEGV none
            TAGGED; mmap race=1 delay=*; a: load | signal | none
            TAGGED; migrate node=1 race=1 delay=*; a: ldg | tag | 7
            """)
    @Tag("slow")
    void givesEveryValueOfAFact(String lines, String fact, String values) {
        assertValues(lines, fact, values);
    }

    /** Each known value is that of Linux 6.12. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mmap; mlock populate=yes; mremap grow=1; a: observe va=1 | present | yes
            mmap; mlock; mremap grow=1; a: observe va=1 | present | no
            mmap; mlock populate=yes; mremap to=2 grow=1; a: observe va=3 | mlocked | yes
            mmap; mlock populate=yes; mlock; mremap to=2; mremap va=2 to=2 grow=1; a: observe va=3 | present | no
            mmap; mlock; mlock populate=yes; mremap to=2; mremap va=2 to=2 grow=1; a: observe va=3 | present | yes
            mmap prot=ro; mlock populate=yes; mremap grow=1; a: observe va=1 | zero | yes
            mmap prot=none; mlock populate=yes; mremap grow=1; a: observe va=1 | present | no
            mmap map=shared; mlock populate=yes; mremap grow=1; a: observe va=1 | present | yes
            mmap; mlock populate=yes; munlock; mremap grow=1; a: observe va=1 | present | no
            mmap prot=none; mlock populate=yes; mprotect; a: observe | present | yes
            mmap prot=none; mlock; mprotect; a: observe | present | no
            mmap prot=none; mlock populate=yes; mprotect prot=ro; a: observe | present | no
            mmap prot=none map=shared; mlock populate=yes; mprotect; a: observe | present | no
            mmap len=2 prot=ro; mlock; mlock va=1 populate=yes; mprotect len=2; a: observe len=2 | write | no,yes
            mmap; store data=1; mlock populate=yes; a: observe | mlocked | yes
            mmap; mlock; store data=1; a: observe | unevictable | yes
            mmap; store data=1; mlock; mprotect prot=none; a: observe | mlocked | yes
            mmap; store data=1; mlock; migrate node=1; a: observe | mlocked | yes
            mmap; store data=1; mlock; fork child=B; a: observe mm=B | mlocked | yes
            mmap; store data=1; mlock; fork child=B; store data=2; a: observe mm=B | mlocked | no
            mmap; store data=1; mlock; fork child=B; store data=2; a: observe | mlocked | yes
            mmap len=2; store len=2 data=1; mlock len=2; munlock; a: observe len=2 | mlocked | no,yes
            mmap map=shared; mmap va=1 map=shared; store data=1; mlock va=1 populate=yes; a: observe | mlocked | yes
            mmap map=shared; mmap va=1 map=shared; store data=1; pin va=1; migrate va=1 node=1; a: observe va=1 | sw-dirty | yes
            TAGGED; madvise.pageout; mlock; load; a: observe | mlocked | unknown
            BLOCK; mlock len=16; a: observe | mlocked | unknown
            """)
    void locksAndPinsActAsOnLinux(String lines, String fact, String values) {
        assertValues(lines, fact, values);
    }

    private static void assertValues(String lines, String fact, String values) {
        CaseResult result = run(lines + "; show a:" + fact);

        assertThat(result.failures()).isEmpty();
        assertThat(result.outcomes().keySet())
                .extracting(outcome ->
                        String.join(",", outcome.values(outcome.factsByCall().size() - 1, fact)))
                .containsOnly(values.split(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mmap; uffd.register | uffd.register
            mmap map=private | mmap map=private
            mmap va=5000 | addresses from page 4096
            mmap va=4093 len=2; mremap va=4093 len=2 to=4094 | mremap to an overlapping range
            mmap len=4000; mmap len=4000 | room for 8000 pages
            setup zswap=yes; mmap | setup zswap=yes
            mmap; store fail-nth=2 | store fail-nth=2
            setup order=4; mmap len=16 map=shared; store | large shmem folios
            setup order=2; mmap len=4; madvise.hugepage len=2; store | across the end of a range of madvise.hugepage
            mmap len=512; madvise.hugepage len=512; store | THPs by madvise.hugepage
            mmap; store; mmap va=8; store va=8; mremap va=8 to=1; mremap len=2 to=4 | two VMAs that Linux may not have merged
            mmap len=2; mlock len=2; mlock populate=yes; mremap len=2 to=4 | differ in MLOCK_ONFAULT
            swapoff swap=loop; SWAPPED | a change of the swap device
            setup order=2; mmap len=4; madvise.nohugepage; store | madvise.nohugepage
            """)
    void namesWhatTheModelLacks(String lines, String name) {
        assertThat(run(lines).skipReason()).contains(name);
    }

    @ParameterizedTest
    @CsvSource({"order=0, 6.12", "order=9, ''"})
    void softOfflineOfAZeroPageMayReturnEioOnBothReleasesOnlyWithPmds(String order, String onlyRelease) {
        CaseResult result = run("setup " + order + "; mmap len=512; soft-offline");

        assertThat(result.outcomes().entrySet())
                .filteredOn(outcome -> outcome.getKey().toString().contains("EIO"))
                .map(outcome -> outcome.getValue().release())
                .containsExactly(onlyRelease);
    }

    @Test
    void mremapFailsAtEachPteAndRollsBack() {
        CaseResult result = run("mmap len=3; store len=3 data=1; mremap len=3 to=4 fail-nth=*; read va=4 len=3");

        assertThat(result.injectedRuns()).isEqualTo(3);
        assertThat(result.outcomes().values())
                .extracting(CaseResult.Runs::count)
                .containsExactly(4);
    }

    @Test
    void reportsASetupWithoutEffect() {
        assertThat(run("setup swap=zram; TAGGED").notes())
                .containsExactly("setup swap=zram had no effect: no page was written to swap");
        assertThat(run("setup swap=loop; SWAPPED").notes()).isEmpty();
        assertThat(run("BLOCK").notes()).isEmpty();
        assertThat(run("mmap mte=yes; stg tag=1; madvise.pageout").notes())
                .singleElement()
                .asString()
                .contains("zero data");
        assertThat(run("setup order=4; TAGGED").notes())
                .singleElement()
                .asString()
                .contains("no large folio");
    }

    @Test
    void makesEachInterleavingOnceOrSaysThatItHasNot() {
        String race = "mmap len=4; store len=4; store len=2 race=1 delay=*; store va=2 len=2";
        CaseResult complete = run(race);

        assertThat(complete.outcomes().values())
                .extracting(CaseResult.Runs::count)
                .containsExactly(6);
        assertThat(complete.incomplete()).isNull();
        assertThat(run(
                                new CaseRunner(Designs.reference(), Compare.STATE, 1),
                                "mmap len=8; store len=8; store len=4 race=1 delay=*; store va=4 len=4")
                        .incomplete())
                .contains("left out");
    }

    @ParameterizedTest
    @CsvSource({"SWAPPED; swapoff", "SWAPPED; fork child=B", "SWAPPED; mremap to=1", "SWAPPED; munmap"})
    void aFailureShowsWithoutAReadAndReplays(String lines) {
        Design adi = Designs.named("adi");
        CaseResult.FailedRun failure = run(adi, lines).failures().get(0);

        assertThat(Run.of(failure.bounds(), adi, Compare.REFINEMENT, failure.ops())
                        .divergence())
                .isEqualTo(failure.divergence());
        assertThat(run(Designs.named("adi-repaired"), lines).outcomes()).hasSize(1);
    }

    @Test
    void aTagStorageDesignGetsTagStorage() {
        String lines = "mmap; store data=1; mprotect mte=yes; a: stg tag=1; show a:vmstat.pgmigrate_success";

        assertThat(run(TagStorageDesign.V2, lines).failures()).isNotEmpty();
        assertThat(run(TagStorageDesign.V3, lines).outcomes().keySet())
                .extracting(outcome -> outcome.values(3, "vmstat.pgmigrate_success"))
                .containsExactly(List.of("1"));
    }

    @Test
    void aJointTableExplainsRowsThatDifferOnlyInUnknownValues() {
        JointTable table = new JointTable();
        for (String call : List.of("mlock", "munlock")) {
            Litmus test = Litmus.parse(
                    "test", "setup order=2\nmmap len=4\nstore\n" + call + " len=4\na: observe\nshow a:mlocked");
            table.add(
                    call,
                    DesignColumn.run(test, Designs.reference(), Compare.STATE, Progress.NONE, Stop.NEVER)
                            .table());
        }

        assertThat(table.summary()).contains("differ in 0 of 1");
        assertThat(String.join(" ", table.lines()))
                .containsOnlyOnce("agrees")
                .contains("a:mlocked=unknown (agrees with another row");
    }
}
