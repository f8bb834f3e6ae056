package dev.pagetwin.checker.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.nio.file.Path;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageRunTest {
    private static final Path EXAMPLES = Path.of(System.getProperty("pagetwin.root"), "checker", "example");

    private static ServedModel model(Path file) {
        return ServedModelLoader.openFile(file, null, Compare.STATE);
    }

    private static LivePage open(Path file, String... lines) {
        return new LivePage(model(file)).type(lines);
    }

    private static LivePage withText(ServedModel model, String lines) {
        StepText text = StepText.of(lines.replace("; ", "\n"));
        return new LivePage(new ServedModel(model.design(), model.bug(), model.compare(), text, Moves.NONE));
    }

    @Test
    void everyOfferCanBeTakenAndEveryRefusalIsRefused() {
        ServedModel empty = model(null);
        String start = empty.opened().text()
                + "mmap mte=yes; fault; reclaim.add-to-swap; reclaim.unmap; finish; fork; finish; munmap mm=B";
        assertThat(withText(empty, start).offers())
                .isNotEmpty()
                .allSatisfy(offer -> withText(empty, start).type(offer));
        assertThat(withText(empty, start).refusals())
                .isNotEmpty()
                .allSatisfy(refusal -> assertThatThrownBy(
                                () -> withText(empty, start).type(refusal.split(" is not")[0]))
                        .hasMessageContaining(refusal.split(" is not possible")[1]));
    }

    @Test
    void aFileWithoutBoundsIsOfferedStepsThatNeedALargerMachine() {
        Path file = EXAMPLES.resolve("swapoff.steps");
        assertThat(open(file).offers()).contains("fork mm=A child=B").allSatisfy(offer -> open(file, offer));
    }

    @Test
    void aLineHasTheDesignsResult() {
        ServedModel model =
                model(SeededBugs.named("failed-save-reports-success").file());
        assertThat(ServedPages.mainPage(new LivePage(model).run(), /* version= */ 1))
                .contains("gives ok, expected failed ENOMEM");
    }

    @Test
    void everyOperationHasAnActor() {
        Bounds bounds = open(null).run().bounds();
        for (OpKind kind : Ops.KINDS) {
            Op op = kind.make(
                    kind.args().stream().map(arg -> arg.domain(bounds).get(0)).toList());
            assertThat(NextSteps.StepActors.ofStep(op)).isNotEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        unuze                          | found 'unuze', expected an operation: unuse?
        lgd                            | found 'lgd', expected an operation: ldg?
        sgt tag=1                      | found 'sgt', expected an operation: stg?
        bonuds vas=2                   | found 'bonuds', expected a setting: bounds?
        finsh                          | found 'finsh', expected an operation: finish?
        fault va=v99                   | found 'v99', expected v0 to v11
        stg granule=3 tag=1            | found '3', expected 0 to 1 for granule=, with bounds mms=3
        reclaim.add                    | expected an operation: reclaim.add-to-swap?
        fault                          | is not possible: a page of the range has no VMA
        fork.begin                     | write 'fork' for fork.begin
        hibernate                      | a whole call belongs in a litmus test
        mmap mte=yes; stg tag=7        | add 'fault' before this step
        mmap; fault; fork; munmap      | in progress: A forking; add 'finish' before this step
        """)
    void aBadLineGetsItsReason(String lines, String reason) {
        assertThatThrownBy(() -> open(null, lines.split("; ")))
                .isInstanceOf(BadInput.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        bounds vas=2 granules=2 # mine; mmap | bounds granules=4   | bounds vas=2 # mine; bounds granules=4; mmap
        profile device=sync; mmap   | profile device=async         | profile device=async; mmap
        mmap                        | profile device=sync; fault   | profile device=sync; mmap; fault
        mmap                        | fault; profile device=sync   | profile device=sync; mmap; fault
        bounds vas=2;   tags=4; mmap | bounds vas=3;   data=4      | bounds tags=4; bounds vas=3; bounds data=4; mmap
        bounds vas=9; profile slotcache=off | preset tiny-swap     | preset tiny-swap
        preset tiny-swap            | preset tiny-unmap            | preset tiny-unmap
        """)
    void anInsertedSettingGoesUpAndReplacesTheEarlierValue(String before, String typed, String after) {
        LivePage page = withText(model(null), before).type(typed.replace("; ", "\n"));
        assertThat(page.run().text().lines()).containsExactly(after.split("; "));
    }

    @Test
    void theEmptyPageTakesTheOutputOfShowWithItsMachine() {
        Path file = EXAMPLES.resolve("fork.steps");
        PageRun run = open(null, CliRun.of("show", file).out()).run();
        assertThat(run.headline().verdict()).isEqualTo("PASS");
        assertThat(run.bounds()).isEqualTo(open(file).run().bounds());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        10 | ldg   | FAIL  | counterexample
        10 | finsh | ERROR | download
        3  | ldg   | PASS  | download
        """)
    void theDownloadOfASeededBugHasThePagesVerdict(int steps, String lastLine, String verdict, String endpoint) {
        ServedModel model = model(Path.of("unuse-forgets-restore"));
        String text = new LivePage(model, steps).run().text().text() + lastLine;
        Document html = Jsoup.parse(ServedPages.mainPage(withText(model, text).run(), 0));
        assertThat(html.select("h1[data-verdict]").attr("data-verdict")).isEqualTo(verdict);
        assertThat(html.select("#download").attr("data-from")).isEqualTo(endpoint);
    }

    @Test
    void onlyAPageThatTheUserHasChosenIsWrittenIntoALine() {
        LivePage page = open(null, "fork", "mmap mm=B va=1 mte=yes", "mmap")
                .typeOn("B v1", "fault # va=v3")
                .typeOn("B v1", "ldg = 0")
                .typeOn("B v1", "mmap va=2");
        assertThat(page.run().text().lines())
                .endsWith("mmap", "fault mm=B va=v1 # va=v3", "ldg mm=B va=v1 = 0", "mmap mm=B va=2");
    }

    @Test
    void eachPastedStepGetsTheChosenPageUnlessOneOfItsRowsNamesAnother() {
        String pasted = "# ldg\n3 mmap\n    va=v2\nswapoff\n\u200b\nstg\ttag=1\tmm=A\nfinish";
        Address address = new Address(StepText.of(""), /* at= */ 0, "B v1", pasted);
        assertThat(Edits.change(address).text().text())
                .isEqualTo("# ldg\n3 mmap mm=B\n    va=v2\nswapoff\n\u200b\nstg va=v1\ttag=1\tmm=A\nfinish\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        bounds order=2; bounds pages=1; bounds tags=4; mmap          | 2 | order=2 in line 1
        bounds devices=2; # why; bounds slots=3                      | 3 | devices=2 in line 1
        bounds ratio=4 regions=4+16:0+4/1; bounds pages=8            | 2 | regions=
        profile scrub=on; bounds pages=24 ratio=4 regions=4+16:0+4/1 | 2 | scrub=on in line 1
        bounds vas=0; bounds pages=4                                 | 1 | found '0'
        """)
    void ofTwoSettingsInConflictTheLowerIsMarked(String lines, int line, String reason) {
        assertThat(withText(model(null), lines).run().marks()).singleElement().satisfies(mark -> {
            assertThat(mark.line()).isEqualTo(line);
            assertThat(mark.reasons().getFirst()).contains(reason);
        });
    }

    @Test
    void aMalformedLineBelowAFailureIsMarkedAndDecidesTheVerdict() {
        PageRun run =
                withText(model(null), "mmap mte=yes; fault; ldg = 3; finsh").run();
        assertThat(run.marks()).extracting(PageRun.MarkedLine::badge).containsExactly("fails", "malformed");
        assertThat(run.headline().verdict()).isEqualTo("ERROR");
    }

    @Test
    void theCleanupsFailureIsTheVerdict() {
        LivePage page = new LivePage(model(Path.of("swap-range-free-forgets-invalidate")), 6);
        Document html = Jsoup.parse(ServedPages.mainPage(page.run(), 0));
        assertThat(html.select("h1[data-verdict]").attr("data-verdict")).isEqualTo("FAIL");
        assertThat(html.select("#lines .marked")).singleElement().matches(item -> item.hasClass("substep"));
    }

    @Test
    void theSearchKeepsThePagesStepsAndAddsFew() {
        LivePage page = withText(model(Path.of("unuse-forgets-restore")), "mmap mte=yes; fault; stg tag=7 # mine");
        assertThat(page.search()).last().asString().startsWith("The search has found a failure");
        assertThat(page.run().text().lines()).containsSequence("mmap mte=yes", "fault", "stg tag=7 # mine");
        assertThat(page.run().cex()).isNotNull();
        assertThat(page.steps()).hasSizeLessThan(15);
    }

    @Test
    void aSearchThatFindsNothingNamesItsBudgetAndTheCommand() {
        Moves.SearchResult result = RandomContinuations.search(open(null).end(), 200, _ -> {}, Stop.NEVER);
        assertThat(result.failure()).isNull();
        assertThat(result.message()).contains("budget of 200 steps has ended").endsWith("run: pagetwin check");
    }

    @Test
    @Tag("slow")
    void everySeededBugFailsAsAStepFile() {
        for (SeededBug bug : SeededBugs.ALL) {
            PageRun run = open(Path.of(bug.id())).run();
            assertThat(run.cex()).as("%s: %s", bug.id(), run.headline()).isNotNull();
        }
    }
}
