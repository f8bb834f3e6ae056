package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.coverage.RaceCoverage;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;

/** Formats the report of {@code check} for the terminal. */
public final class CheckText {
    private static final int OPERATIONS_NAMED = 3;

    private final CheckReport report;
    private final List<String> lines = new ArrayList<>();

    private CheckText(CheckReport report) {
        this.report = report;
    }

    public static ScopeSummary scope(CheckReport report) {
        ScopeSummary scope = new ScopeSummary(describeTested(report));
        if (report.hasFailed()) {
            return scope;
        }
        ReplaySummary replayed = report.replayed();
        // If the user has not chosen an implementation to test, the check also tests itself on planted bugs.
        if (!replayed.ranOnChosenDesign()) {
            int bugs = SeededBugs.ALL.size();
            long caught = replayed.reproducedBugCount();
            String share = caught == bugs ? "all " : caught + " of ";
            String rest = replayed.caughtByBugId().size() < bugs ? "; the others did not run" : "";
            scope.add(
                    Heading.SELF_TEST,
                    "caught " + share + Phrases.count(bugs, "seeded (deliberately planted) bug") + rest);
        }
        scope.add(Heading.NOT_TESTED, ScopeSummary.LINUX_ITSELF_NOT_TESTED);
        if (report.suiteText() != null && report.core().searches().isEmpty()) {
            scope.add(Heading.NOT_TESTED, "parts of the implementation, and the short specifications");
        }
        if (!replayed.ranOnChosenDesign() && report.optimised().managerChains() == 0) {
            scope.add(Heading.NOT_TESTED, "the manager");
        }
        List<String> neverRan = report.unreached().operationsPerhapsRuledOut();
        if (!neverRan.isEmpty()) {
            scope.add(Heading.NOT_TESTED, "operations that never ran: " + Phrases.first(OPERATIONS_NAMED, neverRan));
        }
        return scope;
    }

    private static String describeTested(CheckReport report) {
        ReplaySummary replayed = report.replayed();
        List<String> parts = new ArrayList<>();
        if (report.coverage().steps() > 0) {
            parts.add(Phrases.count(report.coverage().steps(), "random step") + " on "
                    + Phrases.count(report.presetsRun(), "small machine"));
        }
        if (report.stressRunCount() > 0) {
            parts.add(Phrases.count(report.stressRunCount(), "run") + " at real sizes");
        }
        if (report.optimised().managerChains() > 0) {
            parts.add(Phrases.count(report.optimised().managerChains(), "chain") + " on its manager");
        }
        if (replayed.ranOnChosenDesign() && replayed.filesReplayed() > 0) {
            parts.add("the steps of " + Phrases.count(replayed.filesReplayed(), "seeded bug"));
        }
        boolean isReference = report.design().equals(Designs.reference().name());
        String design = isReference ? ScopeSummary.describeDesign(Designs.reference()) : report.design();
        String runs = parts.isEmpty() ? "no run has ended" : String.join(", ", parts);
        return design + " against the specification: " + runs + "; seed " + report.seed();
    }

    public static List<String> details(CheckReport report) {
        CheckText text = new CheckText(report);
        text.addPresets();
        if (report.failure() == null) {
            text.addOperations();
            text.addProperties();
            text.addContpteBlocks();
            text.addRaces();
            List<String> neverReached = report.neverReached();
            text.addSection("never reached", neverReached);
            List<String> untestedProperties = report.propertiesNeverMet();
            // Skip this section if the previous one has already named all of these properties.
            if (!neverReached.containsAll(untestedProperties)) {
                text.addSection("preconditions not met", untestedProperties);
            }
        }
        text.lines.add("");
        report.coverageByPart().forEach((heading, item) -> text.lines.addAll(ScopeSummary.row(heading, item)));
        report.notes().forEach(note -> text.lines.addAll(ScopeSummary.row("note", note)));
        text.lines.add("");
        return text.lines;
    }

    private void addPresets() {
        Table table = new Table("preset", ">steps", ">runs", ">steps/s");
        report.presets().stream()
                .filter(row -> row.runs() > 0)
                .forEach(row -> table.row(row.preset(), row.steps(), row.runs(), row.perSecond()));
        addTable(table);
    }

    private void addOperations() {
        Table table = new Table("operation", ">taken", ">failed", ">rejected", ">for reasons");
        for (OpKind kind : Ops.KINDS) {
            Coverage.Counts counts = report.operationCounts(kind.name());
            table.row(
                    kind.name(),
                    counts.completed(),
                    counts.failed(),
                    counts.rejections(),
                    counts.rejected().size());
        }
        addTable(table);
    }

    private void addProperties() {
        Table table = new Table("property", ">precondition met");
        CheckReport.propertyNames().forEach(name -> table.row(name, report.timesPreconditionMet(name)));
        addTable(table);
    }

    private void addContpteBlocks() {
        if (report.coverage().contpteBlockChanges().isEmpty()) {
            return;
        }
        Table table = new Table("contpte block", ">times");
        for (BlockChange change : BlockChange.values()) {
            table.row(change.text(), report.coverage().contpteBlockChanges().getOrDefault(change, 0L));
        }
        addTable(table);
    }

    private void addRaces() {
        RaceCoverage races = report.coverage().races();
        lines.addAll(
                Wrap.words("races  ", races.reached() + " of " + races.possible() + " possible races were reached"));
        lines.add("");
    }

    private void addSection(String heading, List<String> items) {
        lines.addAll(Wrap.words(heading + "  ", items.isEmpty() ? "none" : String.join(", ", items)));
    }

    private void addTable(Table table) {
        lines.addAll(table.lines(Colours.PLAIN));
        lines.add("");
    }
}
