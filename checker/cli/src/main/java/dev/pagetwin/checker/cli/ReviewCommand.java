package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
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
import java.util.Objects;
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

    static final class PolicyOptions {
        @Option(
                names = "--policies",
                description =
                        "For tag-storage, run the same programs under each policy that was proposed, and compare.")
        private boolean policies;

        @Option(
                names = "--pages",
                paramLabel = "N",
                converter = Converters.Count.class,
                description = "With --policies, data pages, 32 to 1048576 (4 GiB). Up to 768, each step is verified. "
                        + "Default: 128.")
        private int pages = WorkloadSize.DEFAULT_PAGES;

        @Option(
                names = "--ratio",
                paramLabel = "N",
                converter = Converters.Count.class,
                description = "With --policies, data pages whose tags are in one page, 4 to 32. "
                        + "Default: 8 up to 768 pages, else the hardware's 32.")
        private @Nullable Integer ratio;

        @Option(
                names = "--block",
                paramLabel = "N",
                converter = Converters.Count.class,
                description = "With --policies, tag storage pages per block, 1 to 4. Default: 1.")
        private int block = 1;

        /** In each tick, a process takes one random action. */
        @Option(
                names = "--ticks",
                paramLabel = "N",
                converter = Converters.Count.class,
                description = "With --policies, workload length, 1 to 100000000. Default: one for each page.")
        private @Nullable Integer ticks;

        @Option(
                names = "--seed",
                paramLabel = "N",
                converter = Converters.Seed.class,
                description = "With --policies, the random seed. Default: 0.")
        private long seed;

        /** @throws BadInput if {@code --policies} was given, but the series is not {@code tag-storage} */
        boolean isRequestedFor(String review) {
            boolean isTagStorage = review.equals(BlockReservation.NAME);
            if (policies && !isTagStorage) {
                throw new BadInput("--policies: is only for review " + BlockReservation.NAME);
            }
            return policies;
        }

        WorkloadSize size() {
            try {
                return new WorkloadSize(
                        pages,
                        Objects.requireNonNullElse(ratio, WorkloadSize.defaultRatio(pages)),
                        block,
                        Objects.requireNonNullElse(ticks, pages));
            } catch (IllegalArgumentException e) {
                // The message begins with the option's name, as in "block=5 is not 1 to 4".
                throw new BadInput("review: --" + e.getMessage());
            }
        }

        long seed() {
            return seed;
        }
    }
}
