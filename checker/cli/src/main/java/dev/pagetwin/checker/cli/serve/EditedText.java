package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.script.steps.SettingLines;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A step file whose lines know where they came from. An edit may move, rewrite and drop lines, and the browser must
 * find the one that the user has pointed at meanwhile.
 */
record EditedText(List<TracedLine> lines) {
    /** The origin of a line that nobody has typed, such as one that a search has found. */
    static final int NO_ORIGIN = 0;

    /** @param origin the number of a line before the edit. The typed lines are numbered on from the file's last */
    record TracedLine(int origin, String text) {}

    static EditedText numberedAfter(int lastNumber, List<String> texts) {
        return new EditedText(IntStream.range(0, texts.size())
                .mapToObj(index -> new TracedLine(lastNumber + index + 1, texts.get(index)))
                .toList());
    }

    static EditedText of(StepText text) {
        return numberedAfter(0, text.lines());
    }

    static EditedText withOrigin(int origin, List<String> texts) {
        return new EditedText(
                texts.stream().map(text -> new TracedLine(origin, text)).toList());
    }

    StepText text() {
        return new StepText(lines.stream().map(TracedLine::text).toList());
    }

    /** The answer to the browser. Each row is {@code line}, the origin and the text. */
    String answer() {
        // Refuse a text that no address can hold.
        Address.urlOf(text());
        return new StepText(lines.stream()
                        .map(line -> "line " + line.origin() + " " + line.text())
                        .toList())
                .text();
    }

    EditedText insert(int after, EditedText added) {
        List<TracedLine> edited = new ArrayList<>(lines);
        edited.addAll(after, added.lines());
        return new EditedText(edited);
    }

    /** Inserts as near to {@code wanted} as settings before steps allow. New settings replace earlier values. */
    EditedText insertInOrder(int wanted, EditedText rows) {
        List<TracedLine> added = rows.unwrapped();
        List<TracedLine> old = unwrapped();
        List<String> settings = added.stream()
                .map(TracedLine::text)
                .filter(SettingLines::isSetting)
                .toList();
        // Of two settings in conflict the lower is marked, so a new one goes below the others.
        boolean followsSettings = !settings.isEmpty() || added.stream().anyMatch(EditedText::isStep);
        int place = followsSettings ? Math.max(wanted, lastSettingOf(old)) : wanted;
        List<TracedLine> edited = withoutReplaced(old.subList(0, place), settings);
        for (TracedLine line : added) {
            edited.add(SettingLines.isSetting(line.text()) ? linesBeforeSteps(edited) : edited.size(), line);
        }
        edited.addAll(withoutReplaced(old.subList(place, old.size()), settings));
        return new EditedText(edited);
    }

    private List<TracedLine> unwrapped() {
        List<String> texts = SettingLines.unwrapped(text().lines());
        return IntStream.range(0, lines.size())
                .mapToObj(index -> new TracedLine(lines.get(index).origin(), texts.get(index)))
                .toList();
    }

    private static List<TracedLine> withoutReplaced(List<TracedLine> old, List<String> settings) {
        List<TracedLine> kept = new ArrayList<>();
        for (TracedLine line : old) {
            kept.addAll(withOrigin(line.origin(), SettingLines.withoutReplaced(line.text(), settings))
                    .lines());
        }
        return kept;
    }

    private static int lastSettingOf(List<TracedLine> lines) {
        int line = linesBeforeSteps(lines);
        while (line > 0 && !SettingLines.isSetting(lines.get(line - 1).text())) {
            line--;
        }
        return line;
    }

    private static int linesBeforeSteps(List<TracedLine> lines) {
        return (int) lines.stream().takeWhile(line -> !isStep(line)).count();
    }

    private static boolean isStep(TracedLine line) {
        String text = line.text();
        return !text.isBlank() && !text.strip().startsWith("#") && !SettingLines.isSetting(text);
    }
}
