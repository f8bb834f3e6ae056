package dev.pagetwin.checker.model.report;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.engine.SearchResult;
import dev.pagetwin.checker.model.search.pair.ExplorationResult;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** An exhaustive search as one JSON document. */
final class ExploreJson {
    private ExploreJson() {}

    static JsonObject of(ExploreReport report) {
        JsonObject json = new JsonObject();
        json.addProperty("command", "explore");
        json.addProperty("verdict", report.verdict().name().toLowerCase(Locale.ROOT));
        json.addProperty("because", report.sentence());
        json.addProperty("subject", report.subject());
        json.add("notes", Json.strings(report.notes()));
        json.add("presets", Json.array(report.rows(), ExploreJson::preset));
        json.add("left", Json.strings(report.left()));
        json.add("neverReached", Json.strings(report.neverReached()));
        json.add("rejectionsNeverGiven", Json.strings(report.rejectionsNeverGiven()));
        Map<String, Long> reached = new TreeMap<>(report.coverageCounts());
        reached.values().removeIf(n -> n == 0);
        json.add("coverageCounts", Json.of(reached));
        Counterexample cex = report.found();
        json.add("divergence", cex == null ? JsonNull.INSTANCE : CexJson.of(cex));
        json.add("file", Json.orNull(report.file()));
        json.add("timing", timing(report.rows()));
        return json;
    }

    private static JsonObject preset(ExplorationResult row) {
        SearchResult outcome = row.outcome();
        JsonObject json = new JsonObject();
        json.addProperty("name", row.question().preset().name());
        json.addProperty("exhausted", row.isExhausted());
        json.addProperty("states", outcome.distinct());
        json.addProperty("transitions", outcome.transitions());
        json.addProperty("depth", row.depth());
        json.add("levels", Json.of(outcome.levels()));
        json.addProperty("stuck", row.stuck());
        json.addProperty("otherDisagreements", row.unwanted());
        json.addProperty("collisionOdds", outcome.collisionOdds());
        json.add("limit", Json.orNull(outcome.reason()));
        json.add("taken", Json.of(row.taken()));
        json.add("neverReached", never(row));
        json.add("actions", Json.of(outcome.actions()));
        return json;
    }

    private static JsonObject never(ExplorationResult row) {
        JsonObject json = new JsonObject();
        json.add("operations", Json.strings(row.operationsNeverTaken()));
        json.add("arguments", Json.strings(row.argumentsNeverTaken()));
        json.add("preconditions", Json.strings(row.preconditionsNeverMet()));
        json.add("races", Json.strings(row.racesNeverReached()));
        json.add("rejections", Json.strings(row.rejectionsNeverGiven()));
        return json;
    }

    private static JsonObject timing(List<ExplorationResult> rows) {
        JsonObject presets = new JsonObject();
        for (ExplorationResult row : rows) {
            JsonObject json = new JsonObject();
            json.addProperty("seconds", Json.seconds(row.nanos()));
            json.addProperty(
                    "statesPerSecond", ExploreReport.perSecond(row.outcome().distinct(), row));
            json.addProperty(
                    "transitionsPerSecond",
                    ExploreReport.perSecond(row.outcome().transitions(), row));
            json.addProperty("bytes", row.bytes());
            presets.add(row.question().preset().name(), json);
        }
        JsonObject json = new JsonObject();
        json.addProperty(
                "seconds",
                Json.seconds(rows.stream().mapToLong(ExplorationResult::nanos).sum()));
        json.add("presets", presets);
        return json;
    }
}
