package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Formats a counterexample for the terminal, in lines of at most {@code Wrap.WIDTH} characters. */
public final class CexText {
    private static final int DIFFERENCES_SHOWN = 6;

    private static final int FIELD_NAME_WIDTH = 10;

    private final Counterexample cex;
    private final RecordedRun recording;

    private final FailureMarks marks;

    private final Colours colours;
    private final List<String> lines = new ArrayList<>();

    private CexText(Counterexample cex, RecordedRun recording, Colours colours) {
        this.cex = cex;
        this.recording = recording;
        this.marks = FailureMarks.of(cex, recording);
        this.colours = colours;
    }

    public static List<String> lines(Counterexample cex, RecordedRun recording, Colours colours) {
        CexText text = new CexText(cex, recording, colours);
        text.addInErrorColour(FailureSentence.of(cex, recording));
        // An untitled file has a generated title and description, which add nothing to the sentence above.
        if (!cex.isUntitled()) {
            text.addHeading(cex.title());
            cex.description().forEach(text::addIndented);
        }
        text.lines.add("");
        text.addStepsAndFailure();
        String warning = CexFacts.replayWarning(cex.divergence(), recording);
        if (!warning.isEmpty()) {
            text.addInErrorColour(warning);
        }
        if (!cex.why().isEmpty()) {
            text.lines.addAll(Wrap.words("why: ", cex.why()));
        }
        text.addHeading("State changes by step");
        text.lines.addAll(ObjectTimelines.lines(recording, text.marks));
        CexFacts.explanationsOfBrokenRules(cex).forEach((rule, explanation) -> {
            text.addHeading("The rule " + rule);
            explanation.forEach(text::addIndented);
        });
        text.lines.add("");
        CexFacts.footerFields(cex).forEach(text::addField);
        return text.lines;
    }

    /** The caller prints the {@link FailureSentence} first. */
    public static List<String> steps(Counterexample cex, RecordedRun recording) {
        CexText text = new CexText(cex, recording, Colours.PLAIN);
        text.addStepsAndFailure();
        return text.lines;
    }

    private void addStepsAndFailure() {
        lines.addAll(StepsText.lines(cex, recording));
        lines.add("");
        addBrokenProperties(cex.divergence());
        addDifferences(marks.findingsAt(cex.steps().size()));
        addDifferences(CexFacts.differencesToList(cex.divergence(), recording));
        FailureSentence.ofLaterHarm(cex, recording).ifPresent(harm -> {
            lines.addAll(wrapWithHangingIndent(harm));
            addDifferences(marks.findingsAt(recording.lastStep()));
        });
    }

    private void addBrokenProperties(Divergence divergence) {
        String step = "step " + divergence.step();
        Map<String, String> sentences = CexFacts.statementsOfBrokenProperties(cex);
        List<String> broken = divergence.broken();
        if (!broken.isEmpty()) {
            String firstBroken = broken.get(0);
            // Only a built-in property has a sentence that states it.
            String sentence = sentences.get(firstBroken);
            lines.addAll(
                    wrapWithHangingIndent(step + " breaks " + firstBroken + (sentence == null ? "" : ": " + sentence)));
        }
        if (broken.size() > 1) {
            lines.addAll(
                    wrapWithHangingIndent("it also breaks " + String.join(", ", broken.subList(1, broken.size()))));
        }
    }

    private void addDifferences(List<Difference> differences) {
        differences.stream()
                .limit(DIFFERENCES_SHOWN)
                .forEach(difference -> lines.addAll(wrapWithHangingIndent(describe(difference))));
        if (differences.size() > DIFFERENCES_SHOWN) {
            lines.add("... " + Phrases.count(differences.size() - DIFFERENCES_SHOWN, "more difference"));
        }
    }

    /** An entry that only explains another difference has no expected value. */
    private static String describe(Difference difference) {
        if (difference.isContext()) {
            return difference.path() + ": " + difference.impl();
        }
        return difference.path() + ": found " + difference.impl() + ", expected " + difference.spec();
    }

    private static List<String> wrapWithHangingIndent(String text) {
        List<String> wrapped = new ArrayList<>(Wrap.words("  ", text));
        wrapped.set(0, wrapped.get(0).strip());
        return wrapped;
    }

    private void addIndented(String text) {
        lines.addAll(Wrap.words("  ", text));
    }

    private void addInErrorColour(String text) {
        Wrap.words("", text).forEach(line -> lines.add(colours.bad(line)));
    }

    private void addHeading(String text) {
        lines.add("");
        Wrap.words("", text).forEach(line -> lines.add(colours.strong(line)));
    }

    private void addField(String name, String value) {
        lines.addAll(Wrap.words(pad(name, FIELD_NAME_WIDTH), value));
    }

    static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
