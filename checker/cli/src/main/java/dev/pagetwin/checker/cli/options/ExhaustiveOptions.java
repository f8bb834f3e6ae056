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

/** The options of an exhaustive search, except its depth, which each command declares. */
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
            description = "End a preset's search as INCONCLUSIVE once it has over N states and its depth is complete. "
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
     * @param bug the only failure to look for, or null for any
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
