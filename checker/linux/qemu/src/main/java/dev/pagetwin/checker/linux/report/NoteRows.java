package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lays out the notes of a {@link KernelReport} as text, with a labelled row for each {@link Topic}. */
final class NoteRows {
    private static final int LABEL_WIDTH = 10;

    /** With the label, a line has 78 columns. */
    private static final int TEXT_WIDTH = 68;

    private static final String WORDS_THAT_FIT = "\\S.{0," + (TEXT_WIDTH - 1) + "}(?= |$)";

    private static final String OVERLONG_WORD = "\\S+";
    private static final Pattern WRAPPED_LINE = Pattern.compile(WORDS_THAT_FIT + "|" + OVERLONG_WORD);

    private static final int NOTES_SHOWN = 5;

    private static final int CHANGES_SHOWN = 3;

    private final List<Note> notes;
    private final boolean isBrief;

    private NoteRows(List<Note> notes, boolean isBrief) {
        this.notes = notes;
        this.isBrief = isBrief;
    }

    static NoteRows complete(List<Note> notes) {
        return new NoteRows(notes, /* isBrief= */ false);
    }

    static NoteRows brief(List<Note> notes) {
        return new NoteRows(notes, /* isBrief= */ true);
    }

    /** The {@code changes} fill the row {@code CHANGED}, which has no notes. */
    List<String> linesWith(List<TestResult> changes) {
        List<String> lines = new ArrayList<>();
        for (Topic topic : Topic.values()) {
            lines.addAll(topic == Topic.CHANGED ? changeRow(changes) : row(topic));
        }
        return lines;
    }

    List<String> linesWithoutChanges() {
        return linesWith(/* changes= */ List.of());
    }

    List<String> row(Topic topic) {
        List<String> texts = distinctTexts(topic);
        if (topic == Topic.OUTPUT) {
            return texts.stream().flatMap(String::lines).toList();
        }
        if (topic == Topic.FILE) {
            return texts.stream().map(Output::oneLine).toList();
        }
        // A row with just one note too many stays whole, since "and 1 more" would take a line as well.
        boolean isLong = texts.size() > NOTES_SHOWN + 1;
        // The notes of TESTED include the lines of a table, one for each strategy of the search.
        boolean mustStayWhole = topic == Topic.TESTED;
        boolean isShortened = isBrief && isLong && !mustStayWhole;
        int shown = isShortened ? NOTES_SHOWN : texts.size();
        List<String> lines = new ArrayList<>();
        for (String text : texts.subList(0, shown)) {
            String label = lines.isEmpty() ? topic.label() : "";
            lines.addAll(wrap(label, text));
        }
        lines.addAll(omittedLine(/* label= */ "", texts.size() - shown));
        return lines;
    }

    private List<String> distinctTexts(Topic topic) {
        Stream<String> texts = notes.stream()
                .filter(note -> note.topic() == topic)
                .filter(note -> !isBrief || note.isInBriefForm())
                .map(Note::text)
                .distinct();
        // A TRIAGE note has a line for each attempt. Treat each line as a note.
        return (topic == Topic.TRIAGE ? texts.flatMap(String::lines) : texts).toList();
    }

    private List<String> changeRow(List<TestResult> changes) {
        List<String> lines = new ArrayList<>();
        int shown = isBrief ? Math.min(CHANGES_SHOWN, changes.size()) : changes.size();
        for (TestResult change : changes.subList(0, shown)) {
            lines.addAll(wrap(Topic.CHANGED.label(), change.message()));
            change.detail().lines().forEach(lines::add);
            Path file = change.counterexample();
            if (file != null) {
                lines.add("  written to " + file);
            }
        }
        lines.addAll(omittedLine(Topic.CHANGED.label(), changes.size() - shown));
        return lines;
    }

    private static List<String> omittedLine(String label, int count) {
        return count == 0 ? List.of() : wrap(label, "and " + count + " more in the complete report");
    }

    private static List<String> wrap(String label, String text) {
        List<String> lines = new ArrayList<>();
        WRAPPED_LINE.matcher(Output.oneLine(text)).results().forEach(line -> {
            String start = lines.isEmpty() ? label : "";
            lines.add(start + " ".repeat(LABEL_WIDTH - start.length()) + line.group());
        });
        return lines;
    }
}
