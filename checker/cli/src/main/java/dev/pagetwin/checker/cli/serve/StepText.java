package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.script.steps.StepFile;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The text of a step file. Lines are numbered from 1. */
public record StepText(List<String> lines) {
    static StepText of(String text) {
        return new StepText(text.lines().toList());
    }

    String text() {
        return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
    }

    int size() {
        return lines.size();
    }

    StepText above(int line) {
        return new StepText(lines.subList(0, line - 1));
    }

    StepText insert(int after, List<String> added) {
        List<String> edited = new ArrayList<>(lines);
        edited.addAll(after, added);
        return new StepText(edited);
    }

    StepText replace(int line, List<String> replacement) {
        List<String> edited = new ArrayList<>(lines);
        edited.remove(line - 1);
        edited.addAll(line - 1, replacement);
        return new StepText(edited);
    }

    /** The place for new lines that is nearest to {@code wanted}, given that settings come before steps. */
    int placeFor(List<String> added, int wanted) {
        int lastSetting = 0;
        int beforeSteps = 0;
        while (beforeSteps < size() && !isStep(lines.get(beforeSteps))) {
            beforeSteps++;
            if (StepFile.isSetting(lines.get(beforeSteps - 1))) {
                lastSetting = beforeSteps;
            }
        }
        if (added.stream().anyMatch(StepText::isStep)) {
            return Math.max(wanted, lastSetting);
        }
        return added.stream().anyMatch(StepFile::isSetting) ? Math.min(wanted, beforeSteps) : wanted;
    }

    private static boolean isStep(String line) {
        return !line.isBlank() && !line.strip().startsWith("#") && !StepFile.isSetting(line);
    }
}
