package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.check.CoreCheck;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/** Runs the searches that tie a core to the running code. */
final class TieSearches {
    private TieSearches() {}

    /** The presets of the selected rows of {@code model-checked.tsv} that a tie covers. */
    static List<Preset> presets(Predicate<TableRow> selected, Predicate<Preset> covered) throws IOException {
        return TableRow.read().stream()
                .filter(selected)
                .map(row -> Presets.get(row.preset()))
                .filter(covered)
                .toList();
    }

    /** Each search must be exhausted. Prints what was searched, and returns the sum of each counter. */
    static Map<String, Long> assertExplains(List<Preset> presets, Function<Preset, TieModel> tie) {
        assertThat(presets).isNotEmpty();
        Map<String, Long> counts = new TreeMap<>();
        for (Preset preset : presets) {
            TieModel model = tie.apply(preset);
            SearchResult result = new Search(model, Options.defaults()).run();
            CoreSearch search = CoreCheck.describeSearch(model, result);
            assertThat(search.exhausted())
                    .as("%s%n%s", search.message(), String.join("\n", search.trace()))
                    .isTrue();
            System.out.println(model.name() + ": " + result.transitions() + " transitions");
            for (int i = 0; i < model.counters().size(); i++) {
                counts.merge(model.counters().get(i), result.counters().get(i), Long::sum);
            }
        }
        return counts;
    }

    /** The names of the counters that have stayed at zero. */
    static List<String> neverCounted(Map<String, Long> counts) {
        return counts.keySet().stream().filter(name -> counts.get(name) == 0).toList();
    }
}
