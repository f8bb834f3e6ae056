package dev.pagetwin.checker.linux.triage.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.timeline.PageWords.ContentText;
import dev.pagetwin.checker.linux.triage.timeline.StateTable.PageRow;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StateTableTest {
    private static final String SWAPOFF =
            "setup swap=zram; mmap; store data=7; madvise.pageout; swapoff swap=zram; read";

    /** The two kernels never agree on a frame or slot. */
    private static final String BASE = "frames 256 on mmap;";

    private static final String PATCHED = "frames 512 on mmap;";

    private static InspectedKernel kernel(String bugs) {
        return new InspectedKernel(new Runner(FakeKernel.parse(bugs)), "");
    }

    private static Finding failingAtLastCall(String text) {
        Program program = Program.parse(text);
        return new Finding(
                program, Failure.of(Failure.Kind.LOST_DATA, program.calls().size(), "made up"));
    }

    private static StateTable table(String program, String bugsOfPatch) {
        return StateTable.read(failingAtLastCall(program), 0, kernel(PATCHED + bugsOfPatch), kernel(BASE), Stop.NEVER);
    }

    @Test
    void framesAndSlotsAreShownButNotCompared() {
        StateTable table = table(SWAPOFF, "");
        PageRow mapped = table.rowsByLastCall().get(2).get(0);
        PageRow swapped = table.rowsByLastCall().get(3).get(0);

        assertThat(List.of(mapped.base().frame(), mapped.tested().frame())).containsExactly("0x100", "0x200");
        assertThat(List.of(swapped.base().slot(), swapped.tested().slot())).containsExactly("0:256", "0:512");
        assertThat(mapped.tested().words()).containsValues("writable", "anon", "mapcount=1", "data=7,0...");
        assertThat(swapped.tested().words()).containsValues("swap-entry", "swap-count=1", "saved-tags");
        assertThat(table.firstDifferenceLines()).isEmpty();
        assertThat(table.notes()).isEmpty();
    }

    @Test
    void theFirstDifferenceIsAtTheCallThatDoesTheDamage() {
        assertThat(table(SWAPOFF, "lost-data on swapoff, read").firstDifferenceLines())
                .containsExactly(
                        "First difference: after call 4, in mm=A va=0", "  base:  data=7,0...", "  patch: data=0...");
        assertThat(table(SWAPOFF, "unsaved-tags on madvise.pageout; lost-data on swapoff, read")
                        .firstDifferenceLines())
                .containsExactly(
                        "First difference: after call 3, in mm=A va=0",
                        "  base:  saved-tags",
                        "  patch: no saved tags");
    }

    @Test
    void aReadingDoesNotDisturbLaterCalls() {
        assertThat(table(SWAPOFF, "unsaved-tags on observe, madvise.pageout").firstDifferingCall())
                .isZero();
    }

    @Test
    void aStepListsThePagesThatItChangesAndTheLastListsAll() {
        StateTable table = table(
                "setup pages=4 swap=zram; mmap len=4; store len=4; madvise.pageout va=1;"
                        + " fork child=B; munmap mm=B va=3; read",
                "");

        assertThat(table.rowsByLastCall().get(1)).isEmpty();
        assertThat(table.rowsByLastCall().get(3)).extracting(PageRow::pages).containsExactly("mm=A va=1");
        assertThat(table.rowsByLastCall().get(5)).extracting(PageRow::pages).containsExactly("mm=A va=3", "mm=B va=3");
        assertThat(table.rowsByLastCall().get(6))
                .extracting(PageRow::pages)
                .containsExactly("mm=A va=0,2", "mm=A va=1", "mm=A va=3", "mm=B va=0,2", "mm=B va=1");
    }

    @Test
    void aRaceIsReadAfterAllItsCalls() {
        assertThat(table("setup; mmap; store race=1; load; read", "").rowsByLastCall())
                .containsOnlyKeys(1, 3, 4);
    }

    @Test
    void earlierProgramsRunFirst() {
        Finding alone = failingAtLastCall(SWAPOFF);
        Finding finding = new Finding(List.of(Program.parse("setup; mmap; munmap")), alone.program(), alone.failure());
        InspectedKernel patched = kernel(PATCHED + "unsaved-tags on madvise.pageout after munmap");

        assertThat(StateTable.read(finding, 0, patched, kernel(BASE), Stop.NEVER)
                        .firstDifferingCall())
                .isEqualTo(3);
    }

    @Test
    void leakedTagsHaveARowOfTheirOwn() {
        PageRow row = table("setup; mmap; munmap", "leaked-tags on munmap")
                .rowsByLastCall()
                .get(2)
                .get(0);

        assertThat(row.pages()).isEqualTo("slots without a PTE");
        assertThat(row.tested().words()).containsValues("free", "saved-tags");
    }

    @Test
    void afterAPanicOnlyTheBaseIsShown() {
        StateTable table = table(SWAPOFF, "panic made_up on swapoff");

        assertThat(table.rowsByLastCall().get(4).get(0).base().words()).containsValue("anon");
        assertThat(table.rowsByLastCall().get(4).get(0).tested()).isEqualTo(PageReading.UNREAD);
        assertThat(table.notes()).containsExactly("Patch: No page was read from call 4 on: the kernel panicked.");
        String gap = "The patched kernel could not be read from call 4 on.";
        assertThat(table.differenceLines()).containsExactly(gap);
        KernelCex cex = new KernelCex("fake", FakeVm.PAGE_SIZE, "", failingAtLastCall(SWAPOFF));
        assertThat(KernelCexPage.html(cex, "", table)).contains(gap).doesNotContain("do not differ");
        assertThat(KernelCexPage.html(cex, "", table(SWAPOFF, ""))).contains("do not differ");
    }

    @Test
    void eachDifferingRowIsListedOnce() {
        assertThat(table(SWAPOFF, "unsaved-tags on madvise.pageout; lost-data on swapoff, read")
                        .differenceLines())
                .containsExactly(
                        "First difference: after call 3, in mm=A va=0",
                        "  base:  saved-tags",
                        "  patch: no saved tags",
                        "Also: after call 4, in mm=A va=0",
                        "  base:  data=7,0...",
                        "  patch: data=0...");
    }

    @Test
    void whatCannotBeReadIsNoDifference() {
        InspectedKernel ownStore =
                new InspectedKernel(kernel(PATCHED + "unsaved-tags on mmap").runner(), "found no MTE_PAGES");
        StateTable table = StateTable.read(failingAtLastCall(SWAPOFF), 0, ownStore, kernel(BASE), Stop.NEVER);

        assertThat(table.firstDifferingCall()).isZero();
        assertThat(table.notes()).containsExactly("Patch: Saved tags were not read: found no MTE_PAGES.");
    }

    @Test
    void aFailureOfQemuIsOnlyANote() {
        Runner broken = new Runner(_ -> {
            throw new GuestException("QEMU was killed");
        });
        StateTable table =
                StateTable.read(failingAtLastCall(SWAPOFF), 0, new InspectedKernel(broken, ""), null, Stop.NEVER);

        assertThat(table.notes()).containsExactly("The reading ended early: QEMU was killed.");
    }

    @Test
    void revealsNoStaleDataOrCrashOfTheBase() {
        for (String bug : List.of("wrong-data on observe, read", "panic made_up on observe")) {
            StateTable table =
                    StateTable.read(failingAtLastCall(SWAPOFF), 0, kernel(PATCHED), kernel(BASE + bug), Stop.NEVER);

            assertThat(table.rowsByLastCall()).as(bug).isEmpty();
            assertThat(table.notes()).singleElement().asString().contains("security bug");
        }
    }

    @Test
    void saysWhichPagesAndCallsOfALargeProgramAreLeftOut() {
        StateTable table = table("setup pages=64; mmap len=64" + "; store va=9".repeat(25), "");

        assertThat(String.join(" ", table.notes())).contains("Of 64 pages", "va=0,8-10,63.", "before call 3.");
    }

    @Test
    void contentsThatDifferLateHaveDifferentWords() {
        Content varied = Content.ZERO.with(Content.Field.TAG, 0, 16, granule -> granule / 2);
        Content damaged = varied.with(Content.Field.TAG, 255, 1, _ -> 1);

        assertThat(ContentText.of(varied, Content.Field.TAG))
                .startsWith("0*2,1*2,2*2,#")
                .isNotEqualTo(ContentText.of(damaged, Content.Field.TAG));
    }

    @Test
    void theHtmlReportNamesThePatchAndMarksTheFirstDifference() {
        KernelCex cex = new KernelCex("6.12", FakeVm.PAGE_SIZE, "", failingAtLastCall(SWAPOFF));

        assertThat(KernelCexPage.html(cex, "mm: <forget>", table(SWAPOFF, "lost-data on swapoff, read")))
                .containsOnlyOnce("VMAs of A")
                .containsOnlyOnce(">first difference<")
                .containsSubsequence(
                        "mm: &lt;forget&gt;: lost data</h1>",
                        "saved-tags",
                        "<b>4</b>",
                        ">first difference<",
                        "7,0...</mark>",
                        "<b>5</b>");
    }

    @Test
    void contentThatNoOracleJudgesIsNotRead() {
        StateTable table = table("setup unchecked=yes; mmap; store", "");

        assertThat(table.rowsByLastCall().get(2).get(0).base().words())
                .containsValue("anon")
                .doesNotContainKey(PageField.DATA);
        assertThat(table.notes()).singleElement().asString().contains("unchecked=yes");
    }

    @Test
    void theWrongPageOfALargeProgramIsAlsoReadWhereItWasBeforeAMove() {
        Program program =
                Program.parse("setup pages=128; mmap len=64; store len=64 data=1; mremap len=64 to=64; read va=105");
        Failure failure = kernel("lost-data on mremap, read")
                .runner()
                .run(List.of(), program, /* profile= */ false)
                .failures()
                .get(0);
        assertThat(ReadingPlan.of(new Finding(program, failure)).pages())
                .contains(41, 105)
                .doesNotContain(40);
    }

    @Test
    void aDifferenceAfterUnreadCallsIsNotSaidToBeCertainlyTheFirst() {
        assertThat(table(SWAPOFF + "; read".repeat(25), "lost-data on swapoff, read")
                        .firstDifferenceLines())
                .last()
                .asString()
                .contains("may be an earlier one");
    }

    @Test
    void aRunFromASnapshotIsReadFromTheSameSnapshot() {
        List<String> requests = new ArrayList<>();
        Runner runner = new Runner(setup -> {
            Vm vm = FakeKernel.parse(BASE).boot(setup);
            InvocationHandler logging = (_, method, args) -> {
                requests.add(method.getName().equals("runTo") ? "runTo " + args[1] : method.getName());
                return method.invoke(vm, args);
            };
            return (Vm) Proxy.newProxyInstance(Vm.class.getClassLoader(), new Class<?>[] {Vm.class}, logging);
        });
        StateTable table =
                StateTable.read(failingAtLastCall(SWAPOFF), 3, new InspectedKernel(runner, ""), null, Stop.NEVER);
        assertThat(requests)
                .containsSequence("restore", "runTo 3", "save", "restore")
                .containsOnlyOnce("save");
        assertThat(table.rowsByLastCall()).containsOnlyKeys(1, 2, 3, 4, 5);
    }
}
