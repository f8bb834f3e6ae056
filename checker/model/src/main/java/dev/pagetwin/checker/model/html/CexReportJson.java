package dev.pagetwin.checker.model.html;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.Lane;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Serialises a {@link CexReportData} as the report's embedded JSON. Strings are indices into {@code texts}; states and
 * enabled operations are delta-encoded. See {@code schema.json}.
 */
final class CexReportJson {
    /** Incremented on incompatible format changes. */
    static final int VERSION = 1;

    private static final int GONE = -1;
    private static final int UNREADABLE = -2;

    private final CexReportData report;
    private final Map<String, Integer> texts = new LinkedHashMap<>();

    private CexReportJson(CexReportData report) {
        this.report = report;
    }

    static JsonObject of(CexReportData report) {
        return new CexReportJson(report).json();
    }

    private JsonObject json() {
        JsonObject json = new JsonObject();
        json.addProperty("version", VERSION);
        JsonObject about = CexJson.of(report.cex());
        about.remove("steps");
        json.add("counterexample", about);
        json.add("steps", steps());
        json.add("history", Json.array(report.history(), sentence -> numbers(sentence.step(), text(sentence.text()))));
        json.add(
                "lanes",
                Json.array(report.lanes(), lane -> numbers(text(lane.kind().id()), text(lane.name()))));
        json.add("changes", changes());
        json.add("paths", Json.array(report.states().paths(), path -> new JsonPrimitive(text(path))));
        json.add("states", states());
        json.add("words", words());
        json.addProperty("possibleFrom", report.possibleFrom());
        json.add("kinds", kinds());
        json.add("possible", possible());
        json.add("properties", Json.array(report.exercised(), CexReportJson::marks));
        json.add("found", Json.array(report.found(), op -> new JsonPrimitive(OpText.of(op))));
        json.add("texts", Json.strings(new ArrayList<String>(texts.keySet())));
        return json;
    }

    private int text(String text) {
        return texts.computeIfAbsent(text, t -> texts.size());
    }

    private static JsonArray numbers(int... values) {
        JsonArray array = new JsonArray();
        for (int value : values) {
            array.add(value);
        }
        return array;
    }

    private JsonArray steps() {
        List<Counterexample.Step> taken = report.cex().steps().subList(0, report.steps());
        return Json.array(taken, step -> {
            Op op = step.op();
            return numbers(
                    text(Ops.kindOf(op).name()),
                    text(OpText.args(op)),
                    text(step.result().text()));
        });
    }

    // ---- timelines

    private JsonArray changes() {
        List<JsonArray> bySteps = new ArrayList<>();
        for (int step = 0; step <= report.steps(); step++) {
            bySteps.add(new JsonArray());
        }
        for (int i = 0; i < report.lanes().size(); i++) {
            for (Lane.Change change : report.lanes().get(i).changes()) {
                JsonArray cell = numbers(i);
                change.attributes().forEach(attribute -> cell.add(attribute(attribute)));
                bySteps.get(change.step()).add(cell);
            }
        }
        return Json.array(bySteps, cells -> cells);
    }

    private JsonElement attribute(Lane.Attribute attribute) {
        String impl = attribute.impl();
        int spec = text(attribute.spec());
        return impl == null ? new JsonPrimitive(spec) : numbers(spec, text(impl));
    }

    // ---- states

    private JsonArray states() {
        List<String> paths = report.states().paths();
        JsonArray stepStates = new JsonArray();
        Map<Integer, List<Integer>> before = new LinkedHashMap<>();
        for (States.StepState stepState : report.states().stepStates()) {
            JsonArray changed = new JsonArray();
            for (int i = 0; i < paths.size(); i++) {
                List<Integer> now = sides(stepState, paths.get(i));
                if (!now.equals(before.getOrDefault(i, List.of(GONE, GONE)))) {
                    changed.add(i);
                    now.forEach(changed::add);
                    before.put(i, now);
                }
            }
            stepStates.add(changed);
        }
        return stepStates;
    }

    private List<Integer> sides(States.StepState stepState, String path) {
        Map<String, String> impl = stepState.impl();
        int other = impl == null ? UNREADABLE : place(impl.get(path));
        return List.of(place(stepState.spec().get(path)), other);
    }

    private int place(@Nullable String text) {
        return text == null ? GONE : text(text);
    }

    private JsonArray words() {
        List<String> paths = report.states().paths();
        JsonArray stepStates = new JsonArray();
        Map<String, String> before = Map.of();
        for (States.StepState stepState : report.states().stepStates()) {
            JsonArray changed = new JsonArray();
            for (int i = 0; i < paths.size(); i++) {
                String word = stepState.words().get(paths.get(i));
                if (!Objects.equals(word, before.get(paths.get(i)))) {
                    changed.add(i);
                    changed.add(place(word));
                }
            }
            stepStates.add(changed);
            before = stepState.words();
        }
        return stepStates;
    }

    // ---- enabled operations

    private JsonArray kinds() {
        List<EnabledOps> first =
                report.possible().isEmpty() ? List.of() : report.possible().get(0);
        return Json.array(first, kind -> numbers(text(kind.name()), kind.all()));
    }

    private JsonArray possible() {
        JsonArray stepStates = new JsonArray();
        List<EnabledOps> before = List.of();
        for (List<EnabledOps> now : report.possible()) {
            JsonArray changed = new JsonArray();
            for (int i = 0; i < now.size(); i++) {
                EnabledOps kind = now.get(i);
                if (before.isEmpty() || !kind.equals(before.get(i))) {
                    changed.add(numbers(i, kind.possible(), text(kind.can()), text(kind.cannot())));
                }
            }
            stepStates.add(changed);
            before = now;
        }
        return stepStates;
    }

    private static JsonObject marks(Marks row) {
        return Json.object(
                "name", row.name(), "sentence", row.sentence(), "monitor", row.monitor(), "marks", row.runs());
    }

    /** Whether the replay failed at the recorded step, with the recorded failure class. */
    static boolean matchesRecording(Counterexample cex, RecordedRun recording) {
        var found = recording.divergence();
        return found != null
                && found.step() == cex.divergence().step()
                && found.failure() == cex.divergence().failure();
    }
}
