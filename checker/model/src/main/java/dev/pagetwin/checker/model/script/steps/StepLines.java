package dev.pagetwin.checker.model.script.steps;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The steps of a step file as text, for an editor. The lines may be malformed. */
public final class StepLines {
    private static final Pattern NUMBER_AND_NAME = Pattern.compile("\\s*(?:[0-9]+\\s+)?([^\\s#]+)");

    private StepLines() {}

    /** Writes each of these arguments into each step that takes it and omits it. The number of rows stays. */
    public static List<String> withDefaults(List<String> rows, Map<String, String> defaults) {
        List<String> filled = new ArrayList<>(rows);
        for (Line line : readableLinesOf(rows)) {
            int index = line.pieces().getFirst().lineNumber() - 1;
            String row = rows.get(index);
            Matcher start = NUMBER_AND_NAME.matcher(row);
            OpKind kind = start.lookingAt() ? Ops.named(String.valueOf(start.group(1))) : null;
            if (kind != null) {
                List<String> words = List.of(line.text().split("\\s+"));
                String added = kind.args().stream()
                        .map(OpKind.Arg::name)
                        .filter(defaults::containsKey)
                        .filter(name -> words.stream().noneMatch(word -> word.startsWith(name + "=")))
                        .map(name -> " " + name + "=" + defaults.get(name))
                        .collect(Collectors.joining());
                filled.set(index, start.group() + added + row.substring(start.end()));
            }
        }
        return filled;
    }

    /** Blanks each row that is not text, so that the steps below it are read too. */
    private static List<Line> readableLinesOf(List<String> rows) {
        List<String> readable = new ArrayList<>(rows);
        while (true) {
            try {
                return StepFileLines.read(
                        /* name= */ "", String.join("\n", readable).getBytes(UTF_8));
            } catch (CexException e) {
                if (e.line() > readable.size() || readable.set(e.line() - 1, "").isEmpty()) {
                    return List.of();
                }
            }
        }
    }
}
