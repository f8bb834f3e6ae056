package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import dev.pagetwin.checker.reviews.Answers.Answer;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of reviewing a patch series.
 *
 * @param series the result for each review question, for the series as posted
 * @param proposals for each proposed fix, the result for each question
 * @param others for each alternative design, the result for each preset
 * @param interrupted whether the review was interrupted
 */
public record ReviewReport(
        Review review,
        List<Answer> series,
        List<List<Answer>> proposals,
        List<List<Answer>> others,
        boolean interrupted) {
    /**
     * FAIL if any counterexample was found for the series or an alternative; INCONCLUSIVE if a search was cut short.
     */
    public Verdict verdict() {
        List<Answer> answers = Stream.concat(series.stream(), others.stream().flatMap(List::stream))
                .toList();
        boolean foundBug = answers.stream().anyMatch(answer -> answer.counterexample() != null);
        boolean complete = !interrupted && answers.stream().allMatch(Answer::complete);
        return ModelVerdicts.judge(new Reviewed(foundBug, complete)).verdict();
    }

    /** A row for each question, then one for each other design and preset. */
    public List<String> lines(Colours colours) {
        List<String> headings =
                new ArrayList<>(List.of("question", review.series().name(), ">steps"));
        proposals.forEach(answers -> headings.add(answers.get(0).design().name()));
        others.forEach(answers -> headings.add(answers.get(0).design().name()));
        Table table = new Table(headings.toArray(String[]::new));
        for (int i = 0; i < review.concerns().size(); i++) {
            Concern concern = review.concerns().get(i);
            Counterexample cex = series.get(i).counterexample();
            List<Object> cells = new ArrayList<>();
            cells.add(concern.question());
            cells.add(word(series.get(i)));
            cells.add(cex == null ? "-" : (Object) cex.steps().size());
            int question = i;
            proposals.forEach(answers -> cells.add(word(answers.get(question))));
            others.forEach(answers -> cells.add(word(at(answers, concern))));
            table.row(cells.toArray());
        }
        List<String> lines = new ArrayList<>(table.lines(colours));
        lines.addAll(inconclusiveReasons());
        lines.add("");
        Table explored = new Table("design", "preset", ">states explored", "");
        List<Answer> whole =
                new ArrayList<>(series.stream().filter(Answer::complete).toList());
        others.forEach(whole::addAll);
        whole.stream()
                .map(answer -> List.<Object>of(
                        answer.design().name(), answer.preset().name(), answer.explored(), word(answer)))
                .distinct()
                .forEach(row -> explored.row(row.toArray()));
        lines.addAll(explored.lines(colours));
        lines.addAll(rest(review, "PASS"));
        return lines;
    }

    /** A line for each design and preset with an INCONCLUSIVE in the table. */
    private List<String> inconclusiveReasons() {
        List<Answer> answers = new ArrayList<>(series);
        proposals.forEach(answers::addAll);
        others.forEach(answers::addAll);
        return answers.stream()
                .filter(answer -> answer.counterexample() == null && !answer.complete())
                .map(answer ->
                        answer.design().name() + " in " + answer.preset().name() + ": " + answer.incompleteBecause())
                .distinct()
                .flatMap(reason -> Wrap.words("", "INCONCLUSIVE for " + reason + ".").stream())
                .toList();
    }

    /** Notes which questions were checked on a fixed variant instead of the series as posted; {@code pass} names their result. */
    public static List<String> rest(Review review, String pass) {
        List<Concern> whole = review.concerns().stream()
                .filter(concern -> concern.bug() == null)
                .toList();
        List<String> rest = whole.stream()
                .filter(concern -> !concern.asPosted())
                .map(Concern::preset)
                .distinct()
                .toList();
        if (rest.isEmpty()) {
            return List.of();
        }
        boolean noneAsPosted = whole.stream().noneMatch(Concern::asPosted);
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(Wrap.words(
                "",
                "Each " + pass + (noneAsPosted ? "" : " in " + String.join(" and ", rest)) + " was obtained with "
                        + review.rest().name()
                        + ", the patch series with its bugs fixed, because a search stops at the first bug."));
        return lines;
    }

    /** The result for the question's preset. */
    private static Answer at(List<Answer> answers, Concern concern) {
        return answers.stream()
                .filter(answer -> answer.preset().name().equals(concern.preset()))
                .findFirst()
                .orElseThrow();
    }

    /** PASS, FAIL or INCONCLUSIVE. */
    public static String word(Answer answer) {
        return ModelVerdicts.judge(new Reviewed(answer.counterexample() != null, answer.complete()))
                .verdict()
                .name();
    }

    /** The summary line. */
    public String sentence() {
        List<String> parts = new ArrayList<>();
        if (interrupted) {
            parts.add("interrupted");
        }
        parts.add(holes(series));
        proposals.forEach(answers -> parts.add(holes(answers)));
        for (List<Answer> answers : others) {
            boolean holds = answers.stream().allMatch(answer -> word(answer).equals("PASS"));
            parts.add(answers.get(0).design().name() + (holds ? " passes all" : " does not pass all"));
        }
        return String.join("; ", parts);
    }

    private static String holes(List<Answer> answers) {
        long holes = answers.stream()
                .filter(answer -> answer.counterexample() != null)
                .count();
        return String.format(
                Locale.ROOT,
                "%s fails %d of %s",
                answers.get(0).design().name(),
                holes,
                Phrases.count(answers.size(), "question"));
    }

    /** The report as JSON. */
    public Record json() {
        return new Document(
                "review",
                review.name(),
                verdict().name().toLowerCase(Locale.ROOT),
                interrupted,
                review.concerns().stream().map(this::json).toList(),
                proposals.stream().flatMap(List::stream).map(AnswerJson::of).toList(),
                others.stream().flatMap(List::stream).map(AnswerJson::of).toList());
    }

    private record Document(
            String command,
            String review,
            String verdict,
            boolean interrupted,
            List<QuestionJson> questions,
            List<AnswerJson> proposals,
            List<AnswerJson> others) {}

    private QuestionJson json(Concern concern) {
        Answer answer = series.get(review.concerns().indexOf(concern));
        return new QuestionJson(AnswerJson.of(answer), concern.question(), concern.property());
    }

    private record QuestionJson(@Json.Inline AnswerJson answer, String question, String property) {}

    /** One answer, with its design, preset and counterexample. */
    public record AnswerJson(
            String design,
            String preset,
            long looked,
            String answer,
            @Nullable CexJson counterexample) {
        public static AnswerJson of(Answer answer) {
            Counterexample cex = answer.counterexample();
            return new AnswerJson(
                    answer.design().name(),
                    answer.preset().name(),
                    answer.explored(),
                    word(answer),
                    cex == null ? null : CexJson.of(cex));
        }
    }
}
