package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The JSON form of a {@link PoliciesReport}, which compares page allocation policies on several simulated workloads.
 * The policies differ in how they lend <em>tag storage</em>, the memory for MTE tags, to data pages.
 *
 * <p>The names of the records' components are the JSON keys. {@code @Json.Inline} puts the entries of a component
 * directly into the enclosing object.
 */
final class PoliciesJson {
    private PoliciesJson() {}

    static Record document(PoliciesReport report) {
        PolicyComparison comparison = report.comparison();
        return new Document(
                /* command= */ "review",
                /* review= */ BlockReservation.NAME,
                report.verdict().name().toLowerCase(Locale.ROOT),
                comparison.seed(),
                SizeJson.of(comparison.size()),
                report.modelDescription(),
                comparison.steps(),
                comparison.rows().stream().map(RowJson::of).toList());
    }

    /**
     * The whole report.
     *
     * @param model a description in words of the machine and its programs
     * @param steps the steps of all runs together
     */
    private record Document(
            String command,
            String review,
            String verdict,
            long seed,
            SizeJson size,
            String model,
            long steps,
            List<RowJson> rows) {}

    /**
     * The size of the simulation.
     *
     * @param pages the data pages
     * @param tagPages the pages of tag storage
     * @param ratio the data pages whose tags fit in one page of tag storage
     * @param block the pages in a block, the unit in which tag storage is reserved
     * @param ticks the length of a run, in random actions of the programs
     */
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

    /**
     * One run: one workload under one policy.
     *
     * @param how the policy's description
     * @param answer the verdict, PASS or FAIL
     * @param divergence how the implementation has differed from the specification; null if the run has passed
     * @param metrics the measurements; null if the run has failed
     */
    private record RowJson(
            String workload,
            String policy,
            String how,
            long steps,
            String answer,
            @Nullable String divergence,
            @Json.Inline @Nullable MetricsJson metrics) {
        static RowJson of(PolicyMeasurement row) {
            return new RowJson(
                    row.workload().text(),
                    row.policy(),
                    row.description(),
                    row.steps(),
                    ReviewVerdicts.ofSimulation(row).name(),
                    row.passed() ? null : PoliciesReport.verdictText(row),
                    row.passed() ? MetricsJson.of(row) : null);
        }
    }

    /**
     * The measurements of one run.
     *
     * @param idle the average share of tag storage that held neither tags nor data
     * @param kept the average share of tag storage that was idle, and yet unavailable for data
     * @param data the average share of tag storage that held data
     * @param moved the pages that were migrated
     * @param tagged the pages that became tagged
     * @param askedTagged the allocations of tagged pages
     * @param refusedTagged how many of those allocations failed
     * @param askedData the allocations of untagged pages
     * @param refusedData how many of those allocations failed
     * @param looked the most free frames that one allocation looked at
     * @param tries the most attempts of one fault to reserve one block
     * @param waits the faults on a page that had no tag storage yet
     * @param signals how many of those faults ended in a signal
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
