package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.design.trace.TracedCall;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.Bulk;
import dev.pagetwin.spec.op.Raced;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The lines of a failure that say what to do next: the source to open, the command that replays it, and how to keep it. */
public final class FailureAdvice {
    private static final Path LAUNCHER = Path.of("checker", "pagetwin");

    private FailureAdvice() {}

    /** All advice on a counterexample that is saved in a file. Its paths are absolute, so that a line works in any directory. */
    public static List<String> lines(Counterexample cex, RecordedRun recording, Design design, Path file) {
        List<String> lines = new ArrayList<>(source(cex, recording, design));
        String replay = "to replay: " + launcher() + " replay "
                + quoted(file.toAbsolutePath().normalize());
        if (design instanceof UserDesign own) {
            lines.add(replay + (cex.compare() == Compare.STATE ? " --strict" : "") + " --design "
                    + quoted(own.fullName()) + classpath(own));
            lines.add("to keep it as a test: copy it to src/test/counterexamples, and extend LockstepContract");
        } else if (cex.bug() != null) {
            lines.add(replay);
        } else if (Designs.ALL.contains(design)) {
            lines.add(replay);
            lines.add("to keep it as a test: copy it to counterexamples/fixed");
        }
        return lines;
    }

    /** Names the code that ran last, or nothing if the design is C source, whose own notes have that. */
    public static List<String> source(Counterexample cex, RecordedRun recording, Design design) {
        if (design instanceof UserDesign own) {
            return List.of("to open: " + lastHook(recording).orElse(own.fullName() + ", none of whose hooks ran"));
        }
        if (cex.bug() != null || !Designs.ALL.contains(design) || cex.ops().isEmpty()) {
            return List.of();
        }
        Class<?> last = Raced.without(cex.ops().get(cex.ops().size() - 1)).getClass();
        return List.of(
                "to open: " + implementationOf(last) + ", which runs step "
                        + cex.ops().size(),
                "its rule: " + ruleOf(last));
    }

    /** The file that implements an operation, relative to the top of a checkout. */
    static String implementationOf(Class<?> operation) {
        String directory = Bulk.class.isAssignableFrom(operation) ? "bulk/" : "path/";
        return "impl/src/main/java/dev/pagetwin/impl/" + directory + fileOf(operation);
    }

    /** The file with the rule of an operation, relative to the top of a checkout. */
    static String ruleOf(Class<?> operation) {
        return "spec/src/main/java/dev/pagetwin/spec/op/" + fileOf(operation);
    }

    private static String fileOf(Class<?> operation) {
        return operation.getNestHost().getSimpleName() + ".java";
    }

    private static Optional<String> lastHook(RecordedRun recording) {
        String last = null;
        for (var step : new TreeMap<>(recording.calls()).entrySet()) {
            for (TracedCall hook : step.getValue().hooks()) {
                if (hook.byUser()) {
                    last = hook.place() + ", " + hook.name() + "(), the last of its hooks to run, in step "
                            + step.getKey();
                }
            }
        }
        return Optional.ofNullable(last);
    }

    /** The launcher of this checkout or archive. The one on the PATH may be missing, or lack the bug. */
    private static String launcher() {
        Path start = Path.of(System.getProperty("pagetwin.root", "")).toAbsolutePath();
        for (Path directory = start.normalize(); directory != null; directory = directory.getParent()) {
            if (Files.isRegularFile(directory.resolve(LAUNCHER))) {
                return quoted(directory.resolve(LAUNCHER));
            }
        }
        return "pagetwin";
    }

    private static String classpath(UserDesign design) {
        String entries = design.classpath().stream()
                .map(path -> path.toAbsolutePath().normalize().toString())
                .distinct()
                .collect(Collectors.joining(File.pathSeparator));
        return entries.isEmpty() ? "" : " --classpath " + quoted(entries);
    }

    private static String quoted(Object argument) {
        String word = argument.toString();
        return word.matches("[\\w./:@-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
