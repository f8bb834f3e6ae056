package dev.pagetwin.checker.model.report;

import com.google.gson.annotations.SerializedName;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.text.Records;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Exports a run in the Informal Trace Format of Apalache and Quint: a state for boot and one after each step, with the
 * variables {@code action}, {@code spec} and {@code impl}. The library itf-py makes a Python class of each record and
 * {@link Variant}, so all names of types and fields must be valid in Python.
 */
public final class Itf {
    private static final String FORMAT = "https://apalache-mc.org/docs/adr/015adr-trace.html";

    private record Trace(@SerializedName("#meta") TraceMeta meta, List<String> vars, List<TraceState> states) {}

    private record TraceMeta(
            String format,
            @SerializedName("format-description") String formatDescription,
            String source,
            String status,
            String description) {}

    private record TraceState(@SerializedName("#meta") StateMeta meta, String action, Object spec, Object impl) {}

    /** The state at boot has no step. */
    private record StateMeta(
            int index, @Json.Inline @Nullable StepMeta step) {}

    /** @param expected the specification's result, unless the design has returned that */
    private record StepMeta(
            String action,
            Map<String, String> arguments,
            String result,
            @Json.OmitNull @Nullable String expected) {}

    /** ITF's form for one case of a sum type. {@code tag} is the name of the case. */
    private record Variant(String tag, Object value) {}

    private Itf() {}

    public static Record of(Counterexample cex, RecordedRun recording) {
        return of(cex.id() + ".cex", cex.title(), /* hasWrongClaim= */ false, recording);
    }

    /** @param hasWrongClaim whether a step file names another result than both sides give */
    public static Record of(String source, String title, boolean hasWrongClaim, RecordedRun recording) {
        String status = recording.divergence() == null && !hasWrongClaim ? "ok" : "violation";
        int checked = recording.stepsIn(RecordedStep.Phase.CHECKED).size();
        return new Trace(
                new TraceMeta("ITF", FORMAT, source, status, title),
                List.of("action", "spec", "impl"),
                recording.snapshots().stream()
                        .filter(snapshot -> snapshot.step() <= checked)
                        .map(snapshot -> state(snapshot, recording))
                        .toList());
    }

    /** The trace of a command that has no result. */
    public static Record withoutStates(String reason) {
        return new Trace(new TraceMeta("ITF", FORMAT, /* source= */ "", "error", reason), List.of(), List.of());
    }

    private static TraceState state(StepSnapshot snapshot, RecordedRun recording) {
        String action = "boot";
        StepMeta meta = null;
        // Step 0 stands for boot.
        if (snapshot.step() > 0) {
            RecordedStep step = recording.step(snapshot.step());
            String result = step.found() instanceof Result found ? found.text() : step.foundText();
            action = OpText.of(step.op()) + " = " + result;
            meta = new StepMeta(
                    Ops.kindOf(step.op()).name(),
                    arguments(step.op()),
                    result,
                    step.hasWrongResult() ? step.expectedText() : null);
        }
        return new TraceState(
                new StateMeta(snapshot.step(), meta), action, toItf(snapshot.spec()), toItf(snapshot.impl()));
    }

    private static Map<String, String> arguments(Op op) {
        Map<String, String> arguments = new LinkedHashMap<>();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            arguments.put(arg.name(), OpText.value(arg, arg.of(op)));
        }
        if (op instanceof Raced raced) {
            arguments.put(Raced.ARGUMENT, raced.race().text());
        }
        return arguments;
    }

    /** Null and a member of a sealed interface become variants. */
    private static Object toItf(@Nullable Object value) {
        return switch (value) {
            case null -> new Variant("Absent", Map.of());
            case Boolean flag -> flag;
            case Integer number -> Map.of("#bigint", number.toString());
            case IdMap<?, ?> map -> {
                List<List<Object>> pairs = new ArrayList<>();
                map.forEach((id, entry) -> pairs.add(List.of(id.symbol(), toItf(entry))));
                yield Map.of("#map", pairs);
            }
            case Collection<?> collection -> collection.stream().map(Itf::toItf).toList();
            // An id is a record too, but is written as its name, such as "p0".
            case Record record when !(value instanceof Id) -> recordToItf(record);
            default -> ValueText.text(value);
        };
    }

    private static Object recordToItf(Record record) {
        Map<String, Object> fields = new LinkedHashMap<>();
        Records.components(record)
                .forEach(
                        component -> fields.put(fieldName(component.getName()), toItf(Records.get(record, component))));
        // The cases of the specification's sealed types are nested in them, as Pte.Present is in Pte.
        Class<?> outer = record.getClass().getEnclosingClass();
        boolean isCaseOfSealedType = outer != null && outer.isSealed();
        return isCaseOfSealedType ? new Variant(record.getClass().getSimpleName(), fields) : fields;
    }

    /** Avoids {@code from}, which is a keyword of Python. */
    private static String fieldName(String component) {
        return component.equals("from") ? "source" : component;
    }
}
