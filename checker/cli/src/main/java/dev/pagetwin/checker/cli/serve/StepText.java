package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.script.steps.SettingLines;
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

    /** @param lastAdded the line at which the next insertion continues */
    record Insertion(StepText text, int lastAdded) {}

    /** Inserts as near to {@code wanted} as settings before steps allow. New settings replace earlier values. */
    Insertion insertInOrder(int wanted, List<String> rows) {
        List<String> added = SettingLines.unwrapped(rows);
        List<String> old = SettingLines.unwrapped(lines);
        int place = added.stream().anyMatch(StepText::isStep) ? Math.max(wanted, lastSettingOf(old)) : wanted;
        List<String> edited = withoutReplaced(old.subList(0, place), added);
        for (String line : added) {
            edited.add(SettingLines.isSetting(line) ? linesBeforeSteps(edited) : edited.size(), line);
        }
        int lastAdded = edited.size();
        edited.addAll(withoutReplaced(old.subList(place, size()), added));
        return new Insertion(new StepText(edited), lastAdded);
    }

    private static List<String> withoutReplaced(List<String> old, List<String> added) {
        List<String> settings = added.stream().filter(SettingLines::isSetting).toList();
        List<String> kept = new ArrayList<>();
        old.forEach(line -> kept.addAll(SettingLines.withoutReplaced(line, settings)));
        return kept;
    }

    private static int lastSettingOf(List<String> lines) {
        int line = linesBeforeSteps(lines);
        while (line > 0 && !SettingLines.isSetting(lines.get(line - 1))) {
            line--;
        }
        return line;
    }

    private static int linesBeforeSteps(List<String> lines) {
        return (int) lines.stream().takeWhile(line -> !isStep(line)).count();
    }

    private static boolean isStep(String line) {
        return !line.isBlank() && !line.strip().startsWith("#") && !SettingLines.isSetting(line);
    }
}
