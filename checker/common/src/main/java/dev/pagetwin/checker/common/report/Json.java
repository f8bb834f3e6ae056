package dev.pagetwin.checker.common.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.annotations.SerializedName;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Field;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Writes records as JSON in component order. By convention, measured times go in a last component, {@code timing}. */
public final class Json {
    private static final Gson GSON = new GsonBuilder()
            .setPrettyPrinting()
            .disableHtmlEscaping()
            .serializeNulls()
            .registerTypeAdapterFactory(new RecordLayout())
            .create();

    /** The characters that JSON allows in a string, but on which a terminal acts: DEL, C1 and bidi controls. */
    private static final Pattern UNESCAPED_CONTROL =
            Pattern.compile("[\\x7f-\\x9f\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}]");

    /** This record's or map's members take its place. Null adds none. Of equal keys, the first stays. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.FIELD)
    public @interface Inline {}

    /** Omits a null component, which is otherwise written as {@code null}. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.FIELD)
    public @interface OmitNull {}

    private Json() {}

    /** Pretty-prints a record, map or list without a trailing newline. */
    public static String text(Object value) {
        return UNESCAPED_CONTROL
                .matcher(GSON.toJson(value))
                .replaceAll(
                        match -> String.format("\\\\u%04x", (int) match.group().charAt(0)));
    }

    public static JsonElement of(Object value) {
        return GSON.toJsonTree(value);
    }

    /** Converts nanoseconds to seconds, rounded to the millisecond. */
    public static double seconds(long nanos) {
        return Math.round(nanos / 1e6) / 1e3;
    }

    /** Makes Gson obey {@link Inline} and {@link OmitNull}. */
    private static final class RecordLayout implements TypeAdapterFactory {
        @Override
        public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
            TypeAdapter<T> standard = gson.getDelegateAdapter(this, type);
            Set<String> inline = keysWith(Inline.class, type.getRawType());
            Set<String> omitNull = keysWith(OmitNull.class, type.getRawType());
            if (inline.isEmpty() && omitNull.isEmpty()) {
                return standard;
            }
            return new TypeAdapter<T>() {
                @Override
                public void write(JsonWriter out, T value) throws IOException {
                    JsonObject components = standard.toJsonTree(value).getAsJsonObject();
                    gson.getAdapter(JsonElement.class).write(out, applyAnnotations(components, inline, omitNull));
                }

                @Override
                public T read(JsonReader in) {
                    throw new UnsupportedOperationException("reports are only written");
                }
            }.nullSafe();
        }

        private static Set<String> keysWith(Class<? extends Annotation> annotation, Class<?> type) {
            Set<String> keys = new HashSet<>();
            for (Field field : type.getDeclaredFields()) {
                if (field.isAnnotationPresent(annotation)) {
                    SerializedName name = field.getAnnotation(SerializedName.class);
                    keys.add(name == null ? field.getName() : name.value());
                }
            }
            return keys;
        }

        private static JsonObject applyAnnotations(JsonObject components, Set<String> inline, Set<String> omitNull) {
            JsonObject merged = new JsonObject();
            Map<String, JsonElement> members = merged.asMap();
            for (String key : components.keySet()) {
                JsonElement value = components.get(key);
                if (value.isJsonNull() && (inline.contains(key) || omitNull.contains(key))) {
                    continue;
                }
                if (inline.contains(key)) {
                    value.getAsJsonObject().asMap().forEach(members::putIfAbsent);
                } else {
                    members.putIfAbsent(key, value);
                }
            }
            return merged;
        }
    }
}
