package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of an exhaustive search as tab-separated values, with a row for each preset. The table has no times, so
 * the same search gives the same table, on threads and on Spark.
 */
public final class ExploreTable {
    /** The header and the rows of the presets that have been explored. */
    private final StringBuilder finished =
            new StringBuilder(line("features", "bounds", "states", "transitions", "depth", "together", "result"));

    private final Set<String> explored = new HashSet<>();
    private final boolean strict;

    /** @param strict as for an {@link ExploreReport} */
    public ExploreTable(boolean strict) {
        this.strict = strict;
    }

    /** Appends the row of a preset. */
    public void add(ExplorationResult row) {
        Preset preset = row.settings().preset();
        explored.add(preset.name());
        finished.append(line(
                preset.name(),
                CexPrinter.formatBounds(preset.bounds()),
                row.outcome().distinct(),
                row.outcome().transitions(),
                row.depth(),
                preset.features().isEmpty() ? "-" : row.statesWithFeaturesTogether(),
                result(row)));
    }

    /**
     * The rows so far, and one for each preset that an interrupt has {@code left}. If all pairs of features were
     * explored, further rows name the pairs that cannot be combined.
     */
    public String text(List<String> left) {
        StringBuilder text = new StringBuilder(finished);
        left.forEach(name -> text.append(notExplored(
                name, ModelVerdicts.judge(new Gaps(name, "interrupted")).text())));
        if (Presets.family("pairs").stream().allMatch(pair -> explored.contains(pair.name()))) {
            for (List<String> pair : Features.incompatiblePairs()) {
                text.append(notExplored(String.join("+", pair), "SKIP: " + Features.conflict(pair)));
            }
        }
        return text.toString();
    }

    /** The last column. A report of this one preset works out its verdict and gaps. */
    private String result(ExplorationResult row) {
        ExploreReport report = new ExploreReport("", List.of(), strict, List.of(row), null, null, List.of(), List.of());
        List<String> gaps = report.gaps(row);
        return row.failingSteps() != null || gaps.isEmpty()
                ? report.describeOutcome(row)
                : report.resultOfPreset(row).verdict() + ": " + String.join("; ", gaps);
    }

    private static String notExplored(String name, String result) {
        return line(name, "-", "-", "-", "-", "-", result);
    }

    private static String line(Object... cells) {
        return Stream.of(cells).map(Object::toString).collect(Collectors.joining("\t", "", "\n"));
    }
}
