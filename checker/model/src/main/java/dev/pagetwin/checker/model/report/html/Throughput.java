package dev.pagetwin.checker.model.report.html;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Samples the progress of a search, for the chart "Throughput over time" of its HTML report. */
public final class Throughput {
    /** Above this, every second sample is dropped. */
    private static final int MAX_SAMPLES = 120;

    private final long startNanos = System.nanoTime();

    /** In each sample, x is the elapsed seconds, and y the work done until then. */
    private final Map<String, List<Point>> samplesByPart = new LinkedHashMap<>();

    /** Records the cumulative work done so far in this part of the search. */
    public void recordSample(String part, long total) {
        List<Point> samples = samplesByPart.computeIfAbsent(part, _ -> new ArrayList<>());
        samples.add(new Point((System.nanoTime() - startNanos) / 1e9, total));
        if (samples.size() > MAX_SAMPLES) {
            for (int i = samples.size() - 2; i > 0; i -= 2) {
                samples.remove(i);
            }
        }
    }

    /** For each part, pairs of elapsed seconds and work per second since the previous sample. */
    Map<String, List<Point>> rates() {
        Map<String, List<Point>> rates = new LinkedHashMap<>();
        samplesByPart.forEach((part, samples) -> {
            List<Point> curve = new ArrayList<>();
            for (int i = 1; i < samples.size(); i++) {
                Point earlier = samples.get(i - 1);
                Point later = samples.get(i);
                double seconds = later.x() - earlier.x();
                if (seconds > 0) {
                    curve.add(new Point(later.x(), (later.y() - earlier.y()) / seconds));
                }
            }
            if (!curve.isEmpty()) {
                rates.put(part, curve);
            }
        });
        return rates;
    }
}
