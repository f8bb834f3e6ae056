package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import dev.pagetwin.checker.model.twin.coverage.RaceCoverage;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The text report of a check. */
public final class CheckText {
    private static final int HEADING_WIDTH = 14;

    private final CheckReport report;
    private final List<String> lines = new ArrayList<>();

    private CheckText(CheckReport report) {
        this.report = report;
    }

    /** The test scope, its limits and suggested next commands. */
    public static List<String> summary(CheckReport report) {
        CheckText text = new CheckText(report);
        text.compared();
        text.bugs();
        if (report.divergence() == null) {
            text.next();
        }
        return text.lines;
    }

    /** The coverage tables. */
    public static List<String> tables(CheckReport report) {
        CheckText text = new CheckText(report);
        text.presets();
        if (report.divergence() == null) {
            text.operations();
            text.properties();
            text.blocks();
            text.races();
            List<String> never = report.neverReached();
            text.addSection("never reached", never);
            List<String> unmet = report.neverMet();
            if (!never.containsAll(unmet)) {
                text.addSection("preconditions not met", unmet);
            }
        }
        text.lines.add("");
        return text.lines;
    }

    private void compared() {
        String subject = report.design().equals(Designs.reference().name())
                        && !report.replayed().onTarget()
                ? "the reference implementation"
                : "the design " + report.design();
        addSection(
                "compared",
                subject + " with the specification, step by step: "
                        + Phrases.count(report.coverage().steps(), "random step") + " in "
                        + Phrases.count(report.presetsRun(), "small model") + " (presets)"
                        + (report.divergence() == null ? "" : " before the failure") + ", seed " + report.seed()
                        + String.format(Locale.ROOT, ", %.0f s", report.nanos() / 1e9));
        if (report.divergence() == null) {
            addSection(
                    "checked",
                    "on both sides: data, tags, pages, PTEs, slots, and "
                            + CheckReport.properties().count() + " properties");
            addSection("real sizes", report.realSizes());
            addSection("exhaustive", report.exhausted());
            String suite = report.suite();
            if (suite != null) {
                addSection("also tested", suite);
            }
            if (!report.core().summary().isEmpty()) {
                addSection("the core", report.core().summary());
            }
        }
        report.notes().forEach(note -> addSection("note", note));
    }

    private void next() {
        if (!report.neverPossible().isEmpty()) {
            addSection(
                    "never ran",
                    String.join(", ", report.neverPossible()) + "; the design or its presets may rule these out");
        }
        addSection("not covered", "Linux itself: this has tested a model of its mm code");
        if (report.replayed().onTarget()) {
            return;
        }
        lines.add("");
        addSection("your kernel", "pagetwin setup, then pagetwin check --kernel 6.12");
        addSection("your file", "pagetwin replay FILE.cex [--kernel 6.12]");
        addSection("your class", "pagetwin check --design org.example.MyTags --classpath mytags.jar");
        addSection("details", "pagetwin check --verbose, or --html DIR");
    }

    private void presets() {
        Table table = new Table("preset", ">steps", ">runs", ">steps/s");
        report.presets().stream()
                .filter(row -> row.runs() > 0)
                .forEach(row -> table.row(row.preset(), row.steps(), row.runs(), row.perSecond()));
        add(table);
    }

    private void operations() {
        Table table = new Table("operation", ">taken", ">failed", ">rejected", ">for reasons");
        for (OpKind kind : Ops.KINDS) {
            Coverage.Counts counts = report.counts(kind.name());
            table.row(
                    kind.name(),
                    counts.taken(),
                    counts.failed(),
                    counts.rejections(),
                    counts.rejected().size());
        }
        add(table);
    }

    private void properties() {
        Table table = new Table("property", ">precondition met");
        CheckReport.properties().forEach(name -> table.row(name, report.preconditions(name)));
        add(table);
    }

    private void blocks() {
        if (report.coverage().blocks().isEmpty()) {
            return;
        }
        Table table = new Table("contpte block", ">times");
        for (BlockChange change : BlockChange.values()) {
            table.row(change.text(), report.coverage().blocks().getOrDefault(change, 0L));
        }
        add(table);
    }

    private void races() {
        RaceCoverage races = report.coverage().races();
        lines.addAll(
                Wrap.words("races  ", races.reached() + " of " + races.possible() + " possible races were reached"));
        lines.add("");
    }

    private void bugs() {
        Replayed replayed = report.replayed();
        if (replayed.onTarget()) {
            addSection("replay", replayed.countsAndReasons());
            return;
        }
        addSection(
                "replayed",
                replayed.caught() + " of " + replayed.bugs().size() + " seeded bugs, from " + replayed.held() + " of "
                        + Phrases.count(replayed.files(), "counterexample"));
        replayed.skips()
                .forEach((reason, count) ->
                        addSection("skipped", Phrases.count(count, "counterexample") + ": " + reason));
    }

    private void addSection(String heading, List<String> items) {
        lines.addAll(Wrap.words(heading + "  ", items.isEmpty() ? "none" : String.join(", ", items)));
    }

    private void addSection(String heading, String text) {
        lines.addAll(Wrap.words(heading + " ".repeat(HEADING_WIDTH - heading.length()), text));
    }

    private void add(Table table) {
        lines.addAll(table.lines(Colours.PLAIN));
        lines.add("");
    }
}
