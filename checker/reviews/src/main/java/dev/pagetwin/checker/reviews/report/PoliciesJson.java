package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Failure;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Figures;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import dev.pagetwin.impl.manager.VmEvent;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The JSON form of a {@link PoliciesReport}. */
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

    /** @param steps the steps that the specification has judged in all runs; 0 on a large machine */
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

    /**
     * @param divergence why the run has failed; null if it has passed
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
                    row.policy().text(),
                    row.policy().description(),
                    row.steps(),
                    ReviewVerdicts.ofSimulation(row).name(),
                    row.outcome() instanceof Failure failure ? failure.reason() : null,
                    row.outcome() instanceof Figures figures ? MetricsJson.of(figures) : null);
        }
    }

    /**
     * The table divides {@code moved} by {@code tagged}. {@code askedTagged} and {@code askedData} count pages
     * allocated in VMAs of each kind.
     */
    private record MetricsJson(
            double idle,
            double kept,
            double data,
            long moved,
            long tagged,
            long askedTagged,
            long askedData,
            long swappedOut,
            long swappedIn,
            long looked,
            long waits,
            long signals,
            long movedForPins,
            long askedDevice,
            long refusedDevice,
            long movedForDevice) {
        static MetricsJson of(Figures figures) {
            return new MetricsJson(
                    rounded(figures.idle()),
                    rounded(figures.withheld()),
                    rounded(figures.data()),
                    figures.count(VmEvent.MIGRATION_FOR_TAGS),
                    figures.taggedPages(),
                    figures.count(VmEvent.TAGGED_ALLOCATION),
                    figures.count(VmEvent.UNTAGGED_ALLOCATION),
                    figures.count(VmEvent.SWAP_OUT),
                    figures.count(VmEvent.SWAP_IN),
                    figures.mostLooked(),
                    figures.count(VmEvent.STORAGE_FAULT),
                    figures.signals(),
                    figures.count(VmEvent.MIGRATION_FOR_PIN),
                    figures.deviceRequests(),
                    figures.deviceFailures(),
                    figures.count(VmEvent.MIGRATION_FOR_DEVICE));
        }
    }

    private static double rounded(double share) {
        return Math.round(share * 10_000) / 10_000.0;
    }
}
