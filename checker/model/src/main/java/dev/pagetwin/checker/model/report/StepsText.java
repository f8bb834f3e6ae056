package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Formats the steps of a failure, each with its meaning in words. The later steps of a call are indented. */
public final class StepsText {
    /** Without this limit, one long step would push all meanings far to the right. */
    private static final int MAX_MEANING_COLUMN = 52;

    private static final int MIN_SPACES = 2;

    private static final String NESTED = "  ";

    private final Counterexample cex;
    private final RecordedRun recording;
    private final int numberWidth;

    private final List<String> lines = new ArrayList<>();

    private StepsText(Counterexample cex, RecordedRun recording) {
        this.cex = cex;
        this.recording = recording;
        this.numberWidth = String.valueOf(recording.steps().size()).length();
    }

    public static List<String> lines(Counterexample cex, RecordedRun recording) {
        StepsText text = new StepsText(cex, recording);
        List<RecordedStep> shown = recording.stepsToPrint();
        text.addSteps(shown);
        text.addLegend(shown);
        CexFacts.noteOnLaterSteps(recording).ifPresent(note -> text.lines.addAll(Wrap.words("  ", note)));
        text.addNoteOnOmittedSteps();
        return text.lines;
    }

    private void addSteps(List<RecordedStep> shown) {
        int meaningColumn = meaningColumn(shown);
        String indent = " ".repeat(numberWidth + 4);
        RecordedStep above = null;
        for (RecordedStep step : shown) {
            int omitted = step.number() - (above == null ? 0 : above.number()) - 1;
            if (omitted > 0) {
                lines.add(indent + "... " + Phrases.count(omitted, "step"));
            }
            recording.remarksAbove(step, above).forEach(remark -> lines.add(indent + remark));
            addStep(step, meaningColumn);
            TracedStep calls = step.calls();
            if (calls != null) {
                lines.addAll(HookText.lines(indent + NESTED, calls, recording.focus(), cex.divergence(), fails(step)));
            }
            above = step;
        }
    }

    private int meaningColumn(List<RecordedStep> shown) {
        int column = MIN_SPACES;
        for (RecordedStep step : shown) {
            int needed = margin(step).length() + text(step).length() + MIN_SPACES;
            if (needed <= MAX_MEANING_COLUMN) {
                column = Math.max(column, needed);
            }
        }
        return column;
    }

    private void addStep(RecordedStep step, int meaningColumn) {
        List<String> stepLines = Wrap.words(margin(step), text(step));
        int last = stepLines.size() - 1;
        String lastLine = stepLines.get(last);
        lines.addAll(stepLines.subList(0, last));
        boolean fitsBeside = lastLine.length() + MIN_SPACES <= meaningColumn;
        if (fitsBeside) {
            lines.addAll(Wrap.words(CexText.pad(lastLine, meaningColumn), step.meaning()));
        } else {
            lines.add(lastLine);
            lines.addAll(Wrap.words(CexText.pad("", meaningColumn), step.meaning()));
        }
    }

    private boolean fails(RecordedStep step) {
        return step.number() == cex.steps().size();
    }

    private String margin(RecordedStep step) {
        String number = String.valueOf(step.number());
        String alignment = " ".repeat(numberWidth - number.length());
        return (fails(step) ? "> " : "  ") + alignment + number + "  " + (step.continuesCall() ? NESTED : "");
    }

    private static String text(RecordedStep step) {
        String result = step.resultText();
        return OpText.brief(step.op()) + (result.isEmpty() ? "" : " = " + result);
    }

    private void addLegend(List<RecordedStep> shown) {
        Bounds bounds = cex.bounds();
        Set<Id> used = new HashSet<>();
        shown.forEach(step -> used.addAll(OpText.ids(step.op())));
        List<String> clauses = new ArrayList<>();
        addLegendClause(clauses, used, bounds.mmIds(), "a process", "processes");
        addLegendClause(clauses, used, bounds.vaIds(), "a virtual page", "virtual pages");
        addLegendClause(clauses, used, bounds.pfns(), "a page frame", "page frames");
        addLegendClause(clauses, used, bounds.slotIds(), "a swap slot", "swap slots");
        addLegendClause(clauses, used, bounds.offsetIds(), "a page of the shared file", "pages of the shared file");
        if (bounds.cont() > 0) {
            clauses.add("a contpte block has " + bounds.cont() + " PTEs");
        }
        if (clauses.isEmpty()) {
            return;
        }
        List<String> punctuated = new ArrayList<>();
        for (int i = 0; i < clauses.size(); i++) {
            punctuated.add(clauses.get(i) + (i == clauses.size() - 1 ? "." : ";"));
        }
        lines.add("");
        lines.addAll(Wrap.pieces("  ", punctuated, /* gap= */ " "));
    }

    private static void addLegendClause(
            List<String> clauses, Set<Id> used, List<? extends Id> idsOfKind, String singular, String plural) {
        List<String> symbols =
                idsOfKind.stream().filter(used::contains).map(Id::symbol).toList();
        if (!symbols.isEmpty()) {
            clauses.add(String.join(", ", symbols) + (symbols.size() == 1 ? " is " + singular : " are " + plural));
        }
    }

    private void addNoteOnOmittedSteps() {
        ReportFocus focus = recording.focus();
        int shownSteps = focus.steps().size();
        int stepsOfRun = cex.steps().size();
        if (shownSteps >= stepsOfRun) {
            return;
        }
        String selection = "the last of the run";
        if (!focus.suspectSymbols().isEmpty()) {
            selection += ", and the last about " + String.join(", ", focus.suspectSymbols());
        }
        String count = shownSteps + " of " + Phrases.count(stepsOfRun, "step");
        lines.addAll(Wrap.words("  ", "Shown are " + count + ": " + selection + ". The file has them all."));
    }
}
