package dev.pagetwin.checker.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.swap.Reclaim;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChosenRunTest {
    private static final Path EXAMPLES = Path.of(System.getProperty("pagetwin.root"), "checker", "example");

    private static ChosenRun open(Path file, String... lines) {
        ServedModel opening = ServedModelLoader.openFile(file, null, Compare.STATE);
        ChosenRun run = new ChosenRun(opening, opening.compare());
        opening.initialSteps().forEach(run::take);
        Stream.of(lines).forEach(line -> run.takeTypedLine(line, ""));
        return run;
    }

    private static ChosenRun before(String bug, int lastSteps) {
        ServedModel opening = ServedModelLoader.openFile(Path.of(bug), null, Compare.STATE);
        ChosenRun run = new ChosenRun(opening, opening.compare());
        opening.initialSteps()
                .subList(0, opening.initialSteps().size() - lastSteps)
                .forEach(run::take);
        return run;
    }

    private static NearestFailure search(ChosenRun run, long entries) {
        return NearestFailure.search(run, PageSelector.select(run, ""), entries, _ -> {}, Stop.NEVER);
    }

    @Test
    void everyOfferCanBeTakenAndEveryRefusalIsRefused() {
        String[] start = {
            "mmap mte=yes", "fault", "reclaim.add-to-swap", "reclaim.unmap", "finish", "fork", "finish", "munmap mm=B"
        };
        ChosenRun run = open(null, start);
        NextSteps next = NextSteps.buildMenu(run, PageSelector.select(run, ""));
        assertThat(next.groups())
                .extracting(NextSteps.Group::actor)
                .contains("swapoff and the swap cache", "Process A", "Process B");
        for (NextSteps.Group group : next.groups()) {
            assertThat(group.calls()).isEmpty();
            group.steps().forEach(offer -> open(null, start).takeTypedLine(offer.line(), ""));
        }
        assertThat(next.refusals())
                .isNotEmpty()
                .allSatisfy(refusal -> assertThatThrownBy(
                                () -> open(null, start).takeTypedLine(refusal.split(" is not")[0], ""))
                        .hasMessageContaining(refusal.split(" is not possible")[1]));
    }

    @Test
    void everyOperationHasAnActor() {
        Bounds bounds = open(null).machine().bounds();
        for (OpKind kind : Ops.KINDS) {
            Op op = kind.make(
                    kind.args().stream().map(arg -> arg.domain(bounds).get(0)).toList());
            assertThat(StepActors.ofStep(op)).isNotEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        unuze                | step 1: found 'unuze', expected an operation: unuse?
        fault va=v99         | step 1: found 'v99', expected v0 to v11
        fault                | is not possible: a page of the range has no VMA
        finish               | nothing is in progress
        fork.begin           | write 'fork' for fork.begin
        exit mm=B            | the address space does not exist
        hibernate            | a whole call belongs in a litmus test
        """)
    void aBadLineGetsItsReason(String line, String reason) {
        assertThatThrownBy(() -> open(null, line)).isInstanceOf(BadInput.class).hasMessageContaining(reason);
    }

    @Test
    void aRefusalSaysWhatToAdd() {
        assertThatThrownBy(() -> open(null, "mmap mte=yes", "stg tag=7"))
                .hasMessageEndingWith("add 'fault' before this step");
        assertThatThrownBy(() -> open(null, "mmap", "fault", "fork", "munmap"))
                .hasMessageEndingWith("in progress: A forking; add 'finish' before this step");
    }

    @Test
    void noStepFollowsAFailure() {
        assertThatThrownBy(() -> before("unuse-forgets-restore", 0).takeTypedLine("munmap", ""))
                .hasMessage("the run has failed at step 10; go back to an earlier step");
    }

    @Test
    void opensAStepFileAndItsOwnDownload(@TempDir Path directory) throws IOException {
        ChosenRun run = open(EXAMPLES.resolve("swapoff.steps"), "fork");
        assertThat(run.ops()).hasAtLeastOneElementOfType(Reclaim.Writeback.class);

        Path file = Files.writeString(directory.resolve("a.steps"), run.stepFile());
        assertThat(open(file).ops()).isEqualTo(run.ops());
        assertThat(CliRun.of("replay", file).code()).isZero();
    }

    @Test
    @Tag("slow")
    void theSearchFindsTheNearestFailureOrSaysHowFarItLooked() {
        ChosenRun run = before("unuse-forgets-restore", 7);
        assertThat(search(run, NearestFailure.DEFAULT_BUDGET).message())
                .startsWith("Near A v0, the nearest failure from step 3 is at step ");
        assertThat(search(run, 100).message()).startsWith("No failure in the first runs: ");
        assertThat(search(before("unuse-forgets-restore", 2), NearestFailure.DEFAULT_BUDGET)
                        .failingRun())
                .as("a call that is under way goes on")
                .isNotNull();
        assertThat(search(open(null, "mmap mte=yes"), 100_000).message()).startsWith("No failure within ");
    }

    @ParameterizedTest
    @CsvSource({"set-keeps-cont, A v2", "unuse-forgets-restore, A v0"})
    void theLivePageOfAFailureOpensOnItsPageAndSaysWhy(String bug, String page) {
        ChosenRun run = before(bug, 0);
        assertThat(PageSelector.select(run, "").name()).isEqualTo(page);
        assertThat(ServedPages.mainPage(run, ""))
                .contains(">FAIL</b>", "<b>Why:</b>", "Breaks <b>")
                .doesNotContain("matches the specification");
    }

    @Test
    @Tag("slow")
    void everySeededBugStillFailsWithMoreRoom() {
        for (SeededBug bug : SeededBugs.ALL) {
            assertThat(before(bug.id(), 0).hasFailed()).as(bug.id()).isTrue();
        }
    }

    @Test
    void aLineActsOnTheChosenPage() {
        ChosenRun run = open(null, "fork", "mmap mm=B va=1 mte=yes");
        run.takeTypedLine("fault", "B v1");
        run.takeTypedLine("stg tag=a", "B v1");
        run.takeTypedLine("munmap", "B v1");
        assertThat(run.ops()).map(OpText::of).endsWith("stg mm=B va=v1 granule=0 tag=a", "munmap mm=B va=v1 len=1");
    }

    @Test
    @Tag("slow")
    void theSearchTriesAnotherMapping() {
        assertThat(search(before("tagstorage-v3-corrupts-data", 1), NearestFailure.DEFAULT_BUDGET)
                        .failingRun())
                .isNotNull();
    }

    @Test
    @Tag("slow")
    void theSearchLetsAStepInterruptACall() {
        ChosenRun run = before("restore-deferred-to-set-pte", 5);
        List<String> progress = new ArrayList<>();
        NearestFailure nearest = NearestFailure.search(
                run, PageSelector.select(run, ""), NearestFailure.DEFAULT_BUDGET, progress::add, Stop.NEVER);
        assertThat(nearest.failingRun()).isNotNull();
        assertThat(progress).last().asString().contains("No failure within 2 steps:");
    }
}
