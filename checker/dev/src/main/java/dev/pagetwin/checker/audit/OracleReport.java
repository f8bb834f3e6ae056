package dev.pagetwin.checker.audit;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.report.Colours;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.report.Table;
import dev.pagetwin.checker.text.Wrap;
import dev.pagetwin.checker.twin.OracleCheck;
import dev.pagetwin.checker.twin.ValueText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reports how much each check of the test oracle contributes to detecting seeded bugs.
 *
 * @param bugs the number of seeded bugs tested
 * @param whole whether all seeded bugs were tested; only then must redundant checks be justified
 */
public record OracleReport(int bugs, boolean whole, SearchBudget patience, List<CheckContribution> rows) {
    private static final int NAMED = 3;

    /** Redundant checks that have no justification in {@link Reasons}. */
    public List<String> withoutReason() {
        return names(row -> row.changesNothing() && Reasons.of(row.part().name()) == null);
    }

    /** Checks that {@link Reasons} wrongly lists as redundant. */
    public List<String> reasonsToDrop() {
        return names(row -> !row.changesNothing() && Reasons.of(row.part().name()) != null);
    }

    private List<String> names(Predicate<CheckContribution> test) {
        return rows.stream().filter(test).map(row -> row.part().name()).toList();
    }

    /** Whether {@link Reasons} lists exactly the redundant checks. Always true for a partial run. */
    public boolean holds() {
        return !whole || (withoutReason().isEmpty() && reasonsToDrop().isEmpty());
    }

    /** The text report. */
    public List<String> lines(Colours paint) {
        String how = bugs + (bugs == 1 ? " bug, " : " bugs, each ") + "replayed from its counterexample with "
                + "full state comparison and one part of the oracle disabled at a time. ";
        List<String> lines = new ArrayList<>(Wrap.words("", how + patience(patience)));
        lines.add("");
        List<CheckContribution> useful =
                rows.stream().filter(row -> !row.changesNothing()).toList();
        Table table = new Table(
                "part", ">speaks", ">alone", ">later", ">anew", ">not at all", ">of its kind", "at the same step, too");
        useful.forEach(row -> row(row, table));
        lines.addAll(table.lines(paint));
        if (useful.size() < rows.size() && whole) {
            lines.add("");
            lines.add(paint.strong("Redundant for the seeded bugs, and kept for these reasons"));
            rows.stream()
                    .filter(CheckContribution::changesNothing)
                    .forEach(row -> lines.addAll(Wrap.words(
                            row.part().name() + "  ",
                            String.valueOf(Reasons.of(row.part().name())))));
        }
        lines.add("");
        lines.addAll(Wrap.words("not found without  ", lost()));
        return lines;
    }

    private static void row(CheckContribution row, Table table) {
        table.row(
                row.part().name(),
                row.losses().size(),
                row.alone().size(),
                row.count(Detection.LATER),
                row.count(Detection.ANEW),
                row.count(Detection.LOST),
                row.own().size(),
                few(row.others()));
    }

    private static String few(List<String> names) {
        String first = String.join(", ", names.subList(0, Math.min(NAMED, names.size())));
        return names.size() <= NAMED ? first : first + ", " + (names.size() - NAMED) + " more";
    }

    private String lost() {
        String lost = rows.stream()
                .filter(row -> row.count(Detection.LOST) > 0)
                .map(row -> row.part().name() + ": " + ids(row.losses(), Detection.LOST))
                .collect(Collectors.joining("; "));
        return lost.isEmpty() ? "none" : lost;
    }

    private static String ids(List<DetectionChange> losses, Detection fate) {
        return losses.stream()
                .filter(loss -> loss.fate() == fate)
                .map(loss -> loss.bug().id())
                .collect(Collectors.joining(", "));
    }

    /** Describes the search budget for bugs that the replay misses. */
    public static String patience(SearchBudget patience) {
        return String.format(
                Locale.ROOT,
                "Bugs missed by the replay are searched for in %,d random continuations, then in %,d "
                        + "steps from the initial state, seed %d.",
                patience.runs(),
                patience.steps(),
                patience.seed());
    }

    /** The one-line result. */
    public String sentence() {
        Set<String> alone = new TreeSet<>();
        Set<String> lost = new TreeSet<>();
        rows.forEach(row -> row.alone().forEach(loss -> alone.add(loss.bug().id())));
        rows.forEach(row -> row.losses().stream()
                .filter(loss -> loss.fate() == Detection.LOST)
                .forEach(loss -> lost.add(loss.bug().id())));
        long idle = rows.stream().filter(CheckContribution::changesNothing).count();
        String found = String.format(
                Locale.ROOT,
                "%d parts; %d of %d bugs depend on a single part to be found at the same step, %d to be found at all; "
                        + "%d parts are redundant",
                rows.size(),
                alone.size(),
                bugs,
                lost.size(),
                idle);
        if (holds()) {
            return "PASS: " + found + (idle > 0 && whole ? ", each kept for a reason" : "");
        }
        return "INCONCLUSIVE: " + found + wrong("; without a reason: ", withoutReason())
                + wrong("; wrongly listed as redundant: ", reasonsToDrop());
    }

    private static String wrong(String what, List<String> names) {
        return names.isEmpty() ? "" : what + String.join(", ", names);
    }

    /** The report as JSON. */
    public JsonObject json() {
        JsonObject json = new JsonObject();
        json.addProperty("verdict", holds() ? "pass" : "inconclusive");
        json.addProperty("bugs", bugs);
        json.addProperty("runs", patience.runs());
        json.addProperty("steps", patience.steps());
        json.addProperty("seed", patience.seed());
        json.add("parts", Json.array(rows, OracleReport::json));
        return json;
    }

    private static JsonElement json(CheckContribution row) {
        JsonObject json = json(row.part());
        json.addProperty("speaks", row.losses().size());
        json.add("alone", Json.array(row.alone(), OracleReport::json));
        json.add(
                "aloneOfItsKind",
                Json.strings(row.own().stream().map(SeededBug::id).toList()));
        json.add("others", Json.strings(row.others()));
        json.add("reason", Json.orNull(Reasons.of(row.part().name())));
        return json;
    }

    /** One check as JSON. */
    public static JsonObject json(OracleCheck part) {
        JsonObject json = new JsonObject();
        json.addProperty("name", part.name());
        json.addProperty("kind", ValueText.text(part.kind()));
        json.addProperty("sentence", part.sentence());
        return json;
    }

    /** One bug's detection result as JSON. */
    public static JsonObject json(DetectionChange loss) {
        JsonObject json = new JsonObject();
        json.addProperty("bug", loss.bug().id());
        json.addProperty("found", ValueText.text(loss.fate()));
        json.addProperty("step", loss.step());
        json.addProperty("at", loss.found());
        json.add("by", Json.strings(loss.by()));
        return json;
    }
}
