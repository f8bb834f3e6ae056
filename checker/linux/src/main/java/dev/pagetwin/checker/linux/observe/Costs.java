package dev.pagetwin.checker.linux.observe;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The counts of a call by {@link Metric}, on the kernel under test and on its base.
 *
 * @param interrupted whether an interrupt hit it on one kernel and not on the other. Its handler is in the counts.
 */
public record Costs(List<Long> now, List<Long> was, boolean interrupted) {
    /** What a call costs. A loss is 1 if a page lacks what it has on the other kernel. Exemptions count their uses. */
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
        private List<Long> counts(Reading other) {
            Stream<Long> work = Stream.of(
                    cost.instructions(),
                    cost.invalidations(),
                    events("pgfault"),
                    events("pswpin") + events("pswpout"),
                    lost("thp", behaviour.pages(), other.behaviour.pages()),
                    lost("cont", behaviour.pages(), other.behaviour.pages()));
            return Stream.concat(
                            work,
                            Stream.of(Metric.values())
                                    .filter(Metric::isExemption)
                                    .map(one -> one.uses(rules)))
                    .toList();
        }

        /** Both readings include the faults of the process that makes them, which need not be the same one. */
        private long events(String event) {
            String name = event + " in vmstat";
            return Math.max(0, behaviour.counters().getOrDefault(name, 0L) - before.getOrDefault(name, 0L));
        }
    }

    public static Costs of(Reading now, Reading was) {
        return new Costs(now.counts(was), was.counts(now), now.cost.interrupts() != was.cost.interrupts());
    }

    public long difference(Metric metric) {
        return now.get(metric.ordinal()) - was.get(metric.ordinal());
    }

    private static long lost(String flag, List<PageState> own, List<PageState> other) {
        return IntStream.range(0, Math.min(own.size(), other.size()))
                .filter(i -> own.get(i).has("valid")
                        && !own.get(i).has(flag)
                        && other.get(i).has(flag))
                .limit(1)
                .count();
    }
}
