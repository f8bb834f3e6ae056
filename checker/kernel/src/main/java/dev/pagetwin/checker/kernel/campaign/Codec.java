package dev.pagetwin.checker.kernel.campaign;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonDeserializationContext;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonSerializationContext;
import com.google.gson.JsonSerializer;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import dev.pagetwin.checker.checkpoint.FormatException;
import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.Base64;
import java.util.BitSet;
import java.util.function.Function;

/** The records of a search as one line of JSON, with programs as text. */
final class Codec {
    private static final RecordFormat FORMAT = new RecordFormat(
            new GsonBuilder()
                    .registerTypeAdapter(Program.class, asText(Program::toString, Program::parse))
                    .registerTypeAdapter(Feature.class, asText(Feature::text, Feature::named))
                    .registerTypeHierarchyAdapter(Path.class, asText(Path::toString, (String name) -> Path.of(name)))
                    .registerTypeAdapter(
                            BitSet.class,
                            asText(
                                    (BitSet bits) -> Base64.getEncoder().encodeToString(bits.toByteArray()),
                                    text -> BitSet.valueOf(Base64.getDecoder().decode(text))))
                    .registerTypeAdapter(Judgement.class, new Judgements()),
            true);

    /** The fields tell the three kinds apart. */
    private static final class Judgements implements JsonSerializer<Judgement>, JsonDeserializer<Judgement> {
        @Override
        public JsonElement serialize(Judgement judgement, Type type, JsonSerializationContext context) {
            return context.serialize(judgement);
        }

        @Override
        public Judgement deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
            JsonObject fields = json.getAsJsonObject();
            Type other = fields.has("why") ? Judgement.Unconfirmed.class : Judgement.New.class;
            return context.deserialize(json, fields.has("rule") ? Judgement.Known.class : other);
        }
    }

    private Codec() {}

    static String encode(Record value) {
        return FORMAT.encode(value);
    }

    /** Throws {@link FormatException} unless this version of pagetwin could have written the text. */
    static <T extends Record> T decode(String text, Class<T> type) {
        return FORMAT.decode(text, type);
    }

    private static <T> TypeAdapter<T> asText(Function<T, String> print, Function<String, T> parse) {
        return new TypeAdapter<T>() {
            @Override
            public void write(JsonWriter out, T value) throws IOException {
                out.value(print.apply(value));
            }

            @Override
            public T read(JsonReader in) throws IOException {
                try {
                    return parse.apply(in.nextString());
                } catch (IllegalArgumentException e) {
                    throw new JsonParseException(e);
                }
            }
        }.nullSafe();
    }
}
