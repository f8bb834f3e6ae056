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
 * The query string of a request to {@link StepServer}, as in {@code ?steps=STEP;STEP&page=A+v0}. Its keys are:
 * <ul>
 *   <li>{@code steps}: the run so far, with semicolons between the steps;
 *   <li>{@code page}: the selected page of memory, as a process and a virtual address;
 *   <li>{@code line}: the step or move to take next;
 *   <li>{@code progress}, without a value: also check for deadlocks, which is slower.
 * </ul>
 */
final class StepQuery {
    /** The maximum length of the query, in characters before decoding. */
    static final int MAX_QUERY_LENGTH = 100_000;

    private static final int MAX_LINE_LENGTH = 200;
    private static final List<String> KEYS = List.of("steps", "page", "progress", "line");

    private final Map<String, String> values = new HashMap<>();

    private StepQuery() {}

    /** @throws BadInput if the query is too long, or has an unknown or repeated key */
    static StepQuery parse(@Nullable String raw) {
        StepQuery query = new StepQuery();
        if (raw == null || raw.isEmpty()) {
            return query;
        }
        requireAtMost(MAX_QUERY_LENGTH, raw, "the address");
        for (String pair : raw.split("&")) {
            String[] parts = pair.split("=", 2);
            String value = parts.length == 1 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8);
            // put returns a previous value only if the key is repeated.
            if (!KEYS.contains(parts[0]) || query.values.put(parts[0], value) != null) {
                throw new BadInput("the address: found '" + requireAtMost(MAX_LINE_LENGTH, parts[0], "a key")
                        + "', expected each of " + String.join(", ", KEYS) + " at most once");
            }
        }
        return query;
    }

    private static String requireAtMost(int longest, String text, String where) {
        if (text.length() > longest) {
            throw new BadInput(where + ": found " + text.length() + " characters, expected at most " + longest);
        }
        return text;
    }

    /** Starts a run that has no steps yet, in the comparison mode that the query asks for. */
    ChosenRun boot(ServedModel servedModel) {
        return new ChosenRun(servedModel, values.containsKey("progress") ? Compare.PROGRESS : servedModel.compare());
    }

    /**
     * Takes the steps of the query. If the query has no {@code steps} key, takes the steps that the command line has
     * opened. A bad step throws, and the run then keeps the steps before the bad step.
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

    /** The call or step to take next. */
    String typedLine() {
        return requireAtMost(MAX_LINE_LENGTH, values.getOrDefault("line", ""), "the step")
                .strip()
                .replaceAll("\\s+", " ");
    }

    /** The relative URL that shows a run, with the same page of memory selected as in this query. */
    String urlOf(ChosenRun run) {
        String steps = run.ops().stream().map(op -> encode(OpText.of(op))).collect(Collectors.joining(";"));
        return "./?steps=" + steps + (selectedPageName().isEmpty() ? "" : "&page=" + encode(selectedPageName()))
                + (run.compare() == run.servedModel().compare() ? "" : "&progress");
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("%3D", "=");
    }
}
