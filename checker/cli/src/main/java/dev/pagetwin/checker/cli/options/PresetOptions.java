package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.model.design.PresetSelection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** The models that a design is tested in. */
public final class PresetOptions {
    /** A generated preset has a folio of one contpte block. With two, it would be too large to exhaust. */
    private static final Map<String, List<String>> COMPANIONS =
            Map.of("contpte+mremap", List.of("tiny-contpte-blocks"));

    @Option(
            names = "--features",
            paramLabel = "A,B",
            completionCandidates = Names.OfFeatures.class,
            description =
                    "Test these features together, such as swapoff,mremap; see pagetwin list features. Repeatable.")
    private List<String> combinations = new ArrayList<>();

    @Option(
            names = "--preset",
            paramLabel = "NAME",
            completionCandidates = Names.OfPresets.class,
            description = "A model size with a set of operations, or a family such as pairs. Repeatable. "
                    + "pagetwin list presets shows the default.")
    private List<String> presets = new ArrayList<>();

    /** The names of the chosen presets and families; empty for the default. */
    public List<String> names() {
        List<String> names = new ArrayList<>();
        for (String features : combinations) {
            String name = PresetSelection.ofFeatures("--features", features).name();
            names.add(name);
            names.addAll(COMPANIONS.getOrDefault(name, List.of()));
        }
        names.addAll(presets);
        return names;
    }
}
