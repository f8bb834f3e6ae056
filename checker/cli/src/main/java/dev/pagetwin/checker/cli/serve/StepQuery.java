package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Compare;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The query string of a request to {@link StepServer}, with which the user runs the model step by step in a browser. An
 * example is {@code ?steps=STEP;STEP&page=A+v0}. The keys are:
 * <ul>
 *   <li>{@code steps}: the run so far, with semicolons between the steps;
 *   <li>{@code page}: the selected page of memory, as a process and a virtual address;
 *   <li>{@code line}: what the user has typed or clicked to extend the run, such as a step or a system call;
 *   <li>{@code progress}, without a value: use {@link Compare#PROGRESS}, which checks for deadlocks and leaks.
 * </ul>
 */
final class StepQuery {
    /** The maximum length of the query, in characters before decoding. */
    static final int MAX_QUERY_LENGTH = 100_000;

    private static final int MAX_LINE_LENGTH = 200;
    private static final List<String> KEYS = List.of("steps", "page", "progress", "line");

    private final Map<String, String> values = new HashMap<>();

    private StepQuery() {}

    /**
     * Parses a query that is still URL-encoded. Null stands for a URL without a query.
     *
     * @throws BadInput if the query is too long, or has an unknown or repeated key
     */
    static StepQuery parse(@Nullable String raw) {
        StepQuery query = new StepQuery();
        if (raw == null || raw.isEmpty()) {
            return query;
        }
        requireAtMost(MAX_QUERY_LENGTH, raw, "the address");
        for (String pair : raw.split("&")) {
            String[] parts = pair.split("=", 2);
            String key = parts[0];
            String value = parts.length == 1 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8);
            if (!KEYS.contains(key) || query.values.containsKey(key)) {
                throw new BadInput("the address: found '" + requireAtMost(MAX_LINE_LENGTH, key, "a key")
                        + "', expected each of " + String.join(", ", KEYS) + " at most once");
            }
            query.values.put(key, value);
        }
        return query;
    }

    /** Returns the text, or throws if it is too long. {@code label} names the text in the error message. */
    private static String requireAtMost(int maxLength, String text, String label) {
        if (text.length() > maxLength) {
            throw new BadInput(label + ": found " + text.length() + " characters, expected at most " + maxLength);
        }
        return text;
    }

    /** Starts a run that has no steps yet. The key {@code progress} overrides the model's comparison mode. */
    ChosenRun boot(ServedModel servedModel) {
        return new ChosenRun(servedModel, values.containsKey("progress") ? Compare.PROGRESS : servedModel.compare());
    }

    /**
     * Appends the query's steps to a run, and returns that run. If the query has no {@code steps} key, appends the
     * steps that were opened on the command line. An invalid step throws, and leaves the run with the steps before it.
     */
    ChosenRun replayOn(ChosenRun run) {
        String steps = values.get("steps");
        if (steps == null) {
            run.servedModel().initialSteps().forEach(run::take);
        } else if (!steps.isEmpty()) {
            for (String step : steps.split(";")) {
                run.takeStepFromUrl(requireAtMost(MAX_LINE_LENGTH, step, "a step"));
            }
        }
        return run;
    }

    /** The name of the selected page of memory; empty if the user has selected none. */
    String selectedPageName() {
        return requireAtMost(MAX_LINE_LENGTH, values.getOrDefault("page", ""), "page");
    }

    /** The value of {@code line}, without extra white space. */
    String typedLine() {
        return requireAtMost(MAX_LINE_LENGTH, values.getOrDefault("line", ""), "the step")
                .strip()
                .replaceAll("\\s+", " ");
    }

    /** The relative URL that shows a run, with the same page of memory selected as in this query. */
    String urlOf(ChosenRun run) {
        String steps = run.ops().stream().map(op -> encode(OpText.of(op))).collect(Collectors.joining(";"));
        String pageParameter = selectedPageName().isEmpty() ? "" : "&page=" + encode(selectedPageName());
        // Only the key "progress" can give a run another comparison mode than the served model has.
        String progressParameter = run.compare() == run.servedModel().compare() ? "" : "&progress";
        return "./?steps=" + steps + pageParameter + progressParameter;
    }

    /** URL-encodes a text, but leaves the "=" of arguments such as {@code mm=A} readable. */
    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("%3D", "=");
    }
}
