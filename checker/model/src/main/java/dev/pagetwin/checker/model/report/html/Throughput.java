package dev.pagetwin.checker.model.report.html;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Samples the progress of each part of a search over time. */
public final class Throughput {
    /** The maximum number of samples; above it every second one is dropped. */
    private static final int POINTS = 120;

    private final long startNanos = System.nanoTime();
    private final Map<String, List<double[]>> done = new LinkedHashMap<>();

    /** Records the cumulative work done so far in this part of the search. */
    public void at(String part, long total) {
        List<double[]> points = done.computeIfAbsent(part, name -> new ArrayList<>());
        points.add(new double[] {(System.nanoTime() - startNanos) / 1e9, total});
        if (points.size() > POINTS) {
            for (int i = points.size() - 2; i > 0; i -= 2) {
                points.remove(i);
            }
        }
    }

    /** For each part, pairs of elapsed seconds and work per second since the previous sample. */
    Map<String, List<double[]>> rates() {
        Map<String, List<double[]>> rates = new LinkedHashMap<>();
        done.forEach((part, points) -> {
            List<double[]> curve = new ArrayList<>();
            for (int i = 1; i < points.size(); i++) {
                double seconds = points.get(i)[0] - points.get(i - 1)[0];
                if (seconds > 0) {
                    curve.add(new double[] {points.get(i)[0], (points.get(i)[1] - points.get(i - 1)[1]) / seconds});
                }
            }
            if (!curve.isEmpty()) {
                rates.put(part, curve);
            }
        });
        return rates;
    }
}
