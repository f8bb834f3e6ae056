package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.check.Rehearsal;
import dev.pagetwin.checker.model.check.Remote;
import dev.pagetwin.checker.model.design.ClassPath;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** The options that select a Java design: a built-in one, or a user's class. */
public final class DesignOptions {
    @Option(
            names = "--design",
            paramLabel = "NAME|CLASS",
            completionCandidates = Names.OfDesigns.class,
            description =
                    "Test a Java implementation of tag hooks, contpte or tag storage: a built-in one (see pagetwin "
                            + "list designs) or your class, with any parameters as in 'my.Pool(8,true)'. "
                            + "The class runs with your privileges.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--classpath",
            paramLabel = "PATH",
            description =
                    "Jars and directories that hold the --design class, as for java: a:b, or 'lib/*'. Repeatable.")
    private List<String> classpath = new ArrayList<>();

    public boolean given() {
        return !names.isEmpty() || !classpath.isEmpty();
    }

    /** The values of {@code --design}. Most commands take only one. */
    public List<String> names() {
        return List.copyOf(names);
    }

    /** The name of the only design; by default, of the reference. */
    private String name() {
        if (names.size() > 1) {
            throw new BadInput("--design: is given " + names.size() + " times, but this command takes one design");
        }
        return names.isEmpty() ? Designs.reference().name() : names.get(0);
    }

    /** One of the options that were given, for an error message. */
    public String option() {
        return names.isEmpty() ? "--classpath" : "--design";
    }

    private List<Path> classpathEntries() {
        return classpath.stream()
                .flatMap(text -> ClassPath.parse(text).stream())
                .toList();
    }

    /**
     * Loads the design; the default is the reference.
     *
     * @throws BadInput if the options conflict, or the design is unknown or cannot be loaded
     */
    public Design design() {
        return load(name());
    }

    /**
     * Loads the design, or returns null if no option selects one.
     *
     * @throws BadInput if the options conflict, or the design is unknown or cannot be loaded
     */
    public @Nullable Design selected() {
        return given() ? design() : null;
    }

    /**
     * Loads one of the {@link #names}.
     *
     * @throws BadInput if the options conflict, or the design is unknown or cannot be loaded
     */
    public Design load(String wanted) {
        if (!classpath.isEmpty()) {
            if (names.isEmpty()) {
                throw new BadInput("--classpath without --design: expected the name of a class on it");
            }
            if (names.stream().allMatch(name -> Designs.named(name) != null)) {
                throw new BadInput(
                        "--classpath: has no effect with the built-in design " + wanted + "; add --design CLASS");
            }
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
    public void rehearse(List<Path> files) {
        if (names.size() == 1 && Designs.named(name()) == null) {
            Rehearsal.of(() -> UserDesign.uninspected(name(), classpathEntries(), null), files);
        }
    }

    /** Sends the design to a cluster's workers. Returns null without a cluster. */
    public @Nullable Remote on(@Nullable SearchCluster cluster, Compare compare) {
        if (cluster == null) {
            return null;
        }
        List<String> paths = classpathEntries().stream()
                .map(path -> path.toAbsolutePath().toString())
                .toList();
        return new Remote(cluster, new DesignName(null, name(), paths, compare).shippedTo(cluster));
    }
}
