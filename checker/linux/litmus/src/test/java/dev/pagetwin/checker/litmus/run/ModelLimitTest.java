package dev.pagetwin.checker.litmus.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ModelLimitTest {
    private static final String BLOCK = "setup order=2; mmap len=4; store len=4 data=1; ";
    private static final String EMPTY_SWAP_CACHE = "reclaim len=256 wait=100000; ";

    /** Calls that meet a limit. The compiler asks for a new limit's. */
    private static String meeting(PlanLimit limit) {
        return switch (limit) {
            case UNMERGED_VMAS -> BLOCK + "mlock len=2; fork child=B";
            case FREE_OF_SHARED_PAGE -> "mmap; store data=1; madvise.pageout; load; fork child=B; madvise.free";
            case FALLOCATED_PAGE -> "mmap map=shared; fallocate";
            case DIRTY_BY_DMA -> "mmap map=shared; pin; dma data=1";
            case SWAP_IN_TAKEOVER ->
                "setup swap=loop; mmap; store data=1; madvise.pageout; fork child=B; exit mm=B; mlock; load";
            case LARGE_FOLIO_UNSHARE -> BLOCK + "fork child=B; exit mm=B; vm.read";
            case COLLAPSE_TO_PMD -> "mmap len=512; store data=1; collapse len=512";
            case HUGE_ZERO_PAGE -> "setup order=9; mmap len=512; load";
            case KSM_PAGE_IN_SWAP -> "mmap len=2; store len=2 data=1; ksm len=2; " + EMPTY_SWAP_CACHE + "load";
            case FOLD_AFTER_TAGGING -> BLOCK + "mprotect len=2 mte=yes; mprotect len=4 mte=yes";
            case SPLIT_OF_PARTLY_TAGGED -> BLOCK + "mprotect va=1 mte=yes; split";
            case ORDER_OF_SLOTS ->
                "setup order=2; mmap len=16; store len=16 data=1; split; split va=4; split va=8; split va=12; "
                        + "madvise.pageout len=16; load";
            case SHORT_RECLAIM -> "mmap len=4; store len=4 data=1; reclaim len=4";
            case HALF_FULL_SWAP -> "setup swap=file; mmap len=128; store len=128 data=1; madvise.pageout len=128";
            case WIDE_READAHEAD -> "setup swap=loop; mmap len=5; store len=5 data=1; " + EMPTY_SWAP_CACHE + "load va=1";
            case WIDE_READAHEAD_FROM_RAM -> "mmap len=5; store len=5 data=1; madvise.pageout len=5; fork child=B; load";
        };
    }

    private static CaseResult run(String calls) {
        Litmus test = Litmus.parse("test", calls.replace("; ", "\n"));
        return new CaseRunner(Designs.reference(), Compare.STATE)
                .run(test, test.cases().get(0));
    }

    @ParameterizedTest
    @EnumSource(PlanLimit.class)
    void aRunNamesTheLimitThatItMeets(PlanLimit limit) {
        CaseResult result = run(meeting(limit) + "; observe");
        assertThat(result.failures()).isEmpty();
        assertThat(result.limits().keySet()).extracting(ModelLimit::name).containsExactly(limit);
    }

    @ParameterizedTest
    @CsvSource({
        "mmap len=2; mmap va=2 len=2; store data=1, false",
        "mmap len=4; store data=1; munmap va=1; mmap va=1; madvise.dontneed len=4; store data=1, false",
        "mmap len=4; store data=1; fork child=B; mprotect len=2 prot=ro; mprotect len=2, false",
        "mmap len=4; store data=1; mremap va=2 len=2 to=8; mremap va=8 len=2 to=2, false",
        "mmap len=4; store data=1; mprotect len=2 prot=ro; fork child=B; mprotect mm=B len=2, true",
        "mmap len=2; mmap va=8 len=2; store va=8 data=1; mremap va=8 len=2 to=2; madvise.dontneed va=2; store data=1, true",
        "mmap len=2; store data=1; fork child=B; mmap mm=B va=2 len=2; madvise.dontneed mm=B; store mm=B data=1, true",
        "mmap; mmap va=2 len=2; store data=1; store va=2 data=1; mmap va=1; madvise.dontneed len=4; store data=1, true"
    })
    void aLargeFolioMeetsALimitOnlyAcrossVmasOfDifferentOrigins(String calls, boolean meets) {
        CaseResult result = run("setup order=2; " + calls + "; observe");
        assertThat(result.limits().containsKey(ModelLimit.of(PlanLimit.UNMERGED_VMAS)))
                .isEqualTo(meets);
    }

    @ParameterizedTest
    @CsvSource({
        "order=4, split va=4 order=2, true",
        "order=4, fork child=B; split mm=B va=4 order=2, true",
        "order=4 smaller=yes, split order=2, true",
        "order=2, thp order=4, true",
        "order=4, load, false",
        "order=2, load, false",
        "order=4 swap=loop, split order=2, false"
    })
    void severalLargeFoliosThatMayComeBackAsOneMeetTheLimitOnSlots(String setup, String calls, boolean meets) {
        CaseResult result = run("setup readahead=none " + setup + "; mmap len=16; store len=16 data=1; " + calls + "; "
                + EMPTY_SWAP_CACHE + "load; observe");
        assertThat(result.outcomes()).isNotEmpty();
        assertThat(result.limits().containsKey(ModelLimit.of(PlanLimit.ORDER_OF_SLOTS)))
                .isEqualTo(meets);
    }

    @ParameterizedTest
    @CsvSource({
        "migrate node=1 move=exclusive; fork child=B; fork child=C, false",
        "fork child=B; exit mm=B; fork child=C; exit mm=C; migrate node=1 move=exclusive, false",
        "madvise.dontfork len=4; fork child=B; fork child=C; migrate node=1 move=exclusive, false",
        "fork child=B; fork child=C; migrate node=1 move=exclusive, false",
        "fork child=B; fork child=C; exit mm=B; exit mm=C; migrate node=1 move=exclusive, true"
    })
    void onlyAFolioThatThreeProcessesHaveMappedLacksItsHistory(String calls, boolean isSkipped) {
        CaseResult result = run(BLOCK + calls);
        assertThat(result.skipReason() != null).isEqualTo(isSkipped);
    }

    @Test
    void dataIsUnknownOnlyIfMadvFreeFollowsFoliosOfUnknownSize() {
        String calls = meeting(PlanLimit.UNMERGED_VMAS) + "; munlock len=2; ";
        assertThat(run(calls + "load").limits()).isEmpty();
        assertThat(run(calls + "madvise.free len=4; load").limits().values()).containsExactly(Set.of("data"));
    }

    @Test
    void eachLimitHasAReasonAndNamesKnownFactsAndReleases() {
        List<String> facts = new ArrayList<>(
                RunOutcome.factNamesShownBy(Call.of(CallType.OBSERVE).with(Arg.VIEW, "each")));
        facts.addAll(List.of("data", "tag"));
        for (ModelLimit limit : ModelLimit.ALL) {
            assertThat(limit.reason()).isNotEmpty();
            assertThat(limit.titles()).allMatch(line -> line.matches("(all|linux-6.12|linux-7.3) .+"));
            if (limit.name() != null) {
                assertThat(limit.facts()).isNotEmpty().isSubsetOf(facts);
            }
        }
    }
}
