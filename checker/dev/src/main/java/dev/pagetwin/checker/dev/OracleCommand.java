package dev.pagetwin.checker.dev;

import com.google.gson.JsonObject;
import dev.pagetwin.checker.audit.CheckContribution;
import dev.pagetwin.checker.audit.Detection;
import dev.pagetwin.checker.audit.DetectionChange;
import dev.pagetwin.checker.audit.OracleReport;
import dev.pagetwin.checker.audit.Redundancy;
import dev.pagetwin.checker.audit.SearchBudget;
import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.options.Converters;
import dev.pagetwin.checker.options.Names;
import dev.pagetwin.checker.options.ProgressReporter;
import dev.pagetwin.checker.options.SeedOptions;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.report.Table;
import dev.pagetwin.checker.run.CexFiles;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.text.Wrap;
import dev.pagetwin.checker.twin.OracleCheck;
import dev.pagetwin.checker.twin.OracleChecks;
import dev.pagetwin.checker.twin.ValueText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin-dev oracle}. Files are named by the bugs that they show. */
@CommandLine.Command(
        name = "oracle",
        header = "Measure which bugs each check of the oracle detects.",
        description = "Disables one comparison, invariant or monitor at a time and reports the seeded bugs that "
                + "are then found later or missed.",
        footer = {
            "",
            "Examples:",
            "  pagetwin-dev oracle",
            "  pagetwin-dev oracle --without page-tags --without ProgramReadsItsTags"
        })
final class OracleCommand extends Command {
    @Option(names = "--list", description = "List the parts, and nothing else.")
    private boolean list;

    @Option(
            names = "--without",
            paramLabel = "PART",
            description = "Switch off this part and no other; may be repeated, then all of them are off together. "
                    + "comparisons, properties, invariants and monitors mean all of a kind.")
    private List<String> without = new ArrayList<>();

    @Option(names = "--bug", paramLabel = "BUG", description = "Use only this bug. Repeatable.")
    private List<String> chosen = new ArrayList<>();

    @Option(
            names = "--steps",
            paramLabel = "N",
            converter = Converters.Steps.class,
            description = "Random steps to search for a bug whose counterexample no longer fails. Default: 20,000.")
    private @Nullable Long steps;

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Option(
            names = "--counterexamples",
            paramLabel = "DIR",
            description = "The counterexamples. Default: counterexamples in the project's directory.")
    private @Nullable Path counterexamples;

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    @Override
    public Integer call() {
        if (list) {
            reject("with --list", "--without", "--bug", "--steps", "--seed", "--counterexamples");
            return list();
        }
        Set<String> off = off();
        Long most = steps;
        SearchBudget usual = SearchBudget.DEFAULT;
        SearchBudget patience = new SearchBudget(seedOptions.seed(), usual.runs(), most == null ? usual.steps() : most);
        try (ProgressReporter progress = progressReporter("oracle")) {
            Redundancy redundancy = redundancy(patience, progress);
            return off.isEmpty() ? each(redundancy, patience, progress) : together(off, redundancy, patience);
        }
    }

    private int list() {
        if (json) {
            print(Json.array(OracleChecks.ALL, OracleReport::json));
            return ExitCode.PASS;
        }
        for (OracleCheck part : OracleChecks.ALL) {
            String kind = part.isProperty() ? " (" + ValueText.text(part.kind()) + ")" : "";
            out().println(paint().strong(part.name()) + kind);
            print(Wrap.words("  ", part.sentence()));
        }
        return ExitCode.PASS;
    }

    private Set<String> off() {
        Set<String> off = new LinkedHashSet<>();
        for (String word : without) {
            List<String> expanded = OracleChecks.expandName(word);
            if (expanded.isEmpty()) {
                throw new BadInput("--without " + word
                        + ": unknown, expected a part of the oracle; see pagetwin-dev oracle --list");
            }
            off.addAll(expanded);
        }
        return off;
    }

    private Redundancy redundancy(SearchBudget patience, ProgressReporter progress) {
        for (String id : chosen) {
            Names.bug("--bug", id);
        }
        Redundancy redundancy = new Redundancy(patience);
        List<Path> files = CexFiles.below(counterexamples == null ? Counterexamples.directory() : counterexamples);
        int done = 0;
        for (Path file : files) {
            String name = String.valueOf(file.getFileName());
            progress.at(name, done++, files.size());
            if (!chosen.isEmpty() && !chosen.contains(name.replace(Counterexamples.ENDING, ""))) {
                continue;
            }
            CexFiles.Input input = CexFiles.input(file);
            if (input.kernel() != null) {
                // A program of system calls belongs to no seeded bug of the model.
                continue;
            }
            Counterexample cex = input.steps().counterexample();
            String id = cex.bug();
            SeededBug bug = id == null ? null : SeededBugs.named(id);
            if (bug != null) {
                add(redundancy, file, bug, cex);
            }
        }
        return redundancy;
    }

    private static void add(Redundancy redundancy, Path file, SeededBug bug, Counterexample cex) {
        try {
            redundancy.add(bug, cex);
        } catch (IllegalArgumentException e) {
            throw new BadInput(file + ": found steps that show nothing, expected " + bug.id());
        }
    }

    private int each(Redundancy redundancy, SearchBudget patience, ProgressReporter progress) {
        List<CheckContribution> rows = new ArrayList<>();
        for (OracleCheck part : OracleChecks.ALL) {
            progress.at("without " + part.name(), rows.size(), OracleChecks.ALL.size());
            rows.add(redundancy.contribution(part));
        }
        boolean whole = redundancy.bugs() == SeededBugs.ALL.size();
        OracleReport report = new OracleReport(redundancy.bugs(), whole, patience, rows);
        return print(json, report.json(), report.lines(paint()), report.sentence(), report.holds());
    }

    private int together(Set<String> off, Redundancy redundancy, SearchBudget patience) {
        List<DetectionChange> losses = redundancy.losses(off);
        if (json) {
            JsonObject document = new JsonObject();
            document.add("without", Json.strings(off));
            document.add("bugs", Json.array(losses, OracleReport::json));
            print(document);
            return ExitCode.PASS;
        }
        if (!root().quiet()) {
            print(Wrap.words("", "Without " + String.join(", ", without) + ". " + OracleReport.patience(patience)));
            out().println();
            Table table = new Table("bug", ">step", "found", ">at", "by");
            losses.stream()
                    .filter(loss -> loss.fate() != Detection.SAME)
                    .forEach(loss -> table.row(
                            loss.bug().id(),
                            loss.step(),
                            words(loss.fate()),
                            loss.found() == 0 ? "-" : loss.found(),
                            String.join(", ", loss.by())));
            print(table.lines(paint()));
            out().println();
        }
        out().println(String.format(
                Locale.ROOT,
                "of %d bugs: %d at the same step, %d later, %d anew, %d not at all",
                losses.size(),
                count(losses, Detection.SAME),
                count(losses, Detection.LATER),
                count(losses, Detection.ANEW),
                count(losses, Detection.LOST)));
        return ExitCode.PASS;
    }

    private static String words(Detection fate) {
        return switch (fate) {
            case SAME -> "at the same step";
            case LATER -> "later";
            case ANEW -> "anew, after so many steps";
            case LOST -> "not at all";
        };
    }

    private static long count(List<DetectionChange> losses, Detection fate) {
        return losses.stream().filter(loss -> Objects.equals(loss.fate(), fate)).count();
    }
}
