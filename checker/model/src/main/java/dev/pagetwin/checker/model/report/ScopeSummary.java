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

/**
 * Collects the lines above the verdict that say what a run has tested, and what it has not. Each item stands beside a
 * heading:
 *
 * <pre>
 * tested      the reference implementation against the specification: ...
 * not tested  Linux itself, only a model of its mm code
 * </pre>
 *
 * <p>By default, the output of a passing run is limited to {@link #MAX_LINES} lines. Items that do not fit are replaced
 * by one line that says how many there are.
 */
public final class ScopeSummary {
    /** The most lines that a PASS prints, with its verdict. */
    public static final int MAX_LINES = 10;

    /** The item under "not tested" that applies to every run on the model. */
    public static final String LINUX_ITSELF_NOT_TESTED = "Linux itself, only a model of its mm code";

    /** The caveat that follows the PASS of a random search. */
    public static final String SAMPLE_CAVEAT = "(a sample: another seed may find more)";

    private static final int HEADING_WIDTH = 12;

    /** The headings, in order. Room goes to the items in this order. An item that no longer fits is skipped. */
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

    /** Creates a summary with one item, under the heading "tested". */
    public ScopeSummary(String tested) {
        items.put(Heading.TESTED, new ArrayList<>(List.of(tested)));
    }

    /** The words with which a sentence names a design (an implementation under test). */
    public static String describeDesign(Design design) {
        return design == Designs.reference() ? "the reference implementation" : design.name();
    }

    /** The item under "not tested" for the runs that do not apply to a design. */
    public static String skippedRuns(String reason) {
        return "some runs, since " + reason;
    }

    /** Adds an item, which starts on a line of its own. */
    public ScopeSummary add(Heading heading, String item) {
        items.computeIfAbsent(heading, _ -> new ArrayList<>()).add(item);
        return this;
    }

    /** Adds several items. */
    public ScopeSummary add(Heading heading, Collection<String> more) {
        more.forEach(item -> add(heading, item));
        return this;
    }

    /** Every item, however many lines that takes. */
    public List<String> lines() {
        return fitInto(Integer.MAX_VALUE).lines();
    }

    /**
     * The lines of the items that fit in {@link #MAX_LINES}. If items are left out, a last line says how many, and
     * which option shows them.
     *
     * @param conclusion the text that follows "PASS: ". It is only measured here, to see how much room is left
     * @param otherLines how many lines the caller prints besides this summary and the verdict
     * @param option the command-line option that shows every item, such as {@code --verbose}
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

    /** The lines of the items that fit, and the number of items that do not. */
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
                    // Do not repeat the heading beside the section's further items.
                    heading = "";
                } else {
                    leftOut++;
                }
            }
        }
        return new Shown(lines, leftOut);
    }

    /** Wraps a text beside its heading. */
    static List<String> row(String heading, String text) {
        return Wrap.words(heading + " ".repeat(Math.max(1, HEADING_WIDTH - heading.length())), text);
    }
}
