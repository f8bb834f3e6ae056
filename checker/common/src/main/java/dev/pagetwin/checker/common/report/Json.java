package dev.pagetwin.checker.common.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.Collection;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/** JSON helpers. Keys have a fixed order, and timing-dependent values go in a final {@code timing} object. */
public final class Json {
    private static final Gson GSON = new GsonBuilder()
            .setPrettyPrinting()
            .disableHtmlEscaping()
            .serializeNulls()
            .create();

    private Json() {}

    /** Pretty-prints JSON without a trailing newline. */
    public static String text(JsonElement json) {
        return GSON.toJson(json);
    }

    /** A record, map or list as JSON, with members in their order. */
    public static JsonElement of(Object value) {
        return GSON.toJsonTree(value);
    }

    /** An object of names and values in turn. A value is JSON, a string, a number, a boolean or a list of these. */
    public static JsonObject object(Object... members) {
        JsonObject json = new JsonObject();
        for (int i = 0; i < members.length; i += 2) {
            json.add((String) members[i], GSON.toJsonTree(members[i + 1]));
        }
        return json;
    }

    /** Maps values to a JSON array. */
    public static <T> JsonArray array(Collection<T> values, Function<T, JsonElement> each) {
        JsonArray array = new JsonArray();
        values.forEach(value -> array.add(each.apply(value)));
        return array;
    }

    /** A JSON array of strings. */
    public static JsonArray strings(Collection<String> values) {
        return array(values, JsonPrimitive::new);
    }

    /** A JSON string, or JSON null. */
    public static JsonElement orNull(@Nullable String text) {
        return text == null ? JsonNull.INSTANCE : new JsonPrimitive(text);
    }

    /** Converts nanoseconds to seconds, rounded to the millisecond. */
    public static double seconds(long nanos) {
        return Math.round(nanos / 1e6) / 1e3;
    }
}
