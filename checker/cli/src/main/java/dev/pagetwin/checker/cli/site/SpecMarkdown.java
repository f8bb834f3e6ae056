package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;

/** Updates the manual's diagram, which stands between the comments {@code generated: overview} and {@code end}. */
public final class SpecMarkdown {
    /** The page with the diagram, relative to the checkout. */
    public static final String PAGE = "checker/docs/tags-swap-and-contpte.md";

    private static final String START = "<!-- generated: overview -->\n";
    private static final String END = "\n<!-- end -->";

    private SpecMarkdown() {}

    /** @throws BadInput if one of the comments is missing */
    public static String updated(String page, ArrowTraces traces) {
        int start = page.indexOf(START);
        int end = page.indexOf(END, start);
        if (start < 0 || end < 0) {
            throw new BadInput(PAGE + ": has no place for the diagram; add " + START.strip() + " and " + END.strip());
        }
        RecordedArrows recorded = new RecordedArrows(traces, LinuxFindings.allRecordings());
        String diagram = new Flowcharts(recorded).mermaid(Diagram.OVERVIEW);
        return page.substring(0, start) + START + "```mermaid\n" + diagram + "```\n" + page.substring(end);
    }
}
