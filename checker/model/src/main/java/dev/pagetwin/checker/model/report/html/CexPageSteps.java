package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.report.CexFacts;
import dev.pagetwin.checker.model.report.HookText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.RecordedStep;
import dev.pagetwin.checker.model.report.html.SourceExcerpts.Piece;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds the list of steps for {@link CexPage}, as values of its template. */
final class CexPageSteps {
    private record HookRow(boolean nested, boolean isGap, String text, List<Piece> place) {}

    private final RecordedRun recording;

    private final SourceExcerpts sources;

    private final List<Map<String, Object>> steps = new ArrayList<>();

    CexPageSteps(RecordedRun recording, SourceExcerpts sources) {
        this.recording = recording;
        this.sources = sources;
    }

    /** {@code failingNumber} is 0 if the run passes. */
    void addSteps(int failingNumber) {
        RecordedStep above = null;
        for (RecordedStep step : recording.steps()) {
            Map<String, Object> values = valuesOf(step, /* fails= */ step.number() == failingNumber);
            values.put("above", recording.remarksAbove(step, above));
            steps.add(values);
            above = step;
        }
    }

    /** Step numbers start at 1. */
    void setRemark(int number, String remark) {
        steps.get(number - 1).put("remark", remark);
    }

    void setHarm(int number, String sentence, List<Difference> findings) {
        steps.get(number - 1).putAll(Map.of("harm", sentence, "findings", findings));
    }

    List<Map<String, Object>> templateValues() {
        return steps;
    }

    /** An empty text is not shown. */
    private Map<String, Object> valuesOf(RecordedStep step, boolean fails) {
        Op op = step.op();
        TracedStep calls = step.calls();
        boolean isAfterFailure = step.phase() != RecordedStep.Phase.CHECKED && step.expected() != null;
        Map<String, Object> values = new HashMap<>();
        values.put("n", step.number());
        values.put("line", OpText.of(op));
        values.put("op", Ops.kindOf(op).name());
        values.put("args", OpText.briefArgs(op));
        values.put("phrase", step.meaning());
        values.put("function", Ops.kindOf(op).kernelFunction());
        values.put("result", step.foundText());
        values.put("expectedResult", step.expectedText());
        values.put("continuesCall", step.continuesCall());
        values.put("remark", "");
        values.put("harm", "");
        values.put(
                "afterFailure",
                isAfterFailure ? CexFacts.noteOnLaterSteps(recording).orElse("") : "");
        values.put("fails", fails);
        values.put("isRecorded", calls != null);
        values.put("hooks", calls == null ? List.of() : hookRows(calls, fails));
        return values;
    }

    private List<HookRow> hookRows(TracedStep calls, boolean fails) {
        List<HookRow> hooks = new ArrayList<>();
        for (HookText.Row row : HookText.rows(calls, recording.focus(), recording.divergence(), fails)) {
            // Only a place in the user's own code becomes a link.
            List<Piece> place = row.byUser() ? sources.splitIntoLinks(row.place()) : List.of(Piece.plain(row.place()));
            hooks.add(new HookRow(row.nested(), row.isGap(), row.text(), place));
        }
        return hooks;
    }
}
