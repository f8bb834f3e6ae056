package dev.pagetwin.checker.cli.fuzz;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.Itf;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks that each export format of a counterexample is well-formed, whatever the file contains. */
final class ShowTarget implements FuzzTarget {
    private static final long MAX = 150;

    @Override
    public String name() {
        return "show";
    }

    @Override
    public int longest() {
        return 4096;
    }

    @Override
    public List<byte[]> seeds() throws IOException {
        return Stage.seeds().stream()
                .filter(seed -> isSmall(CexTarget.parsed(seed)))
                .toList();
    }

    private static boolean isSmall(@Nullable Counterexample cex) {
        return cex != null && ReplayCost.elementsInAllStates(cex) <= MAX;
    }

    @Override
    public boolean take(byte[] input) {
        Counterexample cex = CexTarget.parsed(InputRepair.of(input));
        Design design = cex == null ? null : Stage.design(cex);
        if (design == null || !isSmall(cex)) {
            return false;
        }
        RecordedRun recording = RecordedRun.of(cex, design);
        // One of them for each input, so that there is time for three times as many.
        switch (Math.floorMod(Arrays.hashCode(input), 3)) {
            case 0 -> text(cex, recording);
            case 1 -> documents(cex, recording);
            default -> page(cex, recording, design);
        }
        return true;
    }

    /** The title stands in for the replay command, which every page shows. */
    private static void page(Counterexample cex, RecordedRun recording, Design design) {
        String html = CexPage.ofFailure(cex, recording, design, cex.title()).html();
        if (!WellFormed.page(html, null).expectFirst("#replay").wholeText().equals(cex.title())) {
            throw new AssertionError("the page has changed the text " + cex.title() + " in:\n" + html);
        }
    }

    private static void text(Counterexample cex, RecordedRun recording) {
        CexText.lines(cex, recording, Colours.PLAIN).forEach(line -> {
            if (!line.isBlank()) {
                OneLine.check(line);
            }
        });
    }

    private static void documents(Counterexample cex, RecordedRun recording) {
        WellFormed.json(Json.text(Itf.of(cex, recording)));
        WellFormed.json(Json.text(CexJson.of(cex)));
        WellFormed.json(Json.text(Sarif.of(
                "pagetwin replay",
                List.of(TestResult.of(cex.id(), Verdict.FAIL, cex.divergence().summary())
                        .withLocation(Locations.of(cex, "some/" + cex.id() + ".cex"))))));
    }
}
