package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.policy.Policy;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Failure;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Figures;
import dev.pagetwin.checker.reviews.policy.Workload;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import dev.pagetwin.impl.manager.VmEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

public record PoliciesReport(PolicyComparison comparison) {
    /** An expected failure does not count. */
    public Verdict verdict() {
        boolean interrupted = !comparison.isComplete();
        boolean foundBug = !comparison.passed();
        // Only a search can be incomplete, and a simulation does not search.
        return ReviewVerdicts.ofReview(interrupted, foundBug, /* complete= */ true);
    }

    public List<String> introduction() {
        return Wrap.words(/* prefix= */ "", modelDescription());
    }

    public List<String> workloadLines(Workload workload, Colours colours) {
        List<String> lines = new ArrayList<>(List.of(""));
        Wrap.words(/* prefix= */ "", workload.text() + ": " + workload.description())
                .forEach(line -> lines.add(colours.strong(line)));
        Table memory = new Table("policy", ">data", ">idle", ">kept", ">moved", ">swapped out", ">swapped in");
        Table delays = new Table("policy", ">looked", ">waits", ">signals", ">for pins", ">for device", ">refused");
        List<String> failures = new ArrayList<>();
        for (PolicyMeasurement row : comparison.rows(workload)) {
            String policy = row.policy().text();
            switch (row.outcome()) {
                case Failure failure -> failures.addAll(Wrap.words(/* prefix= */ "", policy + ": " + failure.reason()));
                case Figures figures -> {
                    memory.row(
                            policy,
                            percent(figures.data()),
                            percent(figures.idle()),
                            percent(figures.withheld()),
                            String.format(Locale.ROOT, "%.3f", figures.migrationsPerTaggedPage()),
                            figures.count(VmEvent.SWAP_OUT),
                            figures.count(VmEvent.SWAP_IN));
                    delays.row(
                            policy,
                            figures.mostLooked(),
                            figures.count(VmEvent.STORAGE_FAULT),
                            figures.signals(),
                            figures.count(VmEvent.MIGRATION_FOR_PIN),
                            figures.count(VmEvent.MIGRATION_FOR_DEVICE),
                            figures.deviceFailures() + "/" + figures.deviceRequests());
                }
            }
        }
        lines.addAll(memory.lines(colours));
        lines.add("");
        lines.addAll(delays.lines(colours));
        lines.addAll(failures);
        return lines;
    }

    public List<String> legend(Colours colours) {
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(Wrap.words(/* prefix= */ "", COLUMN_LEGEND));
        lines.add("");
        Table policies = new Table("policy", "description");
        for (Policy policy : Policy.values()) {
            policies.row(policy.text(), policy.description());
        }
        lines.addAll(policies.lines(colours));
        return lines;
    }

    private static final String COLUMN_LEGEND =
            "data: the share of tag storage that holds data, over all ticks. idle: the share that holds neither tags "
                    + "nor data. kept: the share that is idle but withheld from data. moved: pages migrated to free or "
                    + "obtain tag storage, for each page that became tagged. swapped: pages. looked: the most entries "
                    + "of the free lists that one allocation looked at. waits: faults that found no tag storage for a "
                    + "page. signals: programs killed by a fault. for pins, for device: pages migrated for a long-term "
                    + "pin, and out of the device's way. refused: the device's requests that failed, of all.";

    private String modelDescription() {
        WorkloadSize size = comparison.size();
        return String.format(
                Locale.ROOT,
                "%s, %s of tag storage in blocks of %d, each page with the tags of %d; a quarter of the data pages is "
                        + "ordinary CMA, from which a device takes %s at times. Large folios have %d pages, and "
                        + "reclaim swaps. %d programs first populate their memory; then %s, at each of which one of "
                        + "them writes to a page, frees some for a while, pins one, or exits and is replaced by "
                        + "another. Seed %d.",
                Phrases.count(size.dataPages(), "data page"),
                Phrases.count(size.tagPages(), "page"),
                size.pagesPerBlock(),
                size.ratio(),
                Phrases.count(size.bufferPages(), "page"),
                size.folioPages(),
                WorkloadSize.PROGRAMS,
                Phrases.count(size.ticks(), "tick"),
                comparison.seed());
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f%%", 100 * share);
    }

    public String sentence() {
        List<PolicyMeasurement> rows = comparison.rows();
        String failedRuns = rows.stream()
                .filter(row -> !row.passed())
                .map(row -> row.policy().text() + " in " + row.workload().text())
                .collect(Collectors.joining(", "));
        long passedRuns = rows.stream().filter(PolicyMeasurement::passed).count();
        String tested = comparison.size().isSmall()
                ? String.format(Locale.ROOT, "in %,d verified steps", comparison.steps())
                : "by reading back tags and data and looking for leaks; no step was verified at this size";
        return String.format(
                Locale.ROOT,
                "%s%d of %d runs pass, %s; %s",
                comparison.isComplete() ? "" : "interrupted: ",
                passedRuns,
                rows.size(),
                tested,
                failedRuns.isEmpty() ? "none failed" : "failed: " + failedRuns);
    }

    public Record json() {
        return new Document(
                /* command= */ "review",
                /* review= */ BlockReservation.NAME,
                verdict().name().toLowerCase(Locale.ROOT),
                comparison.seed(),
                SizeJson.of(comparison.size()),
                modelDescription(),
                comparison.steps(),
                comparison.rows().stream().map(RowJson::of).toList());
    }

    private static double rounded(double share) {
        return Math.round(share * 10_000) / 10_000.0;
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
}
