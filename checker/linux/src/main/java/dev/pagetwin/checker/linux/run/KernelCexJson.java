package dev.pagetwin.checker.linux.run;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Violation;

/** A kernel counterexample as JSON. Each call has all its arguments, defaults included. */
public final class KernelCexJson {
    private KernelCexJson() {}

    public static JsonObject of(KernelCex cex) {
        JsonObject json = new JsonObject();
        json.addProperty("kernel", cex.kernel());
        json.addProperty("pageSize", cex.pageSize());
        json.addProperty("replay", cex.replay());
        json.add(
                "earlier",
                Json.strings(
                        cex.finding().earlier().stream().map(Program::toString).toList()));
        json.add("setup", call(cex.finding().program().setup()));
        json.add("calls", Json.array(cex.finding().program().calls(), KernelCexJson::call));
        json.add("failure", failure(cex.finding().failure()));
        return json;
    }

    private static JsonObject call(Call call) {
        JsonObject json = new JsonObject();
        json.addProperty("call", call.type().text());
        for (Arg arg : call.type().args()) {
            int value = call.get(arg);
            json.add(arg.text(), arg.words().isEmpty() ? new JsonPrimitive(value) : new JsonPrimitive(arg.text(value)));
        }
        return json;
    }

    private static JsonObject failure(Failure failure) {
        JsonObject json = new JsonObject();
        json.addProperty("oracle", Output.lower(failure.source()));
        json.addProperty("kind", Output.lower(failure.kind()));
        json.addProperty("title", failure.title());
        json.addProperty("call", failure.call());
        json.addProperty("message", failure.message());
        Violation.Mismatch value = failure.mismatch();
        json.add("value", value == null ? JsonNull.INSTANCE : mismatch(value));
        json.add("detail", Json.strings(failure.detail().lines().toList()));
        return json;
    }

    private static JsonObject mismatch(Violation.Mismatch value) {
        JsonObject json = new JsonObject();
        json.addProperty("kind", Output.lower(value.kind()));
        json.addProperty("page", value.page());
        json.addProperty("granule", value.granule());
        json.addProperty("found", value.found());
        json.add("allowed", Json.array(value.allowed(), JsonPrimitive::new));
        return json;
    }
}
