package dev.pagetwin.checker.model.report;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.search.Coverage;
import dev.pagetwin.checker.model.search.InFlight;
import dev.pagetwin.checker.model.search.PresetRow;
import dev.pagetwin.checker.model.search.RaceCoverage;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import java.util.Locale;
import java.util.Map;

/** The JSON report of a check. */
public final class CheckJson {
    private CheckJson() {}

    /** Renders the report. */
    public static JsonObject of(CheckReport report) {
        JsonObject json = new JsonObject();
        json.addProperty("command", "check");
        json.addProperty("verdict", report.verdict().name().toLowerCase(Locale.ROOT));
        json.addProperty("because", report.sentence());
        json.addProperty("interrupted", report.interrupted());
        json.addProperty("design", report.design());
        json.addProperty("seed", report.seed());
        json.addProperty("limit", report.limit());
        json.addProperty("steps", report.coverage().steps());
        json.add("notes", Json.strings(report.notes()));
        json.add("presets", Json.array(report.presets(), CheckJson::preset));
        json.add("operations", Json.array(Ops.KINDS, kind -> operation(kind, report.counts(kind.name()))));
        json.add("properties", Json.array(CheckReport.properties().toList(), name -> property(report, name)));
        json.add("blocks", blocks(report.coverage().blocks()));
        json.add("races", races(report.coverage().races()));
        json.add("counterexamples", replayed(report.replayed()));
        json.add("neverReached", Json.strings(report.neverReached()));
        CheckReport.Diverged diverged = report.divergence();
        json.add("divergence", diverged == null ? JsonNull.INSTANCE : diverged(diverged));
        json.add("timing", timing(report));
        return json;
    }

    private static JsonObject preset(PresetRow row) {
        return Json.object("name", row.preset(), "steps", row.steps(), "runs", row.runs());
    }

    private static JsonObject operation(OpKind kind, Coverage.Counts counts) {
        JsonObject reasons = new JsonObject();
        counts.rejected().forEach((reason, n) -> reasons.addProperty(reason.text(), n));
        return Json.object(
                "name", kind.name(), "taken", counts.taken(), "failed", counts.failed(), "rejected", reasons);
    }

    private static JsonObject property(CheckReport report, String name) {
        return Json.object("name", name, "preconditionMet", report.preconditions(name));
    }

    private static JsonObject blocks(Map<BlockChange, Long> counts) {
        JsonObject json = new JsonObject();
        counts.forEach((change, times) -> json.addProperty(change.text(), times));
        return json;
    }

    private static JsonObject races(RaceCoverage races) {
        JsonObject json = new JsonObject();
        for (int i = 0; i < InFlight.ALL.size(); i++) {
            JsonObject row = new JsonObject();
            for (int j = 0; j < Ops.KINDS.size(); j++) {
                row.addProperty(Ops.KINDS.get(j).name(), races.taken(i, j));
            }
            json.add(InFlight.ALL.get(i).name(), row);
        }
        return json;
    }

    private static JsonObject replayed(Replayed replayed) {
        JsonObject json = new JsonObject();
        json.addProperty("files", replayed.files());
        json.addProperty("held", replayed.held());
        json.add("findings", Json.strings(replayed.findings()));
        json.add("bugsCaught", Json.of(replayed.bugs()));
        if (replayed.onTarget()) {
            json.add("skippedFiles", Json.of(replayed.skips()));
        }
        return json;
    }

    private static JsonObject diverged(CheckReport.Diverged diverged) {
        JsonObject json = CexJson.of(diverged.counterexample());
        json.addProperty("file", diverged.file());
        return json;
    }

    private static JsonObject timing(CheckReport report) {
        JsonObject presets = new JsonObject();
        for (PresetRow row : report.presets()) {
            JsonObject json = new JsonObject();
            json.addProperty("seconds", Json.seconds(row.nanos()));
            json.addProperty("stepsPerSecond", row.perSecond());
            presets.add(row.preset(), json);
        }
        return Json.object("seconds", Json.seconds(report.nanos()), "presets", presets);
    }
}
