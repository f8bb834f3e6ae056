package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.series.patch.SeriesReader;
import dev.pagetwin.checker.model.twin.Design;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The options that name kernel sources. {@code --source} compiles C files into a design; otherwise {@code --tree} is
 * built.
 */
final class SourceOptions {
    @Option(
            names = "--source",
            paramLabel = "FILE.c",
            split = ",",
            description = "Test kernel C files such as mteswap.c. clang compiles them for a sandbox, where they "
                    + "replace that part of the reference implementation."
                    + " --tree then only gives files and headers, and --patch has no default.")
    private List<Path> sources = new ArrayList<>();

    @Option(
            names = "--include",
            paramLabel = "FILE",
            description = "With --source: a header of your own that defines the names which pagetwin's stubs lack. "
                    + "May be given several times.")
    private List<Path> includes = new ArrayList<>();

    @Option(
            names = "--tree",
            paramLabel = "TREE",
            description = "The kernel tree. Commands that test a whole kernel build a copy of it.")
    private @Nullable Path tree;

    @Option(
            names = "--patch",
            paramLabel = "SERIES",
            description = "Apply patches to a copy of --tree: a diff, an mbox, a directory, a git range, or - for "
                    + "standard input. Default: the tree's uncommitted changes.")
    private @Nullable Path patch;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    private @Nullable SourceDesign cachedDesign;

    boolean isSourceGiven() {
        return !sources.isEmpty();
    }

    @Nullable
    Path treeToBuild() {
        return isSourceGiven() ? null : tree;
    }

    void useTree(Path directory) {
        tree = directory;
    }

    @Nullable
    Path patch() {
        return patch;
    }

    /**
     * For commands that build no kernel. Null without {@code --source}, which cannot be combined with
     * {@code javaDesigns}.
     *
     * @throws BadInput if the options conflict, or the files do not compile
     */
    @Nullable
    Design compileIfGiven(DesignOptions javaDesigns) {
        if (isSourceGiven() && javaDesigns.isGiven()) {
            throw new BadInput("--source with " + javaDesigns.givenOptionName() + ": expected one of them");
        }
        if (isSourceGiven()) {
            return compileDesign();
        }
        if (!includes.isEmpty()) {
            throw new BadInput("--include: needs --source");
        }
        if (tree != null) {
            throw new BadInput("--tree: needs --source, since this command builds no kernel");
        }
        if (patch != null) {
            throw new BadInput("--patch: needs --tree or --source");
        }
        return null;
    }

    /**
     * @throws BadInput if they do not compile
     * @throws Unsupported if they need something that pagetwin's stubs of the kernel headers lack
     */
    SourceDesign compileDesign() {
        SourceDesign design = cachedDesign;
        if (design == null) {
            design = compile();
            cachedDesign = design;
        }
        return design;
    }

    private SourceDesign compile() {
        try {
            return SourceDesign.of(new SourceDesign.Request(sources, tree, patchApplier(), includes));
        } catch (SourceException e) {
            throw e.isStubLimit() ? new Unsupported(e.lines()) : new BadInput(e.lines());
        }
    }

    /**
     * Null without {@code --patch}. A function, since without {@code --tree} only {@link SourceDesign} finds the tree.
     */
    private @Nullable Function<Path, Map<String, String>> patchApplier() {
        Path givenPatch = patch;
        if (givenPatch == null) {
            return null;
        }
        return treeTop -> patchedFiles(treeTop, givenPatch);
    }

    /** Applies a series in memory, and returns the new text of each changed file, by its path in the tree. */
    private Map<String, String> patchedFiles(Path tree, Path patch) {
        Series series = SeriesReader.read(tree, patch.toString(), System.in);
        Overlay differencesFromTreeToBase = series.base();
        if (!differencesFromTreeToBase.files().isEmpty()) {
            throw new BadInput(
                    patch + ": has another base than the tree; with --source, the series must apply to the tree");
        }
        if (command != null) {
            PrintWriter err = command.commandLine().getErr();
            series.notes().forEach(note -> err.println("pagetwin: " + Output.oneLine(patch + ": " + note)));
        }
        Map<String, String> texts = new TreeMap<>();
        series.patched().files().forEach((name, entry) -> texts.put(name, entry.text()));
        return texts;
    }
}
