package dev.pagetwin.checker.common.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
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
}
