package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.harm.Harm;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.tagstorage.RegionText;
import java.util.List;
import java.util.function.Function;

/**
 * Prints a counterexample in its canonical form; {@link CexParser} shows an example. The columns of the steps have fixed
 * widths, so changing a step gives a one-line diff. Text wider than {@link Texts#WRAP_WIDTH} continues on an indented line.
 */
public final class CexPrinter {
    static final int VERSION = 2;

    /** The line that ends each section of a file. */
    static final String SECTION_SEPARATOR = "---";

    private static final int OP_NAME_WIDTH = 21;
    private static final int ARGUMENTS_WIDTH = 34;
    private static final String INDENTATION = " ".repeat(Texts.FIELD_NAME_WIDTH);

    private final StringBuilder out = new StringBuilder();

    private CexPrinter() {}

    static String print(Counterexample cex) {
        CexPrinter printer = new CexPrinter();
        printer.printHeader(cex);
        printer.printLine(SECTION_SEPARATOR);
        printer.printSteps(cex);
        printer.printLine(SECTION_SEPARATOR);
        printer.printFooter(cex);
        printer.printLine(SECTION_SEPARATOR);
        return printer.out.toString();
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
    public static String formatBounds(Bounds b) {
        return "mms=" + b.mms() + " vas=" + b.vas() + " pages=" + b.pages() + " slots=" + b.slots() + " granules="
                + b.granules() + " tags=" + b.tags() + " data=" + b.data()
                + (b.offsets() > 0 ? " offsets=" + b.offsets() : "")
                + (b.order() == 0 ? "" : " order=" + b.order())
                + (b.devices() == 1 ? "" : " devices=" + b.devices())
                + (b.cont() == 0 ? "" : " cont=" + b.cont())
                + (b.regions().isEmpty()
                        ? ""
                        : " ratio=" + b.regions().get(0).ratio() + " regions=" + RegionText.print(b.regions()));
    }

    /** Formats the machine's options, such as {@code save=unmap}. The last three are left out at their defaults. */
    public static String formatProfile(Profile p) {
        return "save=" + ValueText.text(p.save()) + " slotcache=" + (p.slotCache() ? "on" : "off") + " device="
                + ValueText.text(p.device()) + (p.scrub() ? " scrub=on" : "")
                + (p.claim() == Claim.ON_DEMAND ? "" : " claim=" + ValueText.text(p.claim()))
                + (p.cpu().equals(Cpu.DEFAULT) ? "" : " cpu=" + p.cpu().text());
    }

    private void printSteps(Counterexample cex) {
        cex.description().forEach(text -> printLine(text.isEmpty() ? "#" : "# " + text));
        int width = Math.max(2, String.valueOf(cex.allSteps().size()).length());
        int number = 0;
        for (Counterexample.Step step : cex.allSteps()) {
            number++;
            String head = pad(String.valueOf(number), width) + "  "
                    + pad(Ops.kindOf(step.op()).name(), OP_NAME_WIDTH) + "  ";
            String args = OpText.args(step.op());
            String result = "= " + step.result().text();
            String row = head + pad(args, ARGUMENTS_WIDTH) + "  " + result;
            // If the row is too wide, drop the padding of the arguments, or else put the result on its own line.
            if (row.length() <= Texts.WRAP_WIDTH) {
                printLine(row);
            } else if (args.isEmpty()) {
                printLine(head + result);
            } else {
                Texts.wrap(head, args, Texts.WRAP_WIDTH).forEach(this::printLine);
                printLine(" ".repeat(head.length()) + result);
            }
        }
    }

    private void printFooter(Counterexample cex) {
        printField("diverge", "step " + cex.divergence().step());
        List<Difference> differences = cex.divergence().differences();
        int pathWidth = longest(differences, Difference::path);
        int specWidth = longest(differences, Difference::spec);
        List<String> table = differences.stream()
                .map(d ->
                        "  " + pad(d.path(), pathWidth) + "   spec " + pad(d.spec(), specWidth) + "   impl " + d.impl())
                .toList();
        if (table.stream().allMatch(row -> row.length() <= Texts.WRAP_WIDTH)) {
            table.forEach(this::printLine);
        } else {
            differences.forEach(this::printOnSeparateLines);
        }
        Counterexample.End end = cex.end();
        if (end != null) {
            Harm harm = end.harm();
            printField("harm", "step " + cex.allSteps().size() + ", " + harm.property() + ": " + harm.words());
        }
        if (!cex.why().isEmpty()) {
            printField("why", cex.why());
        }
    }

    /** Prints a wide difference with its path and two values on separate lines. */
    private void printOnSeparateLines(Difference d) {
        printLine("  " + d.path());
        for (String side : List.of("spec " + d.spec(), "impl " + d.impl())) {
            List<String> rows = Texts.wrap("", side, Texts.WRAP_WIDTH - Texts.FIELD_NAME_WIDTH);
            printLine(Texts.COLUMN_INDENTATION + rows.get(0));
            rows.stream().skip(1).map(INDENTATION::concat).forEach(this::printLine);
        }
    }

    private static int longest(List<Difference> differences, Function<Difference, String> column) {
        return differences.stream().map(column).mapToInt(String::length).max().orElse(0);
    }

    private void printField(String name, String value) {
        Texts.wrap(pad(name, Texts.FIELD_NAME_WIDTH), value, Texts.WRAP_WIDTH).forEach(this::printLine);
    }

    private void printLine(String text) {
        out.append(text).append('\n');
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
