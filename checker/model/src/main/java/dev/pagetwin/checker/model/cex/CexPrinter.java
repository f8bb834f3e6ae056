package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.tagstorage.RegionText;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Prints the text of a counterexample file; {@link CexParser} shows an example. The file has three sections. The header
 * names the implementation under test and the machine. The steps follow. The footer says where the implementation went
 * wrong, and what harm that does.
 *
 * <p>The columns of the steps have fixed widths, so changing a step gives a one-line diff. Text wider than
 * {@link CexLimits#WRAP_WIDTH} continues on an indented line.
 */
public final class CexPrinter {
    static final int VERSION = 2;

    /** The line that ends each section of a file. */
    static final String SECTION_SEPARATOR = "---";

    private static final int OP_NAME_WIDTH = 21;
    private static final int ARGUMENTS_WIDTH = 34;
    private static final String CONTINUATION_INDENT = " ".repeat(CexLimits.FIELD_NAME_WIDTH);

    /**
     * Where the parts of a printed file are. Lines are counted from 1.
     *
     * @param steps the first line of each step; a long step takes several lines
     * @param divergence the line that says at which step the implementation went wrong
     */
    public record LineNumbers(List<Integer> steps, int divergence) {}

    private final List<String> lines = new ArrayList<>();
    private final List<Integer> stepLines = new ArrayList<>();
    private int divergenceLine;

    private CexPrinter() {}

    static String print(Counterexample cex) {
        return String.join("\n", printerWithTextOf(cex).lines) + "\n";
    }

    /** Returns the lines on which the counterexample's file has its steps and its divergence. */
    public static LineNumbers lineNumbers(Counterexample cex) {
        CexPrinter printer = printerWithTextOf(cex);
        return new LineNumbers(List.copyOf(printer.stepLines), printer.divergenceLine);
    }

    private static CexPrinter printerWithTextOf(Counterexample cex) {
        CexPrinter printer = new CexPrinter();
        printer.printHeader(cex);
        printer.printLine(SECTION_SEPARATOR);
        printer.printSteps(cex);
        printer.printLine(SECTION_SEPARATOR);
        printer.printFooter(cex);
        printer.printLine(SECTION_SEPARATOR);
        return printer;
    }

    private void printHeader(Counterexample cex) {
        printField("cex " + VERSION, "a pagetwin counterexample; pagetwin show FILE explains it");
        printField("id", cex.id());
        printField("title", cex.title());
        printField("design", cex.design());
        printField("bug", ValueText.text(cex.bug()));
        printField("bounds", cex.preset() + " " + formatBounds(cex.bounds()));
        printField("profile", formatProfile(cex.bounds().profile()));
        printField("compare", ValueText.text(cex.compare()));
        printField("verdict", cex.divergence().failure().verdict());
        List<String> broken = cex.divergence().broken();
        printField("breaks", broken.isEmpty() ? "none" : String.join(", ", broken));
        printField("minimal", cex.minimal().text());
        printField("source", cex.source());
    }

    /** Formats the machine's sizes, such as {@code mms=1 vas=2}. Optional sizes are left out at their defaults. */
    public static String formatBounds(Bounds bounds) {
        List<String> words = new ArrayList<>(List.of(
                "mms=" + bounds.mms(),
                "vas=" + bounds.vas(),
                "pages=" + bounds.pages(),
                "slots=" + bounds.slots(),
                "granules=" + bounds.granules(),
                "tags=" + bounds.tags(),
                "data=" + bounds.data()));
        if (bounds.offsets() > 0) {
            words.add("offsets=" + bounds.offsets());
        }
        if (bounds.order() != 0) {
            words.add("order=" + bounds.order());
        }
        if (bounds.devices() != 1) {
            words.add("devices=" + bounds.devices());
        }
        if (bounds.cont() != 0) {
            words.add("cont=" + bounds.cont());
        }
        if (!bounds.regions().isEmpty()) {
            words.add("ratio=" + bounds.regions().get(0).ratio());
            words.add("regions=" + RegionText.print(bounds.regions()));
        }
        return String.join(" ", words);
    }

    /** Formats the machine's options, such as {@code save=unmap}. Omits scrub, claim and cpu at their defaults. */
    public static String formatProfile(Profile profile) {
        List<String> words = new ArrayList<>();
        words.add("save=" + ValueText.text(profile.save()));
        words.add("slotcache=" + (profile.slotCache() ? "on" : "off"));
        words.add("device=" + ValueText.text(profile.device()));
        if (profile.scrub()) {
            words.add("scrub=on");
        }
        if (profile.claim() != Claim.ON_DEMAND) {
            words.add("claim=" + ValueText.text(profile.claim()));
        }
        if (!profile.cpu().equals(Cpu.DEFAULT)) {
            words.add("cpu=" + profile.cpu().text());
        }
        return String.join(" ", words);
    }

    /** Prints the description as comment lines, and then a line for each step. */
    private void printSteps(Counterexample cex) {
        for (String text : cex.description()) {
            printLine(text.isEmpty() ? "#" : "# " + text);
        }
        List<Counterexample.Step> steps = cex.allSteps();
        int numberWidth = Math.max(2, String.valueOf(steps.size()).length());
        for (int i = 0; i < steps.size(); i++) {
            stepLines.add(nextLineNumber());
            printStep(pad(String.valueOf(i + 1), numberWidth), steps.get(i));
        }
    }

    private void printStep(String paddedNumber, Counterexample.Step step) {
        String numberAndName = paddedNumber + "  " + pad(Ops.kindOf(step.op()).name(), OP_NAME_WIDTH) + "  ";
        String args = OpText.args(step.op());
        String result = "= " + step.result().text();
        String row = numberAndName + pad(args, ARGUMENTS_WIDTH) + "  " + result;
        // A row that is too wide gets its result on a line of its own. Without arguments, it drops the padding.
        if (row.length() <= CexLimits.WRAP_WIDTH) {
            printLine(row);
        } else if (args.isEmpty()) {
            printLine(numberAndName + result);
        } else {
            CexTextWrapper.wrap(numberAndName, args, CexLimits.WRAP_WIDTH).forEach(this::printLine);
            printLine(" ".repeat(numberAndName.length()) + result);
        }
    }

    private void printFooter(Counterexample cex) {
        divergenceLine = nextLineNumber();
        printField("diverge", "step " + cex.divergence().step());
        printDifferences(cex.divergence().differences());
        Counterexample.Impact impact = cex.impact();
        if (impact != null) {
            Harm harm = impact.harm();
            printField("harm", "step " + cex.allSteps().size() + ", " + harm.property() + ": " + harm.words());
        }
        if (!cex.why().isEmpty()) {
            printField("why", cex.why());
        }
    }

    /**
     * Prints where the implementation differs from the specification. Each difference has a path, which names a part of
     * the state, and that part's value on each side. The differences form a table if all its rows fit the width.
     */
    private void printDifferences(List<Difference> differences) {
        int pathWidth = longest(differences, Difference::path);
        int specWidth = longest(differences, Difference::spec);
        List<String> table = new ArrayList<>();
        for (Difference difference : differences) {
            String path = pad(difference.path(), pathWidth);
            String spec = pad(difference.spec(), specWidth);
            table.add("  " + path + "   spec " + spec + "   impl " + difference.impl());
        }
        if (table.stream().allMatch(row -> row.length() <= CexLimits.WRAP_WIDTH)) {
            table.forEach(this::printLine);
        } else {
            differences.forEach(this::printOnSeparateLines);
        }
    }

    /** Prints a wide difference with its path and two values on separate lines. */
    private void printOnSeparateLines(Difference difference) {
        printLine("  " + difference.path());
        for (String side : List.of("spec " + difference.spec(), "impl " + difference.impl())) {
            List<String> rows = CexTextWrapper.wrap("", side, CexLimits.WRAP_WIDTH - CexLimits.FIELD_NAME_WIDTH);
            // The first row gets a short indentation, and any further rows a deeper one.
            printLine(CexLimits.COLUMN_INDENTATION + rows.get(0));
            rows.stream().skip(1).map(CONTINUATION_INDENT::concat).forEach(this::printLine);
        }
    }

    private static int longest(List<Difference> differences, Function<Difference, String> column) {
        return differences.stream().map(column).mapToInt(String::length).max().orElse(0);
    }

    private void printField(String name, String value) {
        CexTextWrapper.wrap(pad(name, CexLimits.FIELD_NAME_WIDTH), value, CexLimits.WRAP_WIDTH)
                .forEach(this::printLine);
    }

    private void printLine(String text) {
        lines.add(text);
    }

    private int nextLineNumber() {
        return lines.size() + 1;
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
