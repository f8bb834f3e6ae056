package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lays out the notes of a {@link KernelReport} as text. Each {@link Topic} has a row, with its label
 * at the left:
 *
 * <pre>
 * kernel    Linux 6.12.1 under QEMU, 4 KB pages
 * skipped   the first note, which is wrapped if it is long
 *           the second note
 * </pre>
 *
 * <p>There is a {@linkplain #complete complete} form, and a {@linkplain #brief brief} form for the terminal.
 */
final class NoteRows {
    /** The columns at the left that are reserved for the topic's label. */
    private static final int LABEL_WIDTH = 10;

    /** The columns for the text. With the label, a line has 78. */
    private static final int TEXT_WIDTH = 68;

    /** As many whole words as fit on a line. */
    private static final String WORDS_THAT_FIT = "\\S.{0," + (TEXT_WIDTH - 1) + "}(?= |$)";

    private static final String OVERLONG_WORD = "\\S+";
    private static final Pattern WRAPPED_LINE = Pattern.compile(WORDS_THAT_FIT + "|" + OVERLONG_WORD);

    /** The number of notes that a long row keeps in the brief form. */
    private static final int NOTES_SHOWN = 5;

    /** The most behaviour changes that the brief form shows. */
    private static final int CHANGES_SHOWN = 3;

    private final List<Note> notes;
    private final boolean isBrief;

    private NoteRows(List<Note> notes, boolean isBrief) {
        this.notes = notes;
        this.isBrief = isBrief;
    }

    /** The form with every note. */
    static NoteRows complete(List<Note> notes) {
        return new NoteRows(notes, /* isBrief= */ false);
    }

    /** The form for the terminal, which leaves out details and ends a long row with "and 3 more". */
    static NoteRows brief(List<Note> notes) {
        return new NoteRows(notes, /* isBrief= */ true);
    }

    /**
     * Returns all rows, in the order of their topics.
     *
     * @param changes the ways in which the patch has changed the kernel's behaviour. They fill the row {@code CHANGED},
     *     which has no notes
     */
    List<String> linesWith(List<TestResult> changes) {
        List<String> lines = new ArrayList<>();
        for (Topic topic : Topic.values()) {
            lines.addAll(topic == Topic.CHANGED ? changeRow(changes) : row(topic));
        }
        return lines;
    }

    /** Returns the rows of the notes alone, without the row of behaviour changes. */
    List<String> linesWithoutChanges() {
        return linesWith(/* changes= */ List.of());
    }

    /**
     * Returns the lines of one topic. Two topics have no label and are not wrapped: {@code OUTPUT}, with the details of
     * the user's tests, and {@code FILE}, with paths.
     */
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
        // A TRIAGE note has a line for each attempt to reproduce or shrink a failure. Treat each line as a note.
        return (topic == Topic.TRIAGE ? texts.flatMap(String::lines) : texts).toList();
    }

    /** The row of the behaviour changes, each with its example program and its file. */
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

    /** The line that counts what the brief form has left out, if anything. */
    private static List<String> omittedLine(String label, int count) {
        return count == 0 ? List.of() : wrap(label, "and " + count + " more in the complete report");
    }

    /** Wraps a text, and indents it behind the label, which only the first line has. */
    private static List<String> wrap(String label, String text) {
        List<String> lines = new ArrayList<>();
        WRAPPED_LINE.matcher(Output.oneLine(text)).results().forEach(line -> {
            String start = lines.isEmpty() ? label : "";
            lines.add(start + " ".repeat(LABEL_WIDTH - start.length()) + line.group());
        });
        return lines;
    }
}
