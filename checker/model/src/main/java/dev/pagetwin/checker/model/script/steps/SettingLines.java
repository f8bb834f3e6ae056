package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;

/** The settings of a step file as text, for an editor. The lines may be malformed. */
public final class SettingLines {
    /** Only a machine that is written out in full has all of these. */
    private static final List<String> REQUIRED_SIZES =
            List.of("mms", "vas", "pages", "slots", "granules", "tags", "data");

    private SettingLines() {}

    public static boolean isSetting(String line) {
        return StepSettings.KEYWORDS.contains(wordsOf(line).getFirst());
    }

    /** Repeats the keyword in each row of a wrapped setting, so that the row can be moved or removed alone. */
    public static List<String> unwrapped(List<String> rows) {
        List<String> lines = new ArrayList<>();
        for (String row : rows) {
            String previous = lines.isEmpty() ? "" : lines.getLast();
            boolean continuesSetting = isSetting(previous) && StepFileLines.isContinuation(row);
            lines.add(continuesSetting ? wordsOf(previous).getFirst() + " " + row.strip() : row);
        }
        return lines;
    }

    /** The line without the values that {@code newLines} replace. Empty if nothing is left of it. */
    public static List<String> withoutReplaced(String line, List<String> newLines) {
        if (!isSetting(line)) {
            return List.of(line);
        }
        List<String> words = wordsOf(line);
        List<String> newValues = valuesOf(newLines, isProfile(line));
        boolean replacesAll =
                valuesOf(newLines, /* ofProfile= */ false).stream().anyMatch(value -> Presets.named(value) != null);
        List<String> newKeys = newValues.stream().map(SettingLines::keyOf).toList();
        boolean replacesSizes = newKeys.containsAll(REQUIRED_SIZES);
        List<String> kept = words.stream()
                .skip(1)
                .filter(value -> !replacesAll && !(replacesSizes && value.contains("=")))
                .filter(value -> !newKeys.contains(keyOf(value)))
                .toList();
        if (kept.size() == words.size() - 1) {
            return List.of(line);
        }
        String code = kept.isEmpty() ? "" : words.getFirst() + " " + String.join(" ", kept);
        String comment = line.contains("#") ? line.substring(line.indexOf('#')) : "";
        String rest = (code + " " + comment).strip();
        return rest.isEmpty() ? List.of() : List.of(rest);
    }

    private static List<String> valuesOf(List<String> lines, boolean ofProfile) {
        return lines.stream()
                .filter(line -> isSetting(line) && isProfile(line) == ofProfile)
                .flatMap(line -> wordsOf(line).stream().skip(1))
                .toList();
    }

    private static boolean isProfile(String line) {
        return wordsOf(line).getFirst().equals("profile");
    }

    private static String keyOf(String value) {
        return value.split("=", 2)[0];
    }

    private static List<String> wordsOf(String line) {
        return List.of(line.split("#", 2)[0].strip().split("\\s+"));
    }
}
