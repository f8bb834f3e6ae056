package dev.pagetwin.checker.bench.mutation;

import java.util.List;
import java.util.Locale;

/** How many mutants a detector found, how many it executed, and how many were drawn. */
record MutationScore(long found, long executed, long drawn) {
    /** The normal quantile of a 95 % interval. */
    private static final double Z = 1.96;

    static MutationScore of(List<MutantResult> results) {
        return new MutationScore(
                results.stream().filter(MutantResult::isFound).count(),
                results.stream()
                        .filter(result -> result != MutantResult.NOT_EXECUTED)
                        .count(),
                results.size());
    }

    String text() {
        if (executed == 0) {
            return "executed no mutant";
        }
        return "found " + shareOf(drawn) + "; of those that it executes, " + shareOf(executed);
    }

    /** The share with its Wilson score interval. */
    private String shareOf(long total) {
        double centre = (found + Z * Z / 2) / (total + Z * Z);
        double radius = Z * Math.sqrt((double) found * (total - found) / total + Z * Z / 4) / (total + Z * Z);
        return String.format(
                Locale.ROOT,
                "%d of %d, %d %% (%d to %d)",
                found,
                total,
                Math.round(100.0 * found / total),
                Math.round(100 * (centre - radius)),
                Math.round(100 * (centre + radius)));
    }
}
