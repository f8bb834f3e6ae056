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
 * Prints a counterexample in its canonical form; {@link Parser} shows an example. The columns of the steps have fixed
 * widths, so changing a step gives a one-line diff. Text wider than {@link Texts#WIDTH} continues on an indented line.
 */
public final class Printer {
    static final int VERSION = 2;

    /** The line that ends each section of a file. */
    static final String RULE = "---";

    private static final int OP_NAME_WIDTH = 21;
    private static final int ARGUMENTS_WIDTH = 34;
    private static final String INDENTATION = " ".repeat(Texts.FIELD);

    private final StringBuilder out = new StringBuilder();

    private Printer() {}

    static String print(Counterexample cex) {
        Printer printer = new Printer();
        printer.header(cex);
        printer.line(RULE);
        printer.steps(cex);
        printer.line(RULE);
        printer.footer(cex);
        printer.line(RULE);
        return printer.out.toString();
    }

    private void header(Counterexample cex) {
        field("cex " + VERSION, "a pagetwin counterexample; pagetwin show FILE explains it");
        field("id", cex.id());
        field("title", cex.title());
        field("design", cex.design());
        field("bug", ValueText.text(cex.bug()));
        field("bounds", cex.preset() + " " + bounds(cex.bounds()));
        field("profile", profile(cex.bounds().profile()));
        field("compare", ValueText.text(cex.compare()));
        field("verdict", cex.divergence().failure().verdict());
        List<String> broken = cex.divergence().broken();
        field("breaks", broken.isEmpty() ? "none" : String.join(", ", broken));
        field("minimal", cex.minimal().text());
        field("source", cex.source());
    }

    /** Formats the machine's sizes, such as {@code mms=1 vas=2}. Optional sizes are left out at their defaults. */
    public static String bounds(Bounds b) {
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
    public static String profile(Profile p) {
        return "save=" + ValueText.text(p.save()) + " slotcache=" + (p.slotCache() ? "on" : "off") + " device="
                + ValueText.text(p.device()) + (p.scrub() ? " scrub=on" : "")
                + (p.claim() == Claim.ON_DEMAND ? "" : " claim=" + ValueText.text(p.claim()))
                + (p.cpu().equals(Cpu.DEFAULT) ? "" : " cpu=" + p.cpu().text());
    }

    private void steps(Counterexample cex) {
        cex.description().forEach(text -> line(text.isEmpty() ? "#" : "# " + text));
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
            if (row.length() <= Texts.WIDTH) {
                line(row);
            } else if (args.isEmpty()) {
                line(head + result);
            } else {
                Texts.filled(head, args, Texts.WIDTH).forEach(this::line);
                line(" ".repeat(head.length()) + result);
            }
        }
    }

    private void footer(Counterexample cex) {
        field("diverge", "step " + cex.divergence().step());
        List<Difference> differences = cex.divergence().differences();
        int pathWidth = longest(differences, Difference::path);
        int specWidth = longest(differences, Difference::spec);
        List<String> table = differences.stream()
                .map(d ->
                        "  " + pad(d.path(), pathWidth) + "   spec " + pad(d.spec(), specWidth) + "   impl " + d.impl())
                .toList();
        if (table.stream().allMatch(row -> row.length() <= Texts.WIDTH)) {
            table.forEach(this::line);
        } else {
            differences.forEach(this::printOnSeparateLines);
        }
        Counterexample.End end = cex.end();
        if (end != null) {
            Harm harm = end.harm();
            field("harm", "step " + cex.allSteps().size() + ", " + harm.property() + ": " + harm.words());
        }
        if (!cex.why().isEmpty()) {
            field("why", cex.why());
        }
    }

    /** Prints a wide difference with its path and two values on separate lines. */
    private void printOnSeparateLines(Difference d) {
        line("  " + d.path());
        for (String side : List.of("spec " + d.spec(), "impl " + d.impl())) {
            List<String> rows = Texts.filled("", side, Texts.WIDTH - Texts.FIELD);
            line(Texts.COLUMN + rows.get(0));
            rows.stream().skip(1).map(INDENTATION::concat).forEach(this::line);
        }
    }

    private static int longest(List<Difference> differences, Function<Difference, String> column) {
        return differences.stream().map(column).mapToInt(String::length).max().orElse(0);
    }

    private void field(String name, String value) {
        Texts.filled(pad(name, Texts.FIELD), value, Texts.WIDTH).forEach(this::line);
    }

    private void line(String text) {
        out.append(text).append('\n');
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
