package dev.pagetwin.checker.cli.fuzz;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Renumbers the steps of a mutated counterexample, so that more inputs get past the parser. An added or removed line
 * then gives another run instead of a parse error.
 */
final class InputRepair {
    private static final String RULE = "---";

    private InputRepair() {}

    static byte[] of(byte[] input) {
        List<String> lines = new ArrayList<>(List.of(new String(input, StandardCharsets.UTF_8).split("\n", -1)));
        int from = lines.indexOf(RULE) + 1;
        int to = from + lines.subList(from, lines.size()).indexOf(RULE);
        int steps = 0;
        for (int i = from; i < to; i++) {
            // A line that begins with a space continues the step before it.
            if (!lines.get(i).startsWith("#") && !lines.get(i).startsWith(" ")) {
                steps++;
                lines.set(i, steps + " " + lines.get(i).replaceFirst("^[0-9 ]+", ""));
            }
        }
        if (to > 0 && to + 1 < lines.size() && lines.get(to + 1).startsWith("diverge")) {
            lines.set(to + 1, "diverge  step " + steps);
        }
        return String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
    }
}
