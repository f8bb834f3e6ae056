package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import dev.pagetwin.checker.reviews.report.PoliciesReport;
import dev.pagetwin.checker.reviews.report.ReviewReport;
import dev.pagetwin.checker.reviews.report.TagStorageReport;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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

    /** Leaves out the alternatives: other designs, which are expected to have no bugs. */
    @Option(names = "--posted", description = "Check only the series and its proposed fixes.")
    private boolean withoutAlternatives;

    @Mixin
    private PolicyOptions policies = new PolicyOptions();

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    /** @throws BadInput if the series is unknown, an option does not apply, or {@code --out} is not writable */
    @Override
    public Integer call() {
        boolean comparesPolicies = policies.isRequestedFor(seriesName);
        if (!comparesPolicies) {
            rejectOptions("without --policies", "--pages", "--ratio", "--block", "--ticks", "--seed");
        }
        boolean isTagStorage = seriesName.equals(BlockReservation.NAME);
        if (!isTagStorage) {
            return reviewSeries();
        }
        rejectOptions("with " + seriesName + ", which has no other designs to leave out", "--posted");
        return comparesPolicies ? comparePolicies() : reviewTagStorage();
    }

    private int reviewSeries() {
        Review fullReview = Review.named(seriesName);
        if (fullReview == null) {
            List<String> known = Names.seriesNames();
            throw BadInput.unknown("review", seriesName, "one of " + String.join(", ", known), known, "help review");
        }
        Review review = withoutAlternatives ? fullReview.withoutAlternatives() : fullReview;
        requireWritableOutput();
        stopGracefullyOnSignal();
        ReviewReport report;
        try (ReviewSession session = new ReviewSession(this, out, json)) {
            report = new SeriesReview(review, session).run();
        }
        return printVerdict(report::json, report.sentence(), report.verdict());
    }

    private int reviewTagStorage() {
        requireWritableOutput();
        stopGracefullyOnSignal();
        TagStorageReport report;
        try (ReviewSession session = new ReviewSession(this, out, json)) {
            report = TagStorageReview.answerQuestions(session);
        }
        return printVerdict(report::json, report.sentence(), report.verdict());
    }

    private int comparePolicies() {
        rejectOptions("with --policies", "--out");
        stopGracefullyOnSignal();
        WorkloadSize size = policies.size();
        PoliciesReport report;
        try (ReviewSession session = new ReviewSession(this, out, json)) {
            report = TagStorageReview.comparePolicies(session, size, policies.seed());
        }
        return printVerdict(report::json, report.sentence(), report.verdict());
    }

    private void requireWritableOutput() {
        if (out != null) {
            Output.checkWritable(out);
        }
    }

    private int printVerdict(Supplier<Record> jsonReport, String sentence, Verdict verdict) {
        if (json) {
            printJson(jsonReport.get());
        } else {
            if (!root().quiet()) {
                out().println();
            }
            printVerdictLine(verdict, verdict + ": " + sentence);
        }
        return verdict.exitCode();
    }
}
