package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.cli.serve.PageRun.Headline;
import dev.pagetwin.checker.cli.serve.PageRun.MarkedLine;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.RecordedStep;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.script.steps.FinishKeyword;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Renders the live page: the HTML report, with the step file in place of its list of steps. */
final class ServedPages {
    private static final String PRESET = "by-hand";

    /** A step that has no line of its own, such as one of {@code finish}. */
    private record Substep(int step, String text, boolean fails) {}

    /**
     * @param step the number of steps after this line
     * @param result empty if it is {@code ok}, or the line has it already
     */
    private record Row(
            int number,
            String text,
            int step,
            boolean takesStep,
            String result,
            boolean isUnreached,
            String badge,
            List<String> reasons,
            List<Substep> substeps) {}

    private ServedPages() {}

    static String mainPage(PageRun page, int version) {
        Design design = page.model().design();
        RecordedRun recording = record(page);
        Counterexample cex = page.cex();
        String replay = replayCommand(page);
        CexPage report = cex == null
                ? CexPage.ofPassing(page.headline().message(), PRESET, recording, design)
                : CexPage.ofFailure(cex, recording, design, replay);
        List<Row> rows = new ArrayList<>();
        for (int line = 1; line <= page.text().size(); line++) {
            rows.add(rowOf(page, recording, line));
        }
        Map<String, Object> values = valuesOf(page.headline(), rows, version);
        values.put("replay", replay);
        values.put("hasCounterexample", cex != null);
        values.put("needsCounterexample", page.failsOnlyAsCounterexample());
        values.put("cleanup", stepsAfterLastLine(page, recording));
        return withControls(report, values);
    }

    /**
     * The page of a text that cannot run at all, for example because the design does not compile.
     *
     * @param markedLine 0 if no line is the cause
     */
    static String pageWithoutRun(StepText text, Headline headline, int markedLine, int version) {
        List<Row> rows = new ArrayList<>();
        for (String line : text.lines()) {
            int number = rows.size() + 1;
            String badge = number == markedLine ? "cannot run" : "";
            rows.add(new Row(number, line, 0, false, "", /* isUnreached= */ true, badge, List.of(), List.of()));
        }
        Design reference = Designs.reference();
        RecordedRun boot =
                RecordedRun.of(ServedMachineSizes.defaultMachineFor(reference), reference, Compare.STATE, List.of());
        Map<String, Object> values = valuesOf(headline, rows, version);
        values.put("hasNoRun", true);
        return withControls(CexPage.ofPassing(headline.message(), PRESET, boot, reference), values);
    }

    private static Map<String, Object> valuesOf(Headline headline, List<Row> rows, int version) {
        Map<String, Object> values = new HashMap<>();
        values.put("headline", headline);
        values.put("rows", rows);
        values.put("version", version);
        values.put("replay", "");
        values.put("hasCounterexample", false);
        values.put("needsCounterexample", false);
        values.put("cleanup", List.of());
        values.put("hasNoRun", false);
        return values;
    }

    private static String withControls(CexPage report, Map<String, Object> values) {
        return report.withControls(Templates.page(ServedPages.class, "controls", values, /* script= */ ""))
                .html();
    }

    private static RecordedRun record(PageRun page) {
        Design design = page.model().design();
        Bounds bounds = page.bounds();
        List<Op> ops = page.run().ops();
        Counterexample cex = page.cex();
        // A failing cleanup can make the run too long to keep every state.
        RecordedRun recording = cex != null && ops.size() > ServedModel.maxSteps(bounds)
                ? RecordedRun.of(cex, design)
                : RecordedRun.of(bounds, design, page.model().compare(), ops);
        if (recording.stepsIn(RecordedStep.Phase.CHECKED).size() != ops.size()
                || (recording.divergence() == null) != (cex == null)) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return recording;
    }

    private static String replayCommand(PageRun page) {
        ServedModel model = page.model();
        Counterexample cex = page.cex();
        if (model.needsCounterexample()) {
            return cex == null
                    ? ""
                    : ReplayCommands.forCexFile(cex, model.design(), cex.id() + Counterexamples.EXTENSION);
        }
        return page.file().length() == 0
                ? ""
                : DesignCommands.replay(PageRun.FILE_NAME, model.design(), model.compare());
    }

    private static Row rowOf(PageRun page, RecordedRun recording, int line) {
        String text = page.text().lines().get(line - 1);
        String code = text.split("#", 2)[0];
        int before = page.stepsAfter(line - 1);
        int after = page.stepsAfter(line);
        boolean isFinish = List.of(code.strip().split("\\s+")).contains(FinishKeyword.WORD);
        boolean takesStep = after > before && !isFinish;
        boolean showsResult =
                takesStep && (!code.contains(" = ") || recording.step(after).hasWrongResult());
        MarkedLine mark = page.markOf(line);
        return new Row(
                line,
                text,
                after,
                takesStep,
                showsResult ? recording.step(after).resultText() : "",
                /* isUnreached= */ page.endsAbove(line),
                mark.badge(),
                mark.reasons(),
                isFinish ? substeps(page, before, after) : List.of());
    }

    private static List<Substep> stepsAfterLastLine(PageRun page, RecordedRun recording) {
        int steps = page.run().ops().size();
        List<Substep> added = substeps(page, page.stepsAfter(page.text().size()), steps);
        for (RecordedStep step :
                recording.steps().subList(steps, recording.steps().size())) {
            added.add(new Substep(step.number(), OpText.brief(step.op()), /* fails= */ false));
        }
        return added;
    }

    private static List<Substep> substeps(PageRun page, int from, int to) {
        List<Op> ops = page.run().ops();
        List<Substep> substeps = new ArrayList<>();
        for (int step = from + 1; step <= to; step++) {
            boolean fails = page.cex() != null && step == ops.size();
            substeps.add(new Substep(step, OpText.brief(ops.get(step - 1)), fails));
        }
        return substeps;
    }

    /** The fragment that offers the steps after a line. A page can be chosen even if the run does not get that far. */
    static String offers(PageRun run, int line, String page) {
        Position here = run.positionAfter(line);
        SelectedPage selected = (here == null ? run.lastPosition() : here).select(page);
        Map<String, Object> values = new HashMap<>();
        values.put("isReached", here != null);
        values.put(
                "pages",
                SelectedPage.allPages(selected.machine()).stream()
                        .map(SelectedPage::name)
                        .toList());
        if (here != null) {
            values.put("page", selected.name());
            values.put("unfinished", String.join(", ", Finishing.unfinished(selected.machine())));
            values.put("next", NextSteps.buildMenu(here, selected, run.model().moves()));
        }
        return Templates.page(ServedPages.class, "next", values, /* script= */ "");
    }
}
