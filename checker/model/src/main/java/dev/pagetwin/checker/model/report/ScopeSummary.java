package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The lines above the verdict that say what a run has tested, and what it has not. */
public final class ScopeSummary {
    /** The most lines that a PASS prints, with its verdict. */
    public static final int MAX_LINES = 10;

    public static final String LINUX_ITSELF_NOT_TESTED = "Linux itself, only a model of its mm code";

    public static final String SAMPLE_CAVEAT = "(a sample: another seed may find more)";

    private static final int HEADING_WIDTH = 12;

    /** Room goes to the items in this order. An item that no longer fits is skipped. */
    public enum Heading {
        TESTED("tested"),
        SELF_TEST("self-test"),
        REVIEW("review"),
        NOT_TESTED("not tested"),
        NOTE("note"),
        COVERAGE("coverage");

        private final String text;

        Heading(String text) {
            this.text = text;
        }
    }

    private final Map<Heading, List<String>> items = new EnumMap<>(Heading.class);

    public ScopeSummary(String tested) {
        items.put(Heading.TESTED, new ArrayList<>(List.of(tested)));
    }

    public static String describeDesign(Design design) {
        return design == Designs.reference() ? "the reference implementation" : design.name();
    }

    public static String skippedRuns(String reason) {
        return "some runs, since " + reason;
    }

    public ScopeSummary add(Heading heading, String item) {
        items.computeIfAbsent(heading, _ -> new ArrayList<>()).add(item);
        return this;
    }

    public ScopeSummary add(Heading heading, Collection<String> more) {
        more.forEach(item -> add(heading, item));
        return this;
    }

    public List<String> lines() {
        return fitInto(Integer.MAX_VALUE).lines();
    }

    /**
     * The items that fit in {@link #MAX_LINES} beside the verdict, which is only measured here, and {@code otherLines}.
     * If any are left out, a last line names the {@code option} that shows them.
     */
    public List<String> linesAboveVerdict(String conclusion, int otherLines, String option) {
        int verdictLines = Wrap.words("", Verdict.PASS + ": " + conclusion).size();
        int room = MAX_LINES - otherLines - verdictLines;
        Shown shown = fitInto(room);
        if (shown.leftOut() == 0) {
            return shown.lines();
        }
        // One line is needed to count the items that are left out.
        shown = fitInto(room - 1);
        List<String> lines = new ArrayList<>(shown.lines());
        lines.addAll(row("not shown", Phrases.count(shown.leftOut(), "more item") + "; see " + option));
        return lines;
    }

    private record Shown(List<String> lines, int leftOut) {}

    private Shown fitInto(int room) {
        List<String> lines = new ArrayList<>();
        int leftOut = 0;
        for (Map.Entry<Heading, List<String>> section : items.entrySet()) {
            String heading = section.getKey().text;
            for (String item : section.getValue()) {
                List<String> row = row(heading, item);
                // The very first item is shown even if it does not fit.
                if (lines.isEmpty() || lines.size() + row.size() <= room) {
                    lines.addAll(row);
                    heading = "";
                } else {
                    leftOut++;
                }
            }
        }
        return new Shown(lines, leftOut);
    }

    static List<String> row(String heading, String text) {
        return Wrap.words(heading + " ".repeat(Math.max(1, HEADING_WIDTH - heading.length())), text);
    }
}
