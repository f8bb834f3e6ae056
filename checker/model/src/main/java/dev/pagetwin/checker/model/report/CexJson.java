package dev.pagetwin.checker.model.report;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.ValueText;

/** JSON output for counterexamples. */
public final class CexJson {
    private CexJson() {}

    /** Converts a counterexample to JSON. */
    public static JsonObject of(Counterexample cex) {
        JsonObject json = new JsonObject();
        json.addProperty("id", cex.id());
        json.addProperty("title", cex.title());
        json.addProperty("design", cex.design());
        json.add("bug", Json.orNull(cex.bug()));
        json.addProperty("preset", cex.preset());
        json.addProperty("compare", ValueText.text(cex.compare()));
        json.addProperty("verdict", cex.divergence().failure().verdict());
        json.addProperty("minimal", cex.minimal().text());
        json.addProperty("source", cex.source());
        json.add("description", Json.strings(cex.description()));
        json.add("steps", Json.array(cex.steps(), CexJson::step));
        json.add("divergence", divergence(cex.divergence()));
        json.add("harm", cex.end() == null ? JsonNull.INSTANCE : harm(cex, cex.end()));
        json.addProperty("why", cex.why());
        return json;
    }

    private static JsonObject harm(Counterexample cex, Counterexample.End end) {
        JsonObject json = new JsonObject();
        json.addProperty("step", cex.allSteps().size());
        json.addProperty("property", end.harm().property());
        json.addProperty("words", end.harm().words());
        json.add("steps", Json.array(end.steps(), CexJson::step));
        return json;
    }

    private static JsonObject step(Counterexample.Step step) {
        return Json.object("op", OpText.of(step.op()), "result", step.result().text());
    }

    /** Converts a divergence to JSON. */
    private static JsonObject divergence(Divergence divergence) {
        JsonObject json = new JsonObject();
        json.addProperty("class", ValueText.text(divergence.failure()));
        json.addProperty("step", divergence.step());
        json.add("breaks", Json.strings(divergence.broken()));
        json.add("differences", Json.of(divergence.differences()));
        return json;
    }
}
