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
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.StringJoiner;
import java.util.function.Function;

/** The records of a search as one line of JSON, with programs as text. */
final class Codec {
    private static final RecordFormat FORMAT = new RecordFormat(
            new GsonBuilder()
                    .registerTypeAdapter(Program.class, asText(Program::toString, Program::parse))
                    .registerTypeAdapter(Call.class, asText(Call::toString, Call::parse))
                    .registerTypeAdapter(Feature.class, asText(Feature::text, Feature::named))
                    .registerTypeHierarchyAdapter(Path.class, asText(Path::toString, (String name) -> Path.of(name)))
                    .registerTypeAdapter(BitSet.class, asText(Codec::ranges, Codec::bits))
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

    /** The lengths of the gaps and of the runs of set bits, in turn. Coverage has few, among millions of bits. */
    private static String ranges(BitSet bits) {
        StringJoiner lengths = new StringJoiner(" ");
        for (int end = 0, start; (start = bits.nextSetBit(end)) >= 0; ) {
            lengths.add(Integer.toString(start - end));
            end = bits.nextClearBit(start);
            lengths.add(Integer.toString(end - start));
        }
        return lengths.toString();
    }

    private static BitSet bits(String ranges) {
        BitSet bits = new BitSet();
        String[] lengths = ranges.split(" ");
        for (int i = 1, end = 0; i < lengths.length; i += 2) {
            int start = end + Integer.parseInt(lengths[i - 1]);
            end = start + Integer.parseInt(lengths[i]);
            if (start < 0 || end < start) {
                throw new IllegalArgumentException("found a negative length");
            }
            bits.set(start, end);
        }
        return bits;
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
