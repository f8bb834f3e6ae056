package dev.pagetwin.checker.model.report;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Records;
import dev.pagetwin.checker.model.twin.ValueText;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A run in the Informal Trace Format of Apalache and Quint: a state after each step, of both sides; the action that led
 * there stands in the state's meta data with its arguments and result, and as a variable, in one line.
 */
public final class Itf {
    private static final String FORMAT = "https://apalache-mc.org/docs/adr/015adr-trace.html";

    private Itf() {}

    /** Renders the trace. */
    public static JsonObject of(Counterexample cex, RecordedRun recording) {
        JsonObject meta = new JsonObject();
        meta.addProperty("format", "ITF");
        meta.addProperty("format-description", FORMAT);
        meta.addProperty("source", cex.id() + ".cex");
        meta.addProperty("status", recording.divergence() == null ? "ok" : "violation");
        meta.addProperty("description", cex.title());
        JsonObject json = new JsonObject();
        json.add("#meta", meta);
        json.add("vars", Json.strings(List.of("action", "spec", "impl")));
        json.add("states", Json.array(recording.frames(), frame -> state(frame, cex)));
        return json;
    }

    private static JsonObject state(RecordedRun.Frame frame, Counterexample cex) {
        JsonObject meta = new JsonObject();
        meta.addProperty("index", frame.step());
        Counterexample.Step step = frame.step() == 0 ? null : cex.steps().get(frame.step() - 1);
        if (step != null) {
            meta.addProperty("action", Ops.kindOf(step.op()).name());
            meta.add("arguments", arguments(step.op()));
            meta.addProperty("result", step.result().text());
        }
        JsonObject json = new JsonObject();
        json.add("#meta", meta);
        json.addProperty(
                "action",
                step == null
                        ? "boot"
                        : OpText.of(step.op()) + " = " + step.result().text());
        json.add("spec", value(frame.spec()));
        json.add("impl", value(frame.impl()));
        return json;
    }

    private static JsonObject arguments(Op op) {
        JsonObject json = new JsonObject();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            json.addProperty(arg.name(), OpText.value(arg, arg.of(op)));
        }
        return json;
    }

    /** A value of the specification in ITF's types. A member of a sealed interface becomes a variant. */
    private static JsonElement value(@Nullable Object value) {
        if (value == null) {
            return Json.object("tag", "None", "value", Json.object("#tup", List.of()));
        }
        if (value instanceof Boolean flag) {
            return new JsonPrimitive(flag);
        }
        if (value instanceof Integer number) {
            return Json.object("#bigint", number.toString());
        }
        if (value instanceof IdMap<?, ?> map) {
            List<List<Object>> pairs = new ArrayList<>();
            map.forEach((id, entry) -> pairs.add(List.of(id.symbol(), value(entry))));
            return Json.object("#map", pairs);
        }
        if (value instanceof Collection<?> all) {
            return Json.array(all, Itf::value);
        }
        if (!(value instanceof Record record) || value instanceof Id) {
            return new JsonPrimitive(ValueText.text(value));
        }
        JsonObject fields = new JsonObject();
        Records.components(record).forEach(one -> fields.add(one.getName(), value(Records.get(record, one))));
        Class<?> outer = record.getClass().getEnclosingClass();
        return outer != null && outer.isSealed()
                ? Json.object("tag", OpKind.kebab(record.getClass().getSimpleName()), "value", fields)
                : fields;
    }
}
