package dev.pagetwin.checker.kernel.observe;

import dev.pagetwin.checker.kernel.vm.Trace;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The counts of a call by {@link Metric}, on the kernel under test and on its base.
 *
 * @param interrupted whether an interrupt hit it on one kernel and not on the other. Its handler is in the counts.
 */
public record Costs(List<Long> now, List<Long> was, boolean interrupted) {
    /** What a call costs. The last two are 1 if a page lacks what it has on the other kernel. */
    public enum Metric {
        INSTRUCTIONS("instruction"),
        INVALIDATIONS("TLB invalidation"),
        FAULTS("page fault"),
        SWAP_IO("swap I/O"),
        LOST_LARGE_FOLIOS("lost large folio"),
        LOST_CONTPTE("lost contpte mapping");

        private final String unit;

        Metric(String unit) {
            this.unit = unit;
        }

        public String unit() {
            return unit;
        }
    }

    /** A call on one kernel. {@code before} has the counters from just before it. */
    public record Reading(Trace.Cost cost, Behaviour behaviour, Map<String, Long> before) {
        private List<Long> counts(Reading other) {
            return List.of(
                    cost.instructions(),
                    cost.invalidations(),
                    events("pgfault"),
                    events("pswpin") + events("pswpout"),
                    lost("thp", behaviour.pages(), other.behaviour.pages()),
                    lost("cont", behaviour.pages(), other.behaviour.pages()));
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
