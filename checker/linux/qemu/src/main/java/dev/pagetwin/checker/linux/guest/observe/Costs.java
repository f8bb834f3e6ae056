package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The counts of a call by {@link Metric}, on the kernel under test and on its base.
 *
 * @param interrupted whether an interrupt hit the call on one kernel and not on the other. Its handler is in the counts.
 */
public record Costs(List<Long> now, List<Long> was, boolean interrupted) {
    /**
     * The kinds of cost of a call. A loss is 1 if a page lacks what it has on the other kernel. Exemptions count their
     * uses.
     */
    public enum Metric {
        INSTRUCTIONS("instruction"),
        INVALIDATIONS("TLB invalidation"),
        FAULTS("page fault"),
        SWAP_IO("swap I/O"),
        LOST_LARGE_FOLIOS("lost large folio"),
        LOST_CONTPTE("lost contpte mapping"),
        SPURIOUS_FAULT(Exemption.SPURIOUS_FAULT),
        DEFERRED_FLUSH(Exemption.DEFERRED_FLUSH),
        LATE_BLOCK_FLUSH(Exemption.LATE_BLOCK_FLUSH),
        LAZY_FREE(Exemption.LAZY_FREE),
        ZERO_PAGE(Exemption.ZERO_PAGE);

        private final String unit;
        private final @Nullable Exemption exemption;

        Metric(String unit) {
            this.unit = unit;
            this.exemption = null;
        }

        Metric(Exemption exemption) {
            this.unit = Output.lower(exemption) + " exemption";
            this.exemption = exemption;
        }

        public boolean isExemption() {
            return exemption != null;
        }

        /** How often a run has needed this exemption; 0 for another metric. */
        public long uses(MmuChecks rules) {
            return exemption == null ? 0 : rules.exempted(exemption);
        }

        public String unit() {
            return unit;
        }
    }

    /** A call on one kernel. {@code before} has the counters from just before it. */
    public record Reading(Trace.Cost cost, Behaviour behaviour, Map<String, Long> before, MmuChecks rules) {
        /** Returns the count of each {@link Metric}. Losses are relative to the other kernel. */
        private List<Long> counts(Reading other) {
            return Stream.of(Metric.values())
                    .map(metric -> count(metric, other))
                    .toList();
        }

        private long count(Metric metric, Reading other) {
            return switch (metric) {
                case INSTRUCTIONS -> cost.instructions();
                case INVALIDATIONS -> cost.invalidations();
                case FAULTS -> events("pgfault");
                case SWAP_IO -> events("pswpin") + events("pswpout");
                case LOST_LARGE_FOLIOS -> hasLost("thp", other) ? 1 : 0;
                case LOST_CONTPTE -> hasLost("cont", other) ? 1 : 0;
                default -> metric.uses(rules);
            };
        }

        /** Whether a mapped page lacks a flag that it has on the other kernel. */
        private boolean hasLost(String flag, Reading other) {
            List<PageState> pages = behaviour.pages();
            List<PageState> otherPages = other.behaviour.pages();
            for (int i = 0; i < Math.min(pages.size(), otherPages.size()); i++) {
                if (pages.get(i).has("valid")
                        && !pages.get(i).has(flag)
                        && otherPages.get(i).has(flag)) {
                    return true;
                }
            }
            return false;
        }

        /**
         * Returns how often an event has happened. Both readings include the faults of the process that makes them, which
         * need not be the same one.
         */
        private long events(String event) {
            String name = event + " in vmstat";
            return Math.max(0, behaviour.counters().getOrDefault(name, 0L) - before.getOrDefault(name, 0L));
        }
    }

    /** Pairs the readings of one call on the kernel under test and on its base. */
    public static Costs of(Reading now, Reading was) {
        return new Costs(now.counts(was), was.counts(now), now.cost.interrupts() != was.cost.interrupts());
    }

    /** How much more the call costs than on the base; negative if it is cheaper. */
    public long difference(Metric metric) {
        return now.get(metric.ordinal()) - was.get(metric.ordinal());
    }
}
