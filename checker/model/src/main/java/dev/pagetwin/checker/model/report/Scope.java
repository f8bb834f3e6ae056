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

/** The lines above the verdict of a run on the model: what was tested, and what was not. */
public final class Scope {
    /** The most lines that a PASS prints, with its verdict. */
    public static final int MAX_LINES = 10;

    /** What every run on the model leaves out. */
    public static final String LINUX = "Linux itself, only a model of its mm code";

    /** What the PASS of a random search is worth. */
    public static final String SAMPLE = "(a sample: another seed may find more)";

    private static final int HEADING_WIDTH = 12;

    /** The headings, in order. Where room is short, the later ones lose their items. */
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

    /** Begins with what was tested. */
    public Scope(String tested) {
        items.put(Heading.TESTED, new ArrayList<>(List.of(tested)));
    }

    /** The name of a design in a sentence. */
    public static String subject(Design design) {
        return design == Designs.reference() ? "the reference implementation" : design.name();
    }

    /** The item for the runs that a design has no part in. */
    public static String skippedRuns(String reason) {
        return "some runs, since " + reason;
    }

    /** Adds an item, which starts on a line of its own. */
    public Scope add(Heading heading, String item) {
        items.computeIfAbsent(heading, key -> new ArrayList<>()).add(item);
        return this;
    }

    /** Adds several items. */
    public Scope add(Heading heading, Collection<String> more) {
        more.forEach(item -> add(heading, item));
        return this;
    }

    /** Every item, however many lines that takes. */
    public List<String> lines() {
        return within(Integer.MAX_VALUE).lines();
    }

    /**
     * The items that fit in {@link #MAX_LINES}. If some do not, a last line counts them, and says where to find them.
     *
     * @param conclusion the text after the verdict
     * @param otherLines the lines that are printed besides these and the verdict
     * @param option the option that shows everything
     */
    public List<String> linesAbove(String conclusion, int otherLines, String option) {
        int verdictLines = Wrap.words("", Verdict.PASS + ": " + conclusion).size();
        int room = MAX_LINES - otherLines - verdictLines;
        Shown shown = within(room);
        if (shown.leftOut() == 0) {
            return shown.lines();
        }
        shown = within(room - 1);
        List<String> lines = new ArrayList<>(shown.lines());
        lines.addAll(row("not shown", Phrases.count(shown.leftOut(), "more item") + "; see " + option));
        return lines;
    }

    private record Shown(List<String> lines, int leftOut) {}

    private Shown within(int room) {
        List<String> lines = new ArrayList<>();
        int leftOut = 0;
        for (Map.Entry<Heading, List<String>> section : items.entrySet()) {
            String heading = section.getKey().text;
            for (String item : section.getValue()) {
                List<String> row = row(heading, item);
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

    /** Wraps a text beside its heading. */
    static List<String> row(String heading, String text) {
        return Wrap.words(heading + " ".repeat(Math.max(1, HEADING_WIDTH - heading.length())), text);
    }
}
