package dev.pagetwin.checker.linux.search.campaign;

import com.google.gson.Gson;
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
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.BreachReport;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Converts a search's records to one line of JSON and back, for the disk and the cluster. */
final class Codec {
    /** Stands for the page size when writing, and when reading a record that holds no failure. */
    private static final int NO_PAGE_SIZE = 0;

    private static final Map<Integer, RecordFormat> FORMATS_BY_PAGE_SIZE = new ConcurrentHashMap<>();

    record Jobs(List<Job> jobs) {}

    private Codec() {}

    static String encode(Record value) {
        return format(NO_PAGE_SIZE).encode(value);
    }

    /**
     * For a record that holds no {@link Failure}.
     *
     * @throws FormatException unless this version of pagetwin could have written the text
     */
    static <T extends Record> T decode(String text, Class<T> type) {
        return decode(text, type, NO_PAGE_SIZE);
    }

    /**
     * {@code pageSize} is in bytes. The JSON lacks it, and some leak counters depend on it.
     *
     * @throws FormatException unless this version of pagetwin could have written the text
     */
    static <T extends Record> T decode(String text, Class<T> type, int pageSize) {
        return format(pageSize).decode(text, type);
    }

    private static RecordFormat format(int pageSize) {
        return FORMATS_BY_PAGE_SIZE.computeIfAbsent(pageSize, Codec::newFormat);
    }

    private static RecordFormat newFormat(int pageSize) {
        return new RecordFormat(new GsonBuilder()
                .registerTypeAdapter(Program.class, asText(Program::toString, Program::parse))
                .registerTypeAdapter(Call.class, asText(Call::toString, Call::parse))
                .registerTypeAdapter(Feature.class, asText(Feature::name, Feature::named))
                .registerTypeHierarchyAdapter(Path.class, asText(Path::toString, (String name) -> Path.of(name)))
                .registerTypeAdapter(BitSet.class, asText(Codec::toRunLengths, Codec::fromRunLengths))
                .registerTypeAdapter(StartState.class, asText(StartState::toString, StartState::parse))
                .registerTypeAdapter(State.class, asText(State::toString, State::parse))
                .registerTypeAdapter(Move.class, asText(Move::toString, Move::parse))
                .registerTypeHierarchyAdapter(KernelInput.class, asText(Codec::printInput, Codec::parseInput))
                .registerTypeAdapter(Failure.class, new FailureAdapter(pageSize))
                .registerTypeAdapter(Job.class, new JobAdapter()));
    }

    /** A job is a JSON object with one entry, from its class name to its fields. */
    private static final class JobAdapter implements JsonSerializer<Job>, JsonDeserializer<Job> {
        @Override
        public JsonElement serialize(Job job, Type type, JsonSerializationContext context) {
            String className = job.getClass().getName();
            JsonElement fields = context.serialize(job);
            return context.serialize(Map.of(className, fields), Map.class);
        }

        /** @throws JsonParseException if the JSON names a class that is missing or is not a job */
        @Override
        public Job deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
            Map.Entry<String, JsonElement> soleEntry =
                    json.getAsJsonObject().entrySet().iterator().next();
            try {
                return context.deserialize(
                        soleEntry.getValue(),
                        Class.forName(soleEntry.getKey(), /* initialize= */ false, Job.class.getClassLoader())
                                .asSubclass(Job.class));
            } catch (ClassNotFoundException | ClassCastException e) {
                throw new JsonParseException(e);
            }
        }
    }

    /**
     * Omits {@link Failure#breachEvents} and {@link Failure#leakCounter}, which come back from the detail and the
     * subject.
     */
    private static final class FailureAdapter implements JsonSerializer<Failure>, JsonDeserializer<Failure> {
        private static final Gson ALL_FIELDS =
                new GsonBuilder().serializeNulls().create();

        private final int pageSize;

        FailureAdapter(int pageSize) {
            this.pageSize = pageSize;
        }

        @Override
        public JsonElement serialize(Failure failure, Type type, JsonSerializationContext context) {
            JsonObject fields = ALL_FIELDS.toJsonTree(failure).getAsJsonObject();
            fields.remove("breachEvents");
            fields.remove("leakCounter");
            return fields;
        }

        /** @throws JsonParseException if the JSON is no failure, or lacks the subject or the detail */
        @Override
        public Failure deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
            if (pageSize == NO_PAGE_SIZE) {
                throw new JsonParseException("found a failure in a record that should hold none");
            }
            Failure failure = ALL_FIELDS.fromJson(json, Failure.class);
            if (failure == null || failure.subject() == null || failure.detail() == null) {
                throw new JsonParseException("found a failure without a subject or a detail");
            }
            return failure.withBreachEvents(BreachReport.parseEvents(failure.detail()))
                    .withLeakCounterFromSubject(pageSize);
        }
    }

    /** Writes a counterexample file as its name, a NUL and its contents. */
    private static String printInput(KernelInput input) {
        return input.name() + '\0' + input.text();
    }

    private static KernelInput parseInput(String text) {
        String[] parts = text.split("\0", 2);
        String name = parts[0];
        String contents = parts[1];
        try {
            return KernelCex.recognizes(contents)
                    ? new KernelInput.Calls(name, KernelCex.parse(name, contents))
                    : new KernelInput.Steps(name, Counterexamples.parse(name, contents));
        } catch (CexException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** Alternate counts of clear and set bits: 2, 3, 4 and 9 become {@code 2 3 4 1}. Coverage has few runs. */
    private static String toRunLengths(BitSet bits) {
        StringJoiner lengths = new StringJoiner(" ");
        int end = 0;
        for (int start = bits.nextSetBit(0); start >= 0; start = bits.nextSetBit(end)) {
            lengths.add(Integer.toString(start - end));
            end = bits.nextClearBit(start);
            lengths.add(Integer.toString(end - start));
        }
        return lengths.toString();
    }

    private static BitSet fromRunLengths(String runLengths) {
        BitSet bits = new BitSet();
        String[] lengths = runLengths.split(" ");
        int end = 0;
        for (int i = 0; i + 1 < lengths.length; i += 2) {
            int start = end + Integer.parseInt(lengths[i]);
            end = start + Integer.parseInt(lengths[i + 1]);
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
