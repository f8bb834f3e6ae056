package dev.pagetwin.checker.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.result.BadInput;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The query of a request.
 *
 * @param steps the page's step file
 * @param at the line after which steps are inserted, offered or searched for; 0 is above the first
 * @param page the page of memory that the user has chosen, such as {@code A v0}, or empty
 * @param typed the text that an edit adds
 */
record Address(StepText steps, int at, String page, String typed) {
    /** The longest value, as it stands in the address. */
    static final int MAX_LENGTH = 100_000;

    private static final int MAX_WORD_LENGTH = 200;
    private static final List<String> KEYS = List.of("steps", "at", "page", "text");

    /** @throws BadInput if a value is too long or out of range, or a key is unknown or repeated */
    static Address parse(@Nullable String query, StepText opened) {
        Map<String, String> values = new HashMap<>();
        for (String pair : query == null || query.isEmpty() ? new String[0] : query.split("&")) {
            String[] parts = pair.split("=", 2);
            String key = requireAtMost(MAX_WORD_LENGTH, parts[0], "a key");
            if (!KEYS.contains(key) || values.containsKey(key)) {
                throw new BadInput("the address: found '" + key + "', expected each of " + String.join(", ", KEYS)
                        + " at most once");
            }
            String value = requireAtMost(MAX_LENGTH, parts.length == 1 ? "" : parts[1], "the address");
            values.put(key, URLDecoder.decode(value, UTF_8));
        }
        String text = values.get("steps");
        StepText steps = text == null ? opened : StepText.of(text);
        String at = requireAtMost(MAX_WORD_LENGTH, values.getOrDefault("at", String.valueOf(steps.size())), "at");
        if (!at.matches("[0-9]{1,6}") || Integer.parseInt(at) > steps.size()) {
            throw new BadInput("at: found '" + at + "', expected a line from 0 to " + steps.size());
        }
        String page = requireAtMost(MAX_WORD_LENGTH, values.getOrDefault("page", ""), "page");
        if (!page.matches("([A-Z] v[0-9]+)?")) {
            throw new BadInput("page: found '" + page + "', expected a process and an address, such as A v0");
        }
        return new Address(steps, Integer.parseInt(at), page, values.getOrDefault("text", ""));
    }

    /** @throws BadInput if the text is too long for an address */
    static String urlOf(StepText steps) {
        return "./?steps=" + requireAtMost(MAX_LENGTH, encode(steps.text()), "the steps in the page's address");
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("%3D", "=");
    }

    private static String requireAtMost(int maxLength, String text, String label) {
        if (text.length() > maxLength) {
            throw new BadInput(label + ": found " + text.length() + " characters, expected at most " + maxLength);
        }
        return text;
    }
}
