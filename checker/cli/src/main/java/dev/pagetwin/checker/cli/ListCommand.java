package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.preset.Presets;
import java.util.Iterator;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "list",
        header = "List designs, presets, seeded bugs, operations and more.",
        description = {
            "designs     built-in implementations of the architecture's tag hooks",
            "features    what --features combines, such as swapoff and mremap",
            "presets     model sizes, each with a set of enabled operations",
            "bugs        seeded bugs, which pagetwin must detect",
            "ops         operations of the specification",
            "invariants  properties checked after or during every step"
        },
        footer = {"", "Examples:", "  pagetwin list bugs", "  pagetwin list ops --preset swap+fork"})
final class ListCommand extends Command {
    @Parameters(
            index = "0",
            paramLabel = "LIST",
            completionCandidates = Lists.class,
            description = "One of the lists above.")
    private String list = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "WORD",
            description = "For ops: only those with this in their name. For features and presets: one to show in full.")
    private String word = "";

    @Option(
            names = "--preset",
            paramLabel = "NAME",
            completionCandidates = Names.OfPresets.class,
            description = "For ops: show the argument values of this preset. Default: small-mix.")
    private String preset = "small-mix";

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    /** @throws BadInput if the list is unknown, or an option or word does not apply to it */
    @Override
    public Integer call() {
        boolean takesWord = List.of("ops", "features", "presets").contains(list);
        if (!takesWord && !word.isEmpty()) {
            throw new BadInput(word + ": has no effect with list " + list);
        }
        if (!list.equals("ops")) {
            rejectOptions(/* mode= */ "with list " + list, "--preset");
        }
        Catalog catalog = switch (list) {
            case "designs" -> ModelCatalogs.designs();
            case "features" -> ModelCatalogs.features(word);
            case "presets" -> presetCatalog();
            case "bugs" -> ModelCatalogs.bugs();
            case "ops" -> {
                Bounds modelSize =
                        PresetSelection.presetNamed("--preset", preset).bounds();
                yield ModelCatalogs.ops(modelSize, word);
            }
            case "invariants" -> ModelCatalogs.invariants();
            default ->
                throw new BadInput("list: found '" + list + "', expected one of " + String.join(", ", new Lists()));
        };
        catalog.print(this, json);
        return ExitCode.PASS;
    }

    private Catalog presetCatalog() {
        if (word.isEmpty()) {
            return ModelCatalogs.families();
        }
        boolean namesFamily = !Presets.members(word).isEmpty();
        return ModelCatalogs.presets(
                namesFamily ? Presets.members(word) : PresetSelection.expandNames("list presets", List.of(word)));
    }

    static final class Lists implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("designs", "features", "presets", "bugs", "ops", "invariants")
                    .iterator();
        }
    }
}
