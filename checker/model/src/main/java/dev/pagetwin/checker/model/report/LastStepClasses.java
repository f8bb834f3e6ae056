package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.design.DesignClasses;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Names the classes of {@code impl} that the failing step of a built-in design has run. */
public final class LastStepClasses {
    private static final String SOURCES = "impl/src/main/java/";

    /** The code of the operations and of the designs, as opposed to the data structures below it. */
    private static final Pattern LOGIC = Pattern.compile("dev\\.pagetwin\\.impl\\.(path|bulk|arch)\\.");

    private static final int FILES_NAMED = 3;
    private static final Duration GIT_LIMIT = Duration.ofSeconds(10);

    private LastStepClasses() {}

    static List<String> lines(Counterexample cex, Design design) {
        String root = System.getProperty("pagetwin.root");
        return lines(cex, design, root == null ? null : Path.of(root));
    }

    /**
     * Each class that is edited in {@code checkout} gets a line with its file. If there is none, the first does, after
     * the other edited files: an earlier step may have done the harm.
     */
    public static List<String> lines(Counterexample cex, Design design, @Nullable Path checkout) {
        List<String> classes = new ArrayList<>(DesignClasses.lookUp()
                .map(loader ->
                        loader.implClassesOfLastStep(DesignField.of(design), cex.bounds(), cex.compare(), cex.ops()))
                .orElse(List.of()));
        if (classes.isEmpty()) {
            return List.of();
        }
        classes.sort(Comparator.comparing(name -> !LOGIC.matcher(name).lookingAt()));

        Set<String> editedFiles = checkout == null ? Set.of() : editedFilesIn(checkout);
        List<String> edited = classes.stream()
                .filter(name -> editedFiles.contains(fileOf(name)))
                .toList();
        List<String> lines = new ArrayList<>();
        if (edited.isEmpty()) {
            editedFiles.stream()
                    .sorted()
                    .limit(FILES_NAMED)
                    .forEach(file ->
                            lines.add("edited, but not run by step " + cex.ops().size() + ": " + file));
        }
        for (String name : edited.isEmpty() ? List.of(classes.getFirst()) : edited) {
            lines.add("step " + cex.ops().size() + " ran " + fileOf(name) + (edited.isEmpty() ? "" : " (edited)"));
            classes.remove(name);
        }
        if (!classes.isEmpty()) {
            classes.replaceAll(name -> name.substring(name.lastIndexOf('.') + 1));
            lines.addAll(Wrap.words("it also ran ", String.join(", ", classes)));
        }
        return lines;
    }

    private static String fileOf(String className) {
        return SOURCES + className.replace('.', '/') + ".java";
    }

    /** The files that differ from the last commit. Empty if git cannot tell, as in the release archive. */
    private static Set<String> editedFilesIn(Path checkout) {
        if (!Files.exists(checkout.resolve(".git"))) {
            return Set.of();
        }
        try {
            Subprocess.Result status = new Subprocess(
                            "git",
                            "--no-optional-locks",
                            "status",
                            "--porcelain",
                            "--no-renames",
                            "-uall",
                            "--",
                            SOURCES)
                    .inDirectory(checkout)
                    .run(Path.of(System.getProperty("java.io.tmpdir")), GIT_LIMIT);
            return status.out()
                    .lines()
                    .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                    .collect(Collectors.toSet());
        } catch (SetupException _) {
            return Set.of();
        }
    }
}
