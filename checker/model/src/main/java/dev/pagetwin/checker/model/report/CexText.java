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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Formats a counterexample ({@code cex}), which is a stored failing run, for the terminal. Lines have at most
 * {@value Wrap#WIDTH} characters. The output of {@code pagetwin show} has, in this order:
 *
 * <ol>
 *   <li>one sentence that says what has failed ({@link FailureSentence}), and the counterexample's title and
 *       description;
 *   <li>the steps ({@link StepsText}), the invariants and rules that the last step breaks, and the fields in which the
 *       implementation then differs from the specification;
 *   <li>the changes of each page, PTE, swap slot and so on, step by step ({@link ObjectTimelines});
 *   <li>for each broken hardware rule (a rule about events such as PTE writes and TLB flushes), why it matters;
 *   <li>the name of the implementation, and the size of the machine.
 * </ol>
 *
 * <p>The counterexample is replayed for the report, and a {@link RecordedRun} holds the states of that replay. A
 * {@link Divergence} describes a failure. {@link CexFacts} supplies the pieces that the HTML page shows too.
 */
public final class CexText {
    /** A report lists this many differences, and counts the others. */
    private static final int DIFFERENCES_SHOWN = 6;

    /** The width of the column of names, such as "design" and "machine", at the end of the output. */
    private static final int FIELD_NAME_WIDTH = 10;

    private final Counterexample cex;
    private final Colours colours;
    private final List<String> lines = new ArrayList<>();

    private CexText(Counterexample cex, Colours colours) {
        this.cex = cex;
        this.colours = colours;
    }

    /** The whole of a counterexample: its description, the failure, the steps, the state changes and the machine. */
    public static List<String> lines(Counterexample cex, RecordedRun recording, Colours colours) {
        CexText text = new CexText(cex, colours);
        text.addInErrorColour(FailureSentence.of(cex));
        // An untitled file has a generated title and description, which add nothing to the sentence above.
        if (!cex.isUntitled()) {
            text.addHeading(cex.title());
            cex.description().forEach(text::addIndented);
        }
        text.lines.add("");
        text.addStepsAndFailure(recording);
        text.addReplayWarning(recording.divergence());
        // why() is the root cause, if the counterexample's file gives one.
        if (!cex.why().isEmpty()) {
            text.lines.addAll(Wrap.words("why: ", cex.why()));
        }
        text.addHeading("State changes by step");
        text.lines.addAll(ObjectTimelines.lines(recording));
        CexFacts.explanationsOfBrokenRules(cex).forEach((rule, explanation) -> {
            text.addHeading("The rule " + rule);
            explanation.forEach(text::addIndented);
        });
        text.lines.add("");
        CexFacts.footerFields(cex).forEach(text::addField);
        return text.lines;
    }

    /**
     * The steps of a failure, and what is wrong after the last step. The caller prints the {@link FailureSentence}
     * first.
     */
    public static List<String> steps(Counterexample cex, RecordedRun recording) {
        CexText text = new CexText(cex, Colours.PLAIN);
        text.addStepsAndFailure(recording);
        return text.lines;
    }

    private void addStepsAndFailure(RecordedRun recording) {
        lines.addAll(StepsText.lines(cex, recording));
        lines.add("");
        addBrokenProperties(cex.divergence());
        addDifferences(cex.divergence());
    }

    /** States the first broken property (invariant or hardware rule) in full, and only names the others. */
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

    private void addDifferences(Divergence divergence) {
        List<Difference> differences = CexFacts.differencesToList(divergence);
        differences.stream()
                .limit(DIFFERENCES_SHOWN)
                .forEach(difference -> lines.addAll(wrapWithHangingIndent(describe(difference))));
        if (differences.size() > DIFFERENCES_SHOWN) {
            lines.add("... " + Phrases.count(differences.size() - DIFFERENCES_SHOWN, "more difference"));
        }
    }

    /**
     * Formats a difference as one line: its path in the state, the implementation's value, and the specification's
     * value. An entry that only explains another difference has no expected value.
     */
    private static String describe(Difference difference) {
        if (difference.isContext()) {
            return difference.path() + ": " + difference.impl();
        }
        return difference.path() + ": found " + difference.impl() + ", expected " + difference.spec();
    }

    /** Wraps a text, and indents all its lines but the first. */
    private static List<String> wrapWithHangingIndent(String text) {
        List<String> wrapped = new ArrayList<>(Wrap.words("  ", text));
        wrapped.set(0, wrapped.get(0).strip());
        return wrapped;
    }

    /**
     * Adds a warning if the replay has not reproduced the failure that the counterexample records.
     *
     * @param replayed the replay's failure, or null if the replay has passed
     */
    private void addReplayWarning(@Nullable Divergence replayed) {
        Divergence recorded = cex.divergence();
        if (replayed == null || !failsAlike(replayed, recorded)) {
            String outcome =
                    replayed == null ? "the implementation matches the specification" : "it " + replayed.summary();
            addInErrorColour("On replay, " + outcome + ".");
        }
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

    /** Whether two failures are at the same step, and of the same kind, such as a crash. */
    private static boolean failsAlike(Divergence replayed, Divergence recorded) {
        return replayed.step() == recorded.step() && replayed.failure() == recorded.failure();
    }

    private void addField(String name, String value) {
        lines.addAll(Wrap.words(pad(name, FIELD_NAME_WIDTH), value));
    }

    /** Appends spaces up to this width. */
    static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
