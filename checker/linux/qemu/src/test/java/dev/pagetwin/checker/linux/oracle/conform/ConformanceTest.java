package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.ModelComparison;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.UsualChoices;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.DiagramState;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Backing;
import dev.pagetwin.checker.model.script.page.PageSummary.Entry;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The comparison, on a kernel that shows the given states of page A0, one after each call. */
class ConformanceTest {
    private static final PageSummary WRITABLE = PageSummary.of(Entry.WRITABLE, Backing.ANON)
            .with(Flag.EXCLUSIVE, true)
            .with(Flag.TAGGED_PTE, true)
            .with(Flag.MTE_TAGGED, true)
            .with(Flag.DIRTY_PTE, true)
            .withMapcount(1);
    private static final PageSummary CLEAN = WRITABLE.with(Flag.DIRTY_PTE, false);
    private static final PageSummary SWAPPED = PageSummary.absent(Entry.SWAP_ENTRY, false)
            .with(Flag.EXCLUSIVE, true)
            .withSlot(1, true);
    private static final String NO_SAVED_TAGS = "madvise.pageout on writable anon: -saved-tags";

    private static Conformance afterStore(LinuxRelease release, String calls, PageSummary... shown) {
        List<PageSummary> states = new ArrayList<>(List.of(PageSummary.EMPTY, WRITABLE));
        states.addAll(List.of(shown));
        PageSource linux = (_, callsSoFar) ->
                List.of(states.get(callsSoFar.size() - 1), PageSummary.EMPTY, PageSummary.EMPTY, PageSummary.EMPTY);
        Conformance conformance = new Conformance(linux, UsualChoices.of(release), Progress.NONE);
        conformance.search(new KernelWorkload(
                "test",
                Program.parse("setup pages=2; mmap mte=yes; store data=1; " + calls),
                List.of(),
                0,
                /* allowsEveryPolicy= */ true,
                /* recordsArrows= */ true));
        return conformance;
    }

    private static Conformance afterStore(String calls, PageSummary... shown) {
        return afterStore(LinuxRelease.LINUX_6_12, calls, shown);
    }

    @Test
    void reclaimMayTakeAPageOrLeaveIt() {
        assertThat(afterStore("madvise.pageout", SWAPPED).results().mismatches).isEmpty();
        assertThat(afterStore("madvise.pageout", WRITABLE).results().mismatches).isEmpty();
    }

    @Test
    void aReachableStateMustComeFromTheRightCall() {
        assertThat(afterStore("load", SWAPPED).results().mismatches).hasSize(1);
        assertThat(afterStore("madvise.pageout; swapoff", SWAPPED, CLEAN).results().mismatches)
                .containsOnlyKeys("swapoff on swap-entry no-folio: +writable -read-only");
    }

    @Test
    void aCallThatMustChangeThePageMayNotLeaveIt() {
        assertThat(afterStore("mprotect prot=ro", WRITABLE).results().mismatches)
                .containsOnlyKeys("mprotect on writable anon: +writable -read-only");
    }

    @Test
    void theModelHasOnlyTheOperationsOfTheRelease() {
        String calls = "madvise.pageout; load";
        assertThat(afterStore(calls, SWAPPED, CLEAN).results().mismatches).isEmpty();
        assertThat(afterStore(LinuxRelease.LINUX_6_1, calls, SWAPPED, CLEAN).results().mismatches)
                .containsOnlyKeys("load on swap-entry no-folio: +writable -read-only");
    }

    @Test
    void aDifferenceFailsUnlessALimitListsIt() {
        Conformance search = afterStore("madvise.pageout", SWAPPED.with(Flag.SAVED_TAGS, false));
        ConformanceReport report = new ConformanceReport(search.results(), Map.of());
        assertThat(verdictOf(report)).isEqualTo(Verdict.FAIL);
        assertThat(report.lines(Colours.PLAIN))
                .contains("difference: " + NO_SAVED_TAGS + " (1 call)", "  model      " + SWAPPED);
        assertThat(report.stateLines())
                .contains(
                        "Linux  swap-entry no-folio exclusive swap-count=1", "model  " + SWAPPED, "both   " + WRITABLE);
        assertThat(verdictOf(new ConformanceReport(search.results(), listed(null))))
                .isEqualTo(Verdict.PASS);
    }

