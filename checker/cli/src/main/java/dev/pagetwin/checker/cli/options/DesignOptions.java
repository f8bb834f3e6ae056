package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.series.patch.SeriesReader;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.check.Rehearsal;
import dev.pagetwin.checker.model.check.Remote;
import dev.pagetwin.checker.model.design.ClassPath;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that select an in-process design: built in, a Java class or compiled C. */
final class DesignOptions {
    public static final String[] OPTIONS = {"--design", "--classpath", "--strict", "--source", "--linux", "--patch"};

    @Option(
            names = "--design",
            paramLabel = "NAME|CLASS",
            completionCandidates = Names.OfDesigns.class,
            description =
                    "Test a Java implementation of tag hooks, contpte or tag storage: a built-in one (see pagetwin "
                            + "list designs) or your class, with any parameters as in 'my.Pool(8,true)'. "
                            + "The class runs with your privileges. Repeat it in run to compare designs.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--classpath",
            paramLabel = "PATH",
            description =
                    "Jars and directories that hold the --design class, as for java: a:b, or 'lib/*'. Repeatable.")
    private List<String> classpath = new ArrayList<>();

    @Option(
            names = "--source",
            paramLabel = "FILE.c",
            split = ",",
            description = "Test kernel C files such as mteswap.c. clang compiles them for a sandbox, where they "
                    + "replace that part of the reference implementation."
                    + " --linux then only gives files and headers, and --patch has no default.")
    private List<Path> sources = new ArrayList<>();

    @Option(
            names = "--linux",
            paramLabel = "TREE",
            description = "The kernel tree. Commands that test a whole kernel build a copy of it.")
    private @Nullable Path linux;

    @Option(
            names = "--patch",
            paramLabel = "SERIES",
            description = "Apply patches to a copy of --linux: a diff, an mbox, a directory, a git range, or - for "
                    + "standard input. Default: the tree's uncommitted changes.")
    private @Nullable Path patch;

    @Option(
            names = "--strict",
            description = "Also fail a design that keeps its promises, but chooses otherwise than the reference.")
    private boolean strict;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    private @Nullable Design compiled;

    public boolean given() {
        return !names.isEmpty() || isCompiled() || patch != null || !classpath.isEmpty();
    }

    /** Whether {@code --design} or {@code --source} is given. */
    boolean isNamed() {
        return !names.isEmpty() || !sources.isEmpty();
    }

    /** The name of the only design; by default, of the reference. */
    private String name() {
        if (names.size() > 1) {
            throw new BadInput(
                    "--design: is given " + names.size() + " times, but only litmus tests run on several designs");
        }
        return names.isEmpty() ? Designs.reference().name() : names.get(0);
    }

    /** Loads the designs of a litmus test. Throws as {@link #design} does. */
    List<LitmusDesigns.Judged> columns() {
        if (names.isEmpty()) {
            return List.of(new LitmusDesigns.Judged(design().name(), design(), compare()));
        }
        List<LitmusDesigns.Judged> columns = new ArrayList<>();
        for (String name : names) {
            if (Collections.frequency(names, name) > 1) {
                throw new BadInput("--design: " + name + " is given twice");
            }
            columns.add(new LitmusDesigns.Judged(name, load(name), compare(name)));
        }
        return columns;
    }

    /** One of the options that were given, for an error message. */
    public String option() {
        if (isCompiled()) {
            return sources.isEmpty() ? "--linux" : "--source";
        }
        if (!names.isEmpty()) {
            return "--design";
        }
        return patch != null ? "--patch" : "--classpath";
    }

    /** How the design is judged. The reference is always compared strictly. */
    Compare compare() {
        return compare(name());
    }

    private Compare compare(String name) {
        boolean reference = !isCompiled() && name.equals(Designs.reference().name());
        return strict || reference ? Compare.STATE : Compare.REFINEMENT;
    }

    private List<Path> classpathEntries() {
        return classpath.stream()
                .flatMap(text -> ClassPath.parse(text).stream())
                .toList();
    }

    /** Whether the design is compiled from local C files. */
    private boolean isCompiled() {
        return !sources.isEmpty() || linux != null;
    }

    /**
     * The name under which cluster workers load the design.
     *
     * @throws BadInput if the design is C source, which the workers do not have
     */
    public DesignName named() {
        if (isCompiled()) {
            throw new BadInput(
                    "--source or --linux with another engine: expected --engine local, as the files are only here");
        }
        List<String> paths = classpathEntries().stream()
                .map(path -> path.toAbsolutePath().toString())
                .toList();
        return new DesignName(null, name(), paths, compare());
    }

    /**
     * Loads or compiles the design; the default is the reference.
     *
     * @throws BadInput if the options conflict, or the design is unknown, cannot be loaded or does not compile
     * @throws Unsupported if the C source needs something that the stubs lack
     */
    public Design design() {
        return load(name());
    }

    private Design load(String wanted) {
        if (!classpath.isEmpty()) {
            if (names.isEmpty()) {
                throw new BadInput("--classpath without --design: expected the name of a class on it");
            }
            if (names.stream().allMatch(name -> Designs.named(name) != null)) {
                throw new BadInput(
                        "--classpath: has no effect with the built-in design " + wanted + "; add --design CLASS");
            }
        }
        if (isCompiled()) {
            return compiled();
        }
        if (patch != null) {
            throw new BadInput("--patch: needs --linux or --source");
        }

        Design known = Designs.named(wanted);
        if (known != null) {
            return known;
        }
        if (classpath.isEmpty() && !wanted.contains(".")) {
            throw BadInput.unknown("--design", wanted, "a design or a class", Names.designs(), "list designs");
        }
        try {
            return UserDesign.load(wanted, classpathEntries());
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    /** Runs counterexamples on a user's class before it is loaded; see {@link Rehearsal}. */
    void rehearse(List<Path> files) {
        if (names.size() == 1 && !isCompiled() && Designs.named(name()) == null) {
            Rehearsal.of(() -> UserDesign.uninspected(name(), classpathEntries(), null), files);
        }
    }

    /**
     * The design, or null if no option selects one.
     *
     * @throws BadInput if the design is unknown, cannot be loaded or does not compile
     */
    public @Nullable Design selected() {
        return given() ? design() : null;
    }

    private Design compiled() {
        if (!names.isEmpty()) {
            throw new BadInput("--source or --linux with --design: expected one of them");
        }
        if (sources.isEmpty()) {
            throw new BadInput("--linux: needs --source, since this command builds no kernel");
        }
        try {
            Path series = patch;
            Design loaded = compiled != null
                    ? compiled
                    : SourceDesign.of(new SourceDesign.Request(
                            sources, linux, series == null ? null : tree -> patched(tree, series)));

            compiled = loaded;
            return loaded;
        } catch (SourceException e) {
            throw e.isLimit() ? new Unsupported(e.lines()) : new BadInput(e.lines());
        }
    }

    private Map<String, String> patched(Path tree, Path patch) {
        Series series = SeriesReader.read(tree, patch.toString(), System.in);
        if (!series.base().files().isEmpty()) {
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

    /** The tree to build as a whole kernel, or null. */
    public @Nullable Path tree() {
        return sources.isEmpty() ? linux : null;
    }

    public @Nullable Path patch() {
        return patch;
    }

    /** @throws BadInput if there is a cluster and the design is C source, which its workers do not have */
    public @Nullable Remote on(@Nullable SearchCluster cluster) {
        return cluster == null ? null : new Remote(cluster, named().shippedTo(cluster));
    }
}
