package dev.pagetwin.checker.dev;

import com.google.gson.JsonArray;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.report.Colours;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.report.Table;
import dev.pagetwin.checker.search.Hunt;
import dev.pagetwin.checker.text.Phrases;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;

/**
 * Measures how often random search and shrinking reach the length of the committed counterexamples, most of which
 * exhaustive search proved shortest.
 *
 * @param seeds the random seeds, each used for every bug
 * @param rows one row per bug, in search order
 * @param left the number of bugs not searched because of an interrupt
 */
public record LengthsReport(List<Long> seeds, List<Row> rows, int left) {
    /** How many bugs in ten must shrink to their shortest length. */
    private static final int OF_TEN = 9;

    /**
     * The results for one bug.
     *
     * @param proven whether its committed counterexample is proven shortest
     * @param caught the result for each seed
     * @param nanos the total time
     */
    public record Row(SeededBug bug, boolean proven, List<Hunt.Detected> caught, long nanos) {
        private long reached() {
            return caught.stream().filter(one -> length(one) == bug.shortest()).count();
        }

        private boolean reached(int seed) {
            return length(caught.get(seed)) == bug.shortest();
        }
    }

    /** The number of steps, or 0 if it was not found. */
    private static int length(Hunt.Detected one) {
        Counterexample cex = one.counterexample();
        return cex == null ? 0 : cex.steps().size();
    }

    private List<Row> proven() {
        return rows.stream().filter(Row::proven).toList();
    }

    /** The number of bugs that shrink to their proven length with this seed. */
    private long reached(int seed) {
        return proven().stream().filter(row -> row.reached(seed)).count();
    }

    private long runs() {
        return (long) proven().size() * seeds.size();
    }

    private long reached() {
        return proven().stream().mapToLong(Row::reached).sum();
    }

    /** Whether every seed found every bug and shrank enough of them to the shortest length. */
    public boolean all() {
        boolean found = rows.stream().flatMap(row -> row.caught().stream()).allMatch(one -> length(one) > 0);
        boolean enough = LongStream.range(0, seeds.size())
                .allMatch(seed -> 10 * reached((int) seed) >= (long) OF_TEN * proven().size());
        return left == 0 && found && enough && !proven().isEmpty();
    }

    /** A table with a row for each bug. */
    public List<String> lines(Colours paint) {
        List<String> headings = new ArrayList<>(List.of("bug", ">shortest"));
        seeds.forEach(seed -> headings.add(">seed " + seed));
        headings.addAll(List.of(">reached", ""));
        Table table = new Table(headings.toArray(String[]::new));
        for (Row row : rows) {
            List<Object> cells =
                    new ArrayList<>(List.of(row.bug().id(), row.bug().shortest()));
            row.caught().forEach(one -> cells.add(length(one) == 0 ? "-" : (Object) length(one)));
            cells.add(row.reached() + "/" + seeds.size());
            cells.add(row.proven() ? "" : "not proven");
            table.row(cells.toArray());
        }
        List<Object> last = new ArrayList<>(List.of("reached, of proven", proven().size()));
        for (int seed = 0; seed < seeds.size(); seed++) {
            last.add(reached(seed));
        }
        last.addAll(List.of(reached() + "/" + runs(), ""));
        return table.row(last.toArray()).lines(paint);
    }

    /** The summary line. */
    public String sentence() {
        long always =
                proven().stream().filter(row -> row.reached() == seeds.size()).count();
        long once = proven().stream().filter(row -> row.reached() > 0).count();
        return String.format(
                Locale.ROOT,
                "%s%s: %d of %s end at the proven length, %.1f%%; %d of %s from every seed, %d from at least one",
                all() ? "PASS" : "INCONCLUSIVE",
                left == 0 ? "" : ", interrupted before " + Phrases.count(left, "bug"),
                reached(),
                Phrases.count(runs(), "hunt"),
                runs() == 0 ? 0 : 100.0 * reached() / runs(),
                always,
                Phrases.count(proven().size(), "bug"),
                once);
    }

    /** The report as JSON. */
    public JsonObject json() {
        JsonObject json = new JsonObject();
        json.addProperty("command", "hunt");
        json.addProperty("verdict", all() ? "pass" : "inconclusive");
        json.addProperty("because", sentence());
        json.addProperty("left", left);
        json.add("seeds", Json.array(seeds, JsonPrimitive::new));
        json.addProperty("proven", proven().size());
        JsonArray bySeed = new JsonArray();
        for (int seed = 0; seed < seeds.size(); seed++) {
            bySeed.add(reached(seed));
        }
        json.add("reachedBySeed", bySeed);
        json.add("bugs", Json.array(rows, LengthsReport::json));
        JsonObject timing = new JsonObject();
        timing.addProperty(
                "seconds", Json.seconds(rows.stream().mapToLong(Row::nanos).sum()));
        json.add("timing", timing);
        return json;
    }

    private static JsonObject json(Row row) {
        JsonObject json = new JsonObject();
        json.addProperty("bug", row.bug().id());
        json.addProperty("shortest", row.bug().shortest());
        json.addProperty("proven", row.proven());
        json.add(
                "lengths",
                Json.array(row.caught(), one -> length(one) == 0 ? JsonNull.INSTANCE : new JsonPrimitive(length(one))));
        json.addProperty("reached", row.reached());
        return json;
    }
}
