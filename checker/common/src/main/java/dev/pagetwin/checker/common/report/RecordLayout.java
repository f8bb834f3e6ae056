package dev.pagetwin.checker.common.report;

import com.google.gson.Gson;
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
import java.lang.reflect.Field;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Makes Gson obey {@link Json.Inline} and {@link Json.OmitNull}. */
final class RecordLayout implements TypeAdapterFactory {
    @Override
    public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
        TypeAdapter<T> standard = gson.getDelegateAdapter(this, type);
        Set<String> inline = keysWith(Json.Inline.class, type.getRawType());
        Set<String> omitNull = keysWith(Json.OmitNull.class, type.getRawType());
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
