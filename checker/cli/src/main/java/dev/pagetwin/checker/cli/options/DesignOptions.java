package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.design.DesignClassPath;
import dev.pagetwin.checker.design.DesignSource;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.check.ClusterAndDesignName;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * Loads the design that {@code --design} and {@code --classpath} name: a built-in one, a {@code .java} file or a class.
 * Constructor arguments may follow a file or a class, as in {@code Pool.java(8,true)}.
 */
public final class DesignOptions {
    @Option(
            names = "--design",
            paramLabel = "NAME|FILE|CLASS",
            completionCandidates = Names.OfDesigns.class,
            converter = ShortName.class,
            description =
                    "Test a Java implementation of tag hooks, contpte or tag storage: a built-in one (see pagetwin "
                            + "list designs), your .java file, or your class on --classpath. Parameters follow, as in "
                            + "'Pool.java(8,true)'. The design runs with your privileges.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--classpath",
            paramLabel = "PATH",
            description =
                    "Jars and directories that hold the --design class or its libraries, as for java: a:b, or 'lib/*'. Repeatable.")
    private List<String> classpath = new ArrayList<>();

    private final Map<Path, DesignSource> compiled = new ConcurrentHashMap<>();

    private final List<UserDesign> loaded = new CopyOnWriteArrayList<>();

    /** Refuses an overlong value before a message can repeat it. */
    static final class ShortName implements ITypeConverter<String> {
        private static final int MAX_LENGTH = 1000;

        /** @throws TypeConversionException if the value is too long */
        @Override
        public String convert(String value) {
            if (value.length() > MAX_LENGTH) {
                throw new TypeConversionException("found " + value.length() + " characters, expected at most "
                        + MAX_LENGTH + ", of which " + DesignParameters.MAX_LENGTH + " for the parameters");
            }
            return value;
        }
    }

    public boolean isGiven() {
        return !names.isEmpty() || !classpath.isEmpty();
    }

    public List<String> names() {
        return List.copyOf(names);
    }

    /** Call this only if {@link #isGiven}. */
    public String givenOptionName() {
        return names.isEmpty() ? "--classpath" : "--design";
    }

    /** @throws BadInput if the options conflict, or the design is unknown or cannot be loaded */
    public Design loadOrReference() {
        return load(singleName());
    }

    /** @throws BadInput if the options conflict, or the design is unknown or cannot be loaded */
    public @Nullable Design loadIfSelected() {
        return isGiven() ? loadOrReference() : null;
    }

    /** @throws BadInput if the options conflict, or the design is unknown or cannot be loaded */
    public Design load(String designName) {
        rejectUselessClasspath(designName);
        Design builtIn = Designs.named(designName);
        if (builtIn != null) {
            return builtIn;
        }
        boolean looksLikeFileOrClass = designName.contains(".") || !classpath.isEmpty();
        if (!looksLikeFileOrClass) {
            // Probably a misspelt built-in design.
            throw BadInput.unknown(
                    "--design", designName, "a design, a .java file or a class", Names.designs(), "list designs");
        }
        try {
            UserDesign design = isJavaFile(designName)
                    ? UserDesign.load(compileOnce(designName), DesignSource.parametersIn(designName))
                    : UserDesign.load(designName, classpathEntries());
            loaded.add(design);
            return design;
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    private void rejectUselessClasspath(String designName) {
        if (classpath.isEmpty()) {
            return;
        }
        if (names.isEmpty()) {
            throw new BadInput("--classpath without --design: expected the name of a class on it");
        }
        if (names.stream().allMatch(DesignOptions::isBuiltIn)) {
            throw new BadInput(
                    "--classpath: has no effect with the built-in design " + designName + "; add --design CLASS");
        }
    }

    /**
     * {@code onSourceDirectory} gets each directory that the compiler searches, before any file in it is read.
     *
     * @throws BadInput if the file cannot be compiled
     */
    public void compileIfJavaFile(Progress progress, Consumer<Path> onSourceDirectory) {
        String designName = singleName();
        if (isJavaFile(designName)) {
            progress.at("compiling " + DesignSource.fileIn(designName), /* steps= */ 0, /* max= */ 0);
            compileOnce(designName, onSourceDirectory);
        }
        if (!names.isEmpty()) {
            progress.at("loading " + designName, /* steps= */ 0, /* max= */ 0);
        }
    }

    private DesignSource compileOnce(String designName, Consumer<Path> onSourceDirectory) {
        return compiled.computeIfAbsent(
                DesignSource.fileIn(designName),
                file -> DesignSource.compile(file, classpathEntries(), onSourceDirectory));
    }

    private DesignSource compileOnce(String designName) {
        return compileOnce(designName, _ -> {});
    }

    public void unload() {
        loaded.forEach(UserDesign::closeJars);
        loaded.clear();
        compiled.values().forEach(DesignSource::discard);
        compiled.clear();
    }

    public DesignOptions unloadedCopy() {
        DesignOptions copy = new DesignOptions();
        copy.names.addAll(names);
        copy.classpath.addAll(classpath);
        return copy;
    }

    /**
     * The Java file and the entries of the class path, which need not exist yet.
     *
     * @throws BadInput if there are no files to watch, or if the Java file has a problem that editing it cannot correct
     */
    public List<Path> watchedPaths() {
        List<Path> paths = new ArrayList<>();
        classpath.forEach(text -> paths.addAll(DesignClassPath.pathsToWatch(text)));
        String designName = singleName();
        if (isJavaFile(designName)) {
            Path file = DesignSource.fileIn(designName);
            DesignSource.requireCompilable(file);
            paths.add(file);
        } else if (classpath.isEmpty() || isBuiltIn(designName)) {
            throw new BadInput(
                    "--watch: has no files to watch; add --design FILE.java, or --design CLASS and --classpath");
        }
        return paths;
    }

    /** Sends the design's classes to the workers. Null if {@code cluster} is null, which means a local search. */
    public @Nullable ClusterAndDesignName shipToCluster(@Nullable SearchCluster cluster, Compare compare) {
        if (cluster == null) {
            return null;
        }
        List<String> paths = runtimeClasspath().stream()
                .map(path -> path.toAbsolutePath().toString())
                .toList();
        DesignName loadingInstructions = new DesignName(/* bug= */ null, classWithArguments(), paths, compare);
        return new ClusterAndDesignName(cluster, loadingInstructions.shippedTo(cluster));
    }

    /** For example, {@code Pool.java(8)} becomes {@code example.Pool(8)}. */
    private String classWithArguments() {
        String designName = singleName();
        if (!isJavaFile(designName)) {
            return designName;
        }
        return compileOnce(designName).className() + DesignSource.parametersIn(designName);
    }

    private List<Path> runtimeClasspath() {
        return isJavaFile(singleName()) ? compileOnce(singleName()).classpath() : classpathEntries();
    }

    private String singleName() {
        if (names.size() > 1) {
            throw new BadInput("--design: is given " + names.size() + " times, but this command takes one design");
        }
        return names.isEmpty() ? Designs.reference().name() : names.get(0);
    }

    private List<Path> classpathEntries() {
        return classpath.stream()
                .flatMap(text -> DesignClassPath.parse(text).stream())
                .toList();
    }

    private static boolean isBuiltIn(String designName) {
        return Designs.named(designName) != null;
    }

    private static boolean isJavaFile(String designName) {
        return DesignSource.namesJavaFile(designName);
    }
}
