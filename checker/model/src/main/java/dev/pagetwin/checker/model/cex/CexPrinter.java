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

/** Prints a counterexample file. Its columns have fixed widths, so changing a step gives a one-line diff. */
public final class CexPrinter {
    static final int VERSION = 2;

    static final String SECTION_SEPARATOR = "---";

    private static final int OP_NAME_WIDTH = 21;
    private static final int ARGUMENTS_WIDTH = 34;
    private static final String CONTINUATION_INDENT = " ".repeat(CexLimits.FIELD_NAME_WIDTH);

    /** The first line of each step, and the line of the {@code diverge} field, counted from 1. */
    public record LineNumbers(List<Integer> steps, int divergence) {}

    private final List<String> lines = new ArrayList<>();
    private final List<Integer> stepLines = new ArrayList<>();
    private int divergenceLine;

    private CexPrinter() {}

    static String print(Counterexample cex) {
        return String.join("\n", printerWithTextOf(cex).lines) + "\n";
    }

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

    /** Formats sizes as in {@code mms=1 vas=2}. Optional sizes are left out at their defaults. */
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
        if (bounds.thresholds() != 0) {
            words.add("thresholds=" + bounds.thresholds());
        }
        if (!bounds.regions().isEmpty()) {
            words.add("ratio=" + bounds.regions().get(0).ratio());
            words.add("regions=" + RegionText.print(bounds.regions()));
        }
        return String.join(" ", words);
    }

    /** Formats options as in {@code save=unmap}. Omits scrub, claim and cpu at their defaults. */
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

    private void printOnSeparateLines(Difference difference) {
        printLine("  " + difference.path());
        for (String side : List.of("spec " + difference.spec(), "impl " + difference.impl())) {
            List<String> rows = CexTextWrapper.wrap("", side, CexLimits.WRAP_WIDTH - CexLimits.FIELD_NAME_WIDTH);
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