    @Test
    void theSearchGoesOnAfterADifferenceInADirtyBit() {
        assertThat(afterStore("load; mprotect prot=ro", CLEAN, CLEAN).results().mismatches)
                .containsOnlyKeys(
                        "load on writable anon: -dirty-pte", "mprotect on writable anon: +writable -read-only");
    }

    @Test
    void aBlockMustBeFoldedAsInTheReference() {
        KernelWorkload workload = LitmusWorkloads.of("test", "setup order=4\nmmap len=16 mte=yes\nstore data=1")
                .get(0);
        KernelWorkload start = new KernelWorkload(
                "test", workload.start(), List.of(), 0, /* allowsEveryPolicy= */ false, /* recordsArrows= */ false);
        PageSource neverFolds = (_, calls) -> {
            PageSummary page = calls.size() == 1 ? PageSummary.EMPTY : WRITABLE.with(Flag.LARGE, true);
            return List.of(page, page, PageSummary.EMPTY, PageSummary.EMPTY);
        };
        Conformance conformance = new Conformance(neverFolds, UsualChoices.of(LinuxRelease.LINUX_6_12), Progress.NONE);
        conformance.search(start);
        assertThat(conformance.results().mismatches).containsOnlyKeys("store on no-pte no-folio: -PTE_CONT");
    }

    @Test
    void aFailureOfLinuxIsReportedByItsTitleAlone() {
        PageSource failing = (_, _) -> {
            throw new PageSource.KernelFailure("lost tags");
        };
        Conformance conformance = new Conformance(failing, UsualChoices.of(LinuxRelease.LINUX_6_12), Progress.NONE);
        conformance.search(KernelWorkload.standard().get(0));
        assertThat(new ConformanceReport(conformance.results(), Map.of()).lines(Colours.PLAIN))
                .contains("difference: Linux fails: lost tags (1 call)", "cut short: zram at mmap")
                .noneMatch(line -> line.contains("mte=yes"));
    }

    @Test
    void anyFollowsALitmusTest() {
        KernelWorkload workload = LitmusWorkloads.of("test", "mmap\nstore data=1 fail-nth=*\nobserve")
                .get(0);
        assertThat(workload.start().calls()).hasToString("[mmap mm=A va=0, store mm=A va=0 data=1]");
        assertThat(workload.calls()).extracting(call -> call.type().text()).contains("fork", "mremap", "swapoff");
    }

    @Test
    void anyFollowsEachDistinctEndStateWithinItsBudget() {
        Set<Call> followed = new HashSet<>();
        PageSource empty = (workload, calls) -> {
            if (calls.size() > workload.start().calls().size()) {
                followed.add(calls.get(0));
            }
            return Collections.nCopies(workload.addresses().size(), PageSummary.EMPTY);
        };
        Conformance conformance = new Conformance(empty, UsualChoices.of(LinuxRelease.LINUX_6_12), Progress.NONE);
        // The first two calls change nothing, and the model lacks the third.
        LitmusWorkloads.of("test", "for n in 1..5\nfor call in munlock,vmlck,compact\nmmap len=$n\n$call")
                .forEach(conformance::search);

        assertThat(followed).extracting(Call::len).containsOnly(2, 3, 4, 5);
        assertThat(new ConformanceReport(conformance.results(), Map.of()).lines(Colours.PLAIN))
                .contains("cut short: test at compact")
                .anyMatch(line -> line.matches(" *test +4 of 5 .*"));
    }

    @Test
    void aLimitThatIsNotSeenFails() {
        ConformanceReport report =
                new ConformanceReport(afterStore("madvise.pageout", SWAPPED).results(), listed(null));
        assertThat(verdictOf(report)).isEqualTo(Verdict.FAIL);
        assertThat(report.lines(Colours.PLAIN)).contains("  " + NO_SAVED_TAGS + " (stale: not seen)");
    }

    @Test
    void aListedDifferenceFailsIfTheModelHasNotMetItsLimit() {
        Conformance search = afterStore("madvise.pageout", SWAPPED.with(Flag.SAVED_TAGS, false));
        assertThat(new ConformanceReport(search.results(), listed(PlanLimit.SHORT_RECLAIM)).unexplainedTitles())
                .containsExactly(NO_SAVED_TAGS);
    }

    private static Map<ModelLimit, List<String>> listed(PlanLimit name) {
        ModelLimit limit = new ModelLimit("known", "", name, Set.of(), /* onlyInSwap= */ false, List.of());
        return Map.of(limit, List.of(NO_SAVED_TAGS));
    }

