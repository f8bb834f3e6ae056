package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The JSON form of a {@link PoliciesReport}. The names of the records' components are the JSON keys.
 * {@code @Json.Inline} puts the entries of a component directly into the enclosing object.
 */
final class PoliciesJson {
    private PoliciesJson() {}

    static Record document(PoliciesReport report) {
        PolicyComparison comparison = report.comparison();
        return new Document(
                "review",
                BlockReservation.NAME,
                report.verdict().name().toLowerCase(Locale.ROOT),
                comparison.seed(),
                SizeJson.of(comparison.size()),
                report.modelDescription(),
                comparison.steps(),
                comparison.rows().stream().map(RowJson::of).toList());
    }

    private record Document(
            String command,
            String review,
            String verdict,
            long seed,
            SizeJson size,
            String model,
            long steps,
            List<RowJson> rows) {}

    private record SizeJson(int pages, int tagPages, int ratio, int block, int programs, int ticks) {
        static SizeJson of(WorkloadSize size) {
            return new SizeJson(
                    size.dataPages(),
                    size.tagPages(),
                    size.ratio(),
                    size.pagesPerBlock(),
                    WorkloadSize.PROGRAMS,
                    size.ticks());
        }
    }

    private record RowJson(
            String workload,
            String policy,
            String how,
            long steps,
            String answer,
            @Nullable String divergence,
            @Json.Inline @Nullable MetricsJson metrics) {
        static RowJson of(PolicyMeasurement row) {
            boolean foundBug = !row.passed();
            Verdict verdict = ModelVerdicts.judge(new Reviewed(foundBug, /* complete= */ true))
                    .verdict();
            return new RowJson(
                    row.workload().text(),
                    row.policy(),
                    row.description(),
                    row.steps(),
                    verdict.name(),
                    row.passed() ? null : PoliciesReport.verdictText(row),
                    row.passed() ? MetricsJson.of(row) : null);
        }
    }

    /**
     * The figures of the text's tables. In addition, {@code data} is the share of tag storage that holds data, and
     * {@code tagged} counts the pages that became tagged. {@code moved} is a total here. "Asked" counts allocations,
     * and "refused" counts the allocations that failed.
     */
    private record MetricsJson(
            double idle,
            double kept,
            double data,
            long moved,
            long tagged,
            long askedTagged,
            long refusedTagged,
            long askedData,
            long refusedData,
            long looked,
            long tries,
            long waits,
            long signals) {
        static MetricsJson of(PolicyMeasurement row) {
            return new MetricsJson(
                    rounded(row.idleFraction()),
                    rounded(row.unavailableFraction()),
                    rounded(row.dataFraction()),
                    row.migratedPages(),
                    row.taggedPages(),
                    row.taggedAllocations(),
                    row.failedTaggedAllocations(),
                    row.untaggedAllocations(),
                    row.failedUntaggedAllocations(),
                    row.maxFramesScanned(),
                    row.maxClaimAttempts(),
                    row.storageFaults(),
                    row.signals());
        }
    }

    /** Rounds to four decimal places. */
    private static double rounded(double share) {
        return Math.round(share * 10_000) / 10_000.0;
    }
}
