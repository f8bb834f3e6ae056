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
 * The results of {@code explore} as tab-separated values. There are no timings, so a search always gives the same
 * table.
 */
public final class ExploreTable {
    private final StringBuilder finished =
            new StringBuilder(line("features", "bounds", "states", "transitions", "depth", "together", "result"));

    private final Set<String> explored = new HashSet<>();

    private final boolean requiresEveryOperation;

    public ExploreTable(boolean requiresEveryOperation) {
        this.requiresEveryOperation = requiresEveryOperation;
    }

    /** The column "together" counts the states in which all features of the preset act on the same page. */
    public void add(ExplorationResult row) {
        Preset preset = row.settings().preset();
        explored.add(preset.name());
        finished.append(line(
                preset.name(),
                CexPrinter.formatBounds(preset.bounds()),
                row.outcome().distinctStates(),
                row.outcome().transitions(),
                row.depth(),
                preset.features().isEmpty() ? "-" : row.statesWithFeaturesTogether(),
                result(row)));
    }

    /** If all compatible pairs of features were explored, further rows name the incompatible pairs. */
    public String text(List<String> presetsNotSearched) {
        StringBuilder text = new StringBuilder(finished);
        for (String name : presetsNotSearched) {
            String verdict = ModelVerdicts.judge(new Gaps(name, "interrupted")).text();
            text.append(notExplored(name, verdict));
        }
        boolean exploredAllPairs =
                Presets.presetOrFamily("pairs").stream().allMatch(pair -> explored.contains(pair.name()));
        if (exploredAllPairs) {
            for (List<String> pair : Features.incompatiblePairs()) {
                text.append(notExplored(String.join("+", pair), "SKIP: " + Features.conflict(pair)));
            }
        }
        return text.toString();
    }

    private String result(ExplorationResult row) {
        // ExploreReport works out verdicts and gaps, so make a report of this one preset.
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
