package dev.pagetwin.checker.model.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Stream;

/** Counts how often the implementation has gone on below and above each tiny threshold. Thread-safe. */
public final class ThresholdReach implements Thresholds.Observer {
    private final AtomicLongArray below = new AtomicLongArray(Threshold.values().length);
    private final AtomicLongArray above = new AtomicLongArray(Threshold.values().length);

    public record Count(String threshold, long below, long above) {}

    @Override
    public void reached(Threshold threshold, boolean isAbove) {
        (isAbove ? above : below).incrementAndGet(threshold.ordinal());
    }

    public List<Count> counts() {
        return Stream.of(Threshold.values())
                .map(threshold -> new Count(
                        Output.lowerCaseName(threshold).replace('_', ' '),
                        below.get(threshold.ordinal()),
                        above.get(threshold.ordinal())))
                .toList();
    }

    /** Each side with the count 0, such as "swap count upwards". */
    public List<String> neverReached() {
        List<String> sides = new ArrayList<>();
        for (Count count : counts()) {
            if (count.above == 0) {
                sides.add(count.threshold + " upwards");
            }
            if (count.below == 0) {
                sides.add(count.threshold + " downwards");
            }
        }
        return sides;
    }
}