    @Test
    void aKernelThatCannotBeReadIsNoDifference() {
        assertThatThrownBy(() -> Btf.parse(new byte[0]))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining("CONFIG_DEBUG_INFO_BTF");
        GuestState nothing = new GuestState(List.of(), List.of(), List.of());
        assertThatThrownBy(() -> GuestPages.findOrThrow(nothing, new PageState(0, 0, 1, 0, 0, 1, 1, 0), 3))
                .isInstanceOf(Unsupported.class);
    }

    @Test
    void anArrowIsSeenOnlyIfLinuxsResultNeedsIt() {
        Sighting unmapped = new Sighting(new Arrow(DiagramState.PTE_PRESENT, DiagramState.PTE_SWAP), "reclaim.unmap");
        assertThat(sightings("madvise.pageout", SWAPPED).get(unmapped)).endsWith("; madvise.pageout mm=A va=0");
        assertThat(sightings("madvise.pageout", WRITABLE)).doesNotContainKey(unmapped);
        assertThat(sightings("madvise.pageout", SWAPPED.with(Flag.SAVED_TAGS, false)))
                .doesNotContainKey(unmapped);
    }

    /** A swap-in ends in the same state whether it frees the slot before or after it sets the PTE. */
    @Test
    void ofTwoExplanationsOnlyTheCommonArrowsAreSeen() {
        assertThat(sightings("madvise.pageout; load", SWAPPED, CLEAN).keySet())
                .extracting(Sighting::arrow)
                .contains(new Arrow(DiagramState.PTE_SWAP, DiagramState.PTE_PRESENT))
                .doesNotContain(
                        new Arrow(DiagramState.SLOT_BOTH, DiagramState.SLOT_FREE),
                        new Arrow(DiagramState.SLOT_PAGE, DiagramState.SLOT_FREE));
    }

    @Test
    void aCallThatChangesNoPageShowsNoArrow() {
        assertThat(sightings("soft-offline", WRITABLE).values())
                .isNotEmpty()
                .noneMatch(calls -> calls.contains("soft-offline"));
    }

    private static Map<Sighting, String> sightings(String calls, PageSummary... shown) {
        return afterStore(calls, shown).results().arrowsSeenOnLinux("6.12").programs();
    }

    @Test
    void aTestsOwnAnyGivesStartsEvenIfNoProcessIsLeft() {
        assertThat(LitmusWorkloads.of("test", "mmap\nany"))
                .filteredOn(workload -> workload.calls().isEmpty())
                .extracting(workload -> workload.start().calls().get(1))
                .containsExactly(Call.parse("exit"));
    }

    /** With two end states, Linux would agree whether or not it populates. */
    @Test
    void aWorkloadsMlockDecidesWhetherMremapPopulates() {
        for (KernelWorkload workload : KernelWorkload.standard()) {
            if (workload.name().startsWith("mlock")) {
                WorkloadModel model = new WorkloadModel(workload, UsualChoices.of(LinuxRelease.LINUX_6_12));
                Set<WorkloadModel.State> states = Set.of(model.bootState());
                for (Call call :
                        List.of(Call.parse("mmap"), workload.calls().getFirst(), Call.parse("mremap grow=1"))) {
                    states = CallEnds.of(model, states, call).states();
                }
                assertThat(states).as(workload.name()).hasSize(1);
            }
        }
    }

    /** The search passes over an undefined call in silence, so a call that is never defined would test nothing. */
    @Test
    void eachCallOfAStandardWorkloadIsDefinedAtItsStartOrOneCallLater() {
        for (KernelWorkload workload : KernelWorkload.standard()) {
            Memory start = Memory.initial(workload.start().setup());
            for (Call call : workload.start().calls()) {
                start = new Step(call).predictVmas(start);
            }
            List<Memory> states = new ArrayList<>(List.of(start));
            for (Call call : workload.calls()) {
                Memory next = new Step(call).predictVmas(start);
                if (next != null) {
                    states.add(next);
                }
            }
            for (Call call : workload.calls()) {
                assertThat(states)
                        .as("%s in %s", call, workload.name())
                        .anyMatch(state -> new Step(call).predictVmas(state) != null);
            }
        }
    }

    private static Verdict verdictOf(ConformanceReport report) {
        return VerdictTable.judge(ModelComparison.of(report, "7.3")).verdict();
    }
}
