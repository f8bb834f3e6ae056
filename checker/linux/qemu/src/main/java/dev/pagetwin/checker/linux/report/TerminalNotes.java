package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Selects the notes that the terminal shows, depending on the verdict. */
final class TerminalNotes {
    private static final Set<Topic> UNTESTED_TOPICS =
            Set.of(Topic.UNTESTED, Topic.SKIPPED, Topic.UNCOUNTED, Topic.LAYOUT, Topic.LEFT_OUT);

    private TerminalNotes() {}

    static List<Note> afterPatchPassed(List<Note> notes) {
        return notes.stream()
                .filter(note -> note.relevance() == Relevance.THIS_RUN)
                .toList();
    }

    /** The notes on what was tested tell what a PASS is worth, and here would only push the bug off the screen. */
    static List<Note> afterNewFailure(List<Note> notes) {
        List<Note> shown = new ArrayList<>(notes);
        shown.removeIf(note -> note.topic() == Topic.TESTED || UNTESTED_TOPICS.contains(note.topic()));
        long untestedNotes = notes.stream()
                .filter(note -> UNTESTED_TOPICS.contains(note.topic()))
                .map(Note::text)
                .distinct()
                .count();
        if (untestedNotes > 0) {
            String text = Phrases.count(untestedNotes, "note") + " on what was skipped, in the complete report";
            shown.add(new Note(Topic.LEFT_OUT, text, Relevance.THIS_RUN));
        }
        return shown;
    }
}
