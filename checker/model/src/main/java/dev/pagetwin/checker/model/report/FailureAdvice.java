package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.design.trace.TracedCall;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Bulk;
import dev.pagetwin.spec.op.Raced;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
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
        if (design instanceof UserDesign own && !SuiteDesigns.contains(own)) {
            lines.add(replay + (cex.compare() == Compare.STATE ? " --strict" : "") + " --design "
                    + quoted(own.fullName()) + classpath(own));
            lines.add("to keep it as a test: copy it to src/test/counterexamples, and extend LockstepContract");
        } else if (cex.bug() != null || hasKnownBug(design)) {
            lines.add(replay);
        } else if (isOurs(design)) {
            lines.add(replay);
            lines.add("to keep it as a test: copy it to counterexamples/fixed");
        }
        return lines;
    }

    /** Names the code that ran last, or nothing if the design is C source, whose own notes have that. */
    public static List<String> source(Counterexample cex, RecordedRun recording, Design design) {
        if (design instanceof UserDesign own && !SuiteDesigns.contains(own)) {
            return usersSource(cex, recording, own);
        }
        if (cex.bug() != null || !isOurs(design) || cex.ops().isEmpty()) {
            return List.of();
        }
        Class<?> last = Raced.without(cex.ops().get(cex.ops().size() - 1)).getClass();
        List<String> lines = new ArrayList<>();
        lines.add("to open: " + implementationOf(last) + ", which runs step "
                + cex.ops().size() + ", and the code that it calls");
        lines.add("its rule: " + ruleOf(last));
        archCode(design, cex.bounds()).forEach(file -> lines.add("arch code: " + file));
        if (hasKnownBug(design)) {
            lines.add(design.name() + " models a published design with known bugs; see pagetwin list bugs");
        }
        return lines;
    }

    private static boolean isOurs(Design design) {
        return Designs.ALL.contains(design) || SuiteDesigns.contains(design);
    }

    /** Such a design is meant to fail, so its counterexample is no regression test. */
    private static boolean hasKnownBug(Design design) {
        return Designs.ALL.contains(design) && SeededBugs.ALL.stream().anyMatch(bug -> bug.design() == design);
    }

    /** The files of one of our designs that run on a machine, relative to the top of a checkout. */
    static List<String> archCode(Design design, Bounds bounds) {
        Set<Class<?>> classes = new LinkedHashSet<>();
        if (design instanceof UserDesign loaded) {
            classes.add(loaded.type());
        }
        design.boot(bounds).archClasses().forEach(type -> classes.add(type.getNestHost()));
        return classes.stream().map(FailureAdvice::sourceOf).toList();
    }

    private static String sourceOf(Class<?> type) {
        String module = type.getName().startsWith(Kernel.class.getPackageName()) ? "impl" : "checker/model";
        return module + "/src/main/java/" + type.getName().replace('.', '/') + ".java";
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

    private static String fileOf(Class<?> type) {
        return type.getNestHost().getSimpleName() + ".java";
    }

    /** Names the line that threw, or else the last hook with an effect. A hook that was called after it may have had to do more. */
    private static List<String> usersSource(Counterexample cex, RecordedRun recording, UserDesign design) {
        String thrown = Thrown.where(cex.divergence());
        if (thrown != null) {
            return List.of("to open: " + thrown.replaceFirst(": .*", ""));
        }
        String designFile = fileOf(design.type());
        String start = designFile + ", none of whose hooks had an effect";
        Set<String> idle = new LinkedHashSet<>();
        for (var step : new TreeMap<>(recording.calls()).entrySet()) {
            for (TracedCall hook : step.getValue().hooks()) {
                if (hook.byUser() && hook.hasEffect()) {
                    start = hook.place() + ", " + hook.name() + "(), the last of its hooks with an effect, in step "
                            + step.getKey() + (hook.place().startsWith(designFile) ? "" : "; see also " + designFile);
                    idle.clear();
                } else if (hook.byUser() || hook.isMissing()) {
                    idle.add(hook.name() + "() " + hook.place());
                }
            }
        }
        return idle.isEmpty()
                ? List.of("to open: " + start)
                : List.of("to open: " + start, "called later, without an effect: " + String.join(", ", idle));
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
