package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.CopyRace;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.report.PoliciesReport;
import dev.pagetwin.checker.reviews.report.ReviewReport;
import dev.pagetwin.checker.reviews.report.TagStorageReport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code pagetwin review}: answers the questions that reviewers asked about a Linux patch series, using a model of that
 * series. A question asks whether something can go wrong. The answer is either a counterexample, which is a run in
 * which it does go wrong, or a search that has found no such run. Each answer is printed as soon as it is known.
 *
 * <p>The command has three modes:
 * <ul>
 *   <li>{@link #reviewSeries}: most series have a {@link Review}, which lists the questions and the <em>designs</em>. A
 *       design is a Java implementation of the series as posted, of a fix that a reviewer proposed, or of an
 *       alternative that is expected to have no bugs.
 *   <li>{@link #reviewTagStorage}: the series {@code tag-storage} lends out the RAM that holds arm64's memory tags.
 *       When a page gets tags, the series must reserve the blocks of that RAM that the page needs. This mode checks
 *       that it reserves the right blocks, and searches a race of mprotect with migration.
 *   <li>{@link #comparePolicies}: {@code review tag-storage --policies} compares policies for allocating pages and
 *       their tag storage, by simulating each policy on the same workloads.
 * </ul>
 */
@CommandLine.Command(
        name = "review",
        header = "Answer reviewers' questions about a modelled patch series.",
        description = "Prints each answer as soon as it is known. A question is answered by its committed "
                + "counterexample, or else by a search. The alternative designs are checked exhaustively. For tag-storage, compares the tag blocks needed with "
                + "those reserved and races mprotect with migration, "
                + "or compares allocation policies.",
        footer = {
            "",
            "Examples:",
            "  pagetwin review adi --out answers",
            "  pagetwin review tag-storage --policies --seed 1"
        })
final class ReviewCommand extends Command {
    @Parameters(
            paramLabel = "SERIES",
            arity = "1",
            completionCandidates = Names.OfSeries.class,
            description = "The patch series: adi, mte-2020, contpte or tag-storage.")
    private String seriesName = "";

    @Option(names = "--out", paramLabel = "DIR", description = "Write the counterexample of each question here.")
    private @Nullable Path out;

    @Option(names = "--posted", description = "Check only the series and its proposed fixes.")
    private boolean posted;

    @Mixin
    private PolicyOptions policies = new PolicyOptions();

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    /** @throws BadInput if the series is unknown, an option does not apply, or a file cannot be written */
    @Override
    public Integer call() {
        boolean comparesPolicies = policies.isRequestedFor(seriesName);
        if (!comparesPolicies) {
            rejectOptions(/* mode= */ "without --policies", "--pages", "--ratio", "--block", "--ticks", "--seed");
        }
        boolean isTagStorage = seriesName.equals(BlockReservation.NAME);
        return isTagStorage ? reviewTagStorage() : reviewSeries();
    }

    /** Answers the reviewers' questions about any series but tag-storage, and returns the exit code. */
    private int reviewSeries() {
        Review fullReview = Review.named(seriesName);
        if (fullReview == null) {
            List<String> known = Names.seriesNames();
            throw BadInput.unknown("review", seriesName, "one of " + String.join(", ", known), known, "help review");
        }
        Review review = posted ? fullReview.withoutAlternatives() : fullReview;
        if (out != null) {
            Output.checkWritable(out);
        }
        stopGracefullyOnSignal();
        ReviewReport report;
        try (ProgressReporter reporter = progressReporter("review")) {
            report = answerAndPrint(review, reporter);
        }
        return printVerdict(report::json, report.sentence(), report.verdict());
    }

    /** Runs {@code review tag-storage}, and returns the exit code. */
    private int reviewTagStorage() {
        rejectOptions(/* mode= */ "with " + seriesName + ", which has no other designs to leave out", "--posted");
        if (policies.isRequestedFor(seriesName)) {
            rejectOptions(/* mode= */ "with --policies", "--out");
            return comparePolicies();
        }
        if (out != null) {
            Output.checkWritable(out);
        }
        stopGracefullyOnSignal();
        List<BlockReservation.Question> questions = BlockReservation.questions();
        // The table that compares the tag blocks that are needed with the blocks that are reserved.
        List<BlockReservation.Row> grid = BlockReservation.grid();
        // The first part is about these blocks, and needs no search. To print it at once, build a provisional report.
        TagStorageReport report =
                new TagStorageReport(questions, grid, /* race= */ List.of(), /* interrupted= */ false);
        try (ProgressReporter reporter = progressReporter("review")) {
            printPart(report.reservationLines(colours()), reporter);
            // The second part is about a race: mprotect enables tags on a page while the page migrates to a frame
            // without tag storage. There are several ways to handle this race, and each gets its own search.
            List<CopyRace> race = CopyRace.checkAllHandlings(newAnswers(reporter));
            race.forEach(row -> writeCounterexample(row.answer()));
            report = new TagStorageReport(questions, grid, race, /* interrupted= */ stop().shouldStop());
            printPart(report.raceLines(colours()), reporter);
        }
        return printVerdict(report::json, report.sentence(), report.verdict());
    }

    /** Runs {@code review tag-storage --policies}, and returns the exit code. */
    private int comparePolicies() {
        stopGracefullyOnSignal();
        // To print the introduction at once, build a provisional report without results.
        PoliciesReport report = new PoliciesReport(new PolicyComparison(policies.size(), policies.seed(), List.of()));
        try (ProgressReporter reporter = progressReporter("review")) {
            printPart(report.introduction(), reporter);
            // Run the simulations. The lambda prints the results of each workload as soon as they are known.
            report = new PoliciesReport(PolicyComparison.runAll(
                    policies.size(),
                    policies.seed(),
                    reporter,
                    stop(),
                    (workload, resultsSoFar) ->
                            printPart(new PoliciesReport(resultsSoFar).lines(workload, colours()), reporter)));
            printPart(report.legend(colours()), reporter);
        }
        return printVerdict(report::json, report.sentence(), report.verdict());
    }

    /**
     * Prints a part of the text report immediately, after erasing the progress line. Prints nothing with {@code --json}
     * or {@code --quiet}.
     */
    private void printPart(List<String> lines, ProgressReporter reporter) {
        if (!json && !root().quiet()) {
            reporter.clear();
            print(lines);
            out().flush();
        }
    }

    /** Prints the JSON report or the last line, and returns the exit code. */
    private int printVerdict(Supplier<Record> document, String sentence, Verdict verdict) {
        if (json) {
            printJson(document.get());
        } else {
            if (!root().quiet()) {
                out().println();
            }
            printVerdictLine(verdict, verdict + ": " + sentence);
        }
        return verdict.exitCode();
    }

    /**
     * Checks and prints the designs in this order: the series as posted, each fix that reviewers proposed, and each
     * alternative design.
     */
    private ReviewReport answerAndPrint(Review review, ProgressReporter reporter) {
        ReviewAnswerer answers = newAnswers(reporter);
        printPart(List.of(colours().strong(review.postedSeries().name() + ", as posted:")), reporter);
        // The lambda is called for each question (a "concern"), as soon as its answer is known.
        List<Answer> seriesAnswers = answers.answerAll(review, review.postedSeries(), (concern, answer) -> {
            writeCounterexample(answer);
            printAnswer(concern.question(), answer, reporter);
        });
        // A search stops at the first bug. So some questions are answered on a copy of the series in which the known
        // bugs are fixed. Print a footnote that says which.
        List<String> footnote = ReviewReport.fixedSeriesFootnote(review, /* pass= */ "PASS");
        printUnlessInterrupted(footnote, reporter);
        List<List<Answer>> proposals = new ArrayList<>();
        for (Design design : review.proposals()) {
            printUnlessInterrupted(
                    List.of("", colours().strong(design.name() + ", proposed in the review:")), reporter);
            proposals.add(answers.answerAll(
                    review, design, (concern, answer) -> printAnswer(concern.question(), answer, reporter)));
        }
        // An alternative is not asked the questions one by one. Each question belongs to a preset (a named size of the
        // model), and the alternative is searched for any failure in each of these presets.
        List<List<Answer>> alternatives = new ArrayList<>();
        for (Design design : review.alternatives()) {
            printUnlessInterrupted(
                    List.of("", colours().strong(design.name() + ", in the presets of these questions:")), reporter);
            alternatives.add(answers.checkAlternative(
                    review, design, answer -> printAnswer(answer.preset().name(), answer, reporter)));
        }
        return new ReviewReport(review, seriesAnswers, proposals, alternatives, stop().shouldStop());
    }

    /** Prints the answer to one question, or the result for one preset. */
    private void printAnswer(String subject, Answer answer, ProgressReporter reporter) {
        // A search that Ctrl-C cut short has no answer to print. The verdict line counts such questions.
        boolean isConclusive = answer.counterexample() != null || answer.isComplete();
        if (!stop().shouldStop() || isConclusive) {
            printPart(ReviewReport.answerLines(subject, answer, colours()), reporter);
        }
    }

    private void printUnlessInterrupted(List<String> lines, ProgressReporter reporter) {
        if (!stop().shouldStop()) {
            printPart(lines, reporter);
        }
    }

    /**
     * Creates the object that answers questions. It uses a counterexample from the repository, or else calls
     * {@link #explore}.
     */
    private ReviewAnswerer newAnswers(ProgressReporter reporter) {
        return new ReviewAnswerer(question -> explore(question, reporter), stop());
    }

    /** Answers a question by exhaustive search. */
    private ExplorationResult explore(ExplorationSettings question, Progress reporter) {
        String presetName = question.preset().name();
        Options options = Options.defaults()
                .withStop(stop())
                .withObserver(progress -> Explorer.showProgress(presetName, progress, reporter));
        return Exploration.run(question, options);
    }

    /** Writes the answer's counterexample, if it has one and {@code --out} is given. */
    private void writeCounterexample(Answer answer) {
        Counterexample cex = answer.counterexample();
        if (cex != null && out != null) {
            tryWriteCounterexample(out.resolve(cex.id() + Counterexamples.EXTENSION), cex, json);
        }
    }
}
