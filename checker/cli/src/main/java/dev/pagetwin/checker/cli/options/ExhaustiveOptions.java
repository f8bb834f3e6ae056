package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.check.ExhaustiveCheck;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of an exhaustive search, which tests an implementation (a <em>design</em>) in every reachable state of
 * small models. One breadth-first search runs for each chosen <em>preset</em>, which is a size of the model with a set
 * of enabled operations. The option for the search's depth is not here: each command declares its own.
 */
public final class ExhaustiveOptions {
    @Mixin
    private PresetOptions presets = new PresetOptions();

    @Option(
            names = "--symmetry",
            paramLabel = "on|off",
            defaultValue = "on",
            converter = Converters.Switch.class,
            description = "Merge states that differ only in the numbering of processes, pages and swap slots. "
                    + "Default: on, if the design allows it.")
    private Converters.OnOff symmetry = Converters.OnOff.ON;

    @Option(
            names = "--max-states",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Leave a preset at the first depth with more than N states in all, as INCONCLUSIVE. "
                    + "Default: unlimited.")
    private @Nullable Integer maxStates;

    @Option(
            names = "--table",
            paramLabel = "FILE",
            description = "Write the bounds, states and result of each preset as tab-separated values. "
                    + "After an interrupt or a kill, the same command continues from the finished rows.")
    private @Nullable Path table;

    /** @throws BadInput if the file of {@code --table} cannot be written */
    public void checkWritable() {
        Output.checkWritableFile("--table", table);
    }

    /**
     * Creates the search that these options describe, without running it.
     *
     * @param compare how strictly the design is compared with the specification
     * @param bug a deliberately planted bug to look for, in which case other failures are ignored; or null
     * @param specOnly whether to search the specification alone, without the design
     * @param depth the maximum number of steps, or {@link ExplorationSettings#NO_DEPTH_LIMIT}
     */
    public ExhaustiveCheck newCheck(
            Design design, Compare compare, @Nullable SeededBug bug, boolean specOnly, int depth) {
        return new ExhaustiveCheck(
                design,
                compare,
                bug,
                presets.names(),
                specOnly,
                symmetry == Converters.OnOff.ON,
                depth,
                maxStates == null ? Long.MAX_VALUE : maxStates,
                table);
    }
}
