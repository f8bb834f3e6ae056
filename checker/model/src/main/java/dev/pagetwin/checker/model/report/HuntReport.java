package dev.pagetwin.checker.model.report;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.search.Hunt;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The results of a random search for seeded bugs.
 *
 * @param seed the random seed
 * @param rows one row per bug, in search order
 * @param left the bugs not searched because of an interrupt
 */
public record HuntReport(long seed, List<Row> rows, List<String> left) {

    /**
     * The result for one bug.
     *
     * @param file the status of its counterexample file; empty if none was requested
     * @param nanos the time spent searching and shrinking
     */
    public record Row(Hunt.Detected caught, String file, long nanos) {}

    /** Whether every bug was found. */
    public boolean all() {
        return left.isEmpty() && rows.stream().allMatch(row -> row.caught().counterexample() != null);
    }

    private boolean files() {
        return rows.stream().anyMatch(row -> !row.file().isEmpty());
    }

    /** A table with a row for each bug. */
    public List<String> lines() {
        String file = files() ? "file" : "";
        Table table = new Table("bug", ">steps run", ">seconds", ">found", ">shrunk", ">shortest", "breaks", file);
        for (Row row : rows) {
            SeededBug bug = row.caught().bug();
            Counterexample cex = row.caught().counterexample();
            table.row(
                    bug.id(),
                    row.caught().steps(),
                    String.format(Locale.ROOT, "%.1f", row.nanos() / 1e9),
                    cex == null ? "-" : (Object) before(cex),
                    cex == null ? "-" : (Object) cex.steps().size(),
                    bug.shortest(),
                    cex == null ? "not found" : bug.property(),
                    row.file());
        }
        List<String> lines = new ArrayList<>(table.lines(Colours.PLAIN));
        if (rows.stream()
                .map(row -> row.caught().counterexample())
                .anyMatch(cex -> cex != null && cex.divergence().leaksInformation())) {
            lines.add("");
            lines.addAll(Wrap.words("", Divergence.DISCLOSURE_NOTICE));
        }
        return lines;
    }

    /** The summary line. */
    public String sentence() {
        long found = rows.stream()
                .filter(row -> row.caught().counterexample() != null)
                .count();
        String verdict = all() ? "PASS: " : "INCONCLUSIVE: ";
        String all = Phrases.count(rows.size() + left.size(), "bug");
        String hunted = left.isEmpty() ? "" : ", interrupted before " + Phrases.count(left.size(), "bug");
        return verdict + found + " of " + all + " found" + hunted;
    }

    private static int before(Counterexample cex) {
        Integer from = cex.minimal().from();
        return from == null ? cex.steps().size() : from;
    }

    /** The report as JSON. */
    public JsonObject json() {
        JsonObject seconds = new JsonObject();
        rows.forEach(row -> seconds.addProperty(row.caught().bug().id(), Json.seconds(row.nanos())));
        JsonObject timing = new JsonObject();
        timing.addProperty(
                "seconds", Json.seconds(rows.stream().mapToLong(Row::nanos).sum()));
        timing.add("bugs", seconds);
        JsonObject json = new JsonObject();
        json.addProperty("command", "hunt");
        json.addProperty("verdict", all() ? "pass" : "inconclusive");
        json.addProperty("seed", seed);
        json.add("left", Json.strings(left));
        json.add("bugs", Json.array(rows, HuntReport::json));
        json.add("timing", timing);
        return json;
    }

    private static JsonObject json(Row row) {
        SeededBug bug = row.caught().bug();
        Counterexample cex = row.caught().counterexample();
        JsonObject json = new JsonObject();
        json.addProperty("bug", bug.id());
        json.addProperty("breaks", bug.property());
        json.addProperty("preset", bug.preset());
        json.addProperty("found", cex != null);
        json.addProperty("steps", row.caught().steps());
        json.addProperty("shortest", bug.shortest());
        json.addProperty("file", row.file());
        if (cex == null) {
            json.add("counterexample", JsonNull.INSTANCE);
        } else {
            json.addProperty("before", before(cex));
            json.addProperty("after", cex.steps().size());
            json.add("counterexample", CexJson.of(cex));
        }
        return json;
    }
}
