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
    private final boolean requiresEveryOperation;

    /** @param requiresEveryOperation whether an enabled operation that never runs counts as a gap in the coverage */
    public ExploreTable(boolean requiresEveryOperation) {
        this.requiresEveryOperation = requiresEveryOperation;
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
     * The rows so far, and one for each preset that was not searched because of an interrupt. If all pairs of features
     * were explored, further rows name the pairs that cannot be combined.
     */
    public String text(List<String> presetsNotSearched) {
        StringBuilder text = new StringBuilder(finished);
        presetsNotSearched.forEach(name -> text.append(notExplored(
                name, ModelVerdicts.judge(new Gaps(name, "interrupted")).text())));
        if (Presets.family("pairs").stream().allMatch(pair -> explored.contains(pair.name()))) {
            for (List<String> pair : Features.incompatiblePairs()) {
                text.append(notExplored(String.join("+", pair), "SKIP: " + Features.conflict(pair)));
            }
        }
        return text.toString();
    }

    /** The last column: why the search has ended, or its verdict and the gaps in its coverage. */
    private String result(ExplorationResult row) {
        // A report of this one preset works out its verdict and gaps.
        ExploreReport report = new ExploreReport(
                /* subject= */ "",
                /* notes= */ List.of(),
                requiresEveryOperation,
                List.of(row),
                /* counterexample= */ null,
                /* cexFileName= */ null,
                /* presetsNotSearched= */ List.of(),
                /* untested= */ List.of());
        List<String> gaps = report.gaps(row);
        if (row.failingSteps() != null || gaps.isEmpty()) {
            return report.describeOutcome(row);
        }
        return report.resultOfPreset(row).verdict() + ": " + String.join("; ", gaps);
    }

    private static String notExplored(String name, String result) {
        return line(name, "-", "-", "-", "-", "-", result);
    }

    private static String line(Object... cells) {
        return Stream.of(cells).map(Object::toString).collect(Collectors.joining("\t", "", "\n"));
    }
}
