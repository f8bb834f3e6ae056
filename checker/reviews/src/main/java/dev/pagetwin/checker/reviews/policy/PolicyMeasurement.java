package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.manager.VmEvent;
import java.util.Map;

/** One workload under one policy. {@code steps} are those that the specification has judged: 0 on a large machine. */
public record PolicyMeasurement(Policy policy, Workload workload, long steps, Outcome outcome) {
    public sealed interface Outcome {}

    /** @param isExpected whether this is the known flaw of {@link Policy#NUMA} */
    public record Failure(String reason, boolean isExpected) implements Outcome {}

    /**
     * The figures of a run that has passed, without its final check.
     *
     * @param data the share of tag storage that held data, averaged over the ticks
     * @param idle the share that held neither tags nor data
     * @param withheld the share that was idle, and yet not offered for data
     * @param taggedPages how often a page without tags got them
     * @param mostLooked the most entries of the free lists that one allocation looked at
     * @param signals the processes that were killed because a fault found no memory or no tag storage
     */
    public record Figures(
            double data,
            double idle,
            double withheld,
            Map<VmEvent, Long> events,
            long taggedPages,
            int mostLooked,
            long signals,
            long deviceRequests,
            long deviceFailures)
            implements Outcome {
        public long count(VmEvent event) {
            return events.getOrDefault(event, 0L);
        }

        public double migrationsPerTaggedPage() {
            return taggedPages == 0 ? 0 : (double) count(VmEvent.MIGRATION_FOR_TAGS) / taggedPages;
        }
    }

    public boolean passed() {
        return outcome instanceof Figures;
    }
}
