package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.CrashPlace;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The lines of a failure's report that tell the reader what to do next. Above the steps goes the {@link #evidence}: the
 * places in the source to look at. Below them go the {@link #lines} that say how to replay the failure and how to keep
 * it as a test.
 *
 * <p>A counterexample ({@code cex}) is a stored failing run, and a <em>design</em> is the implementation that has
 * failed. A <em>checkout</em> is a copy of pagetwin's source tree. The advice depends on whose bug it is:
 *
 * <ul>
 *   <li>a user's design: the lines of that design, from {@link DesignEvidence};
 *   <li>a built-in design: the files of this checkout that specify and implement the failing step;
 *   <li>a seeded bug, which was planted on purpose: only the command that replays it.
 * </ul>
 */
public final class FailureAdvice {
    /** The script that starts pagetwin, relative to the top of a checkout. */
    private static final Path LAUNCHER = Path.of("checker", "pagetwin");

    private FailureAdvice() {}

    /**
     * The lines to print below the steps of a counterexample that is saved in {@code file}. The replay command has
     * absolute paths, so that it works in any directory.
     */
    public static List<String> lines(Counterexample cex, Design design, Path file) {
        List<String> lines = new ArrayList<>(relatedFiles(cex, design));
        boolean isLoadedByUser = !loadArguments(design).isEmpty();
        if (isLoadedByUser) {
            lines.add(replay(cex, design, file));
            // LockstepContract is the test base class that replays the files of that directory.
            lines.add("to keep it as a test: copy it to src/test/counterexamples, and extend LockstepContract");
        } else if (isSeededBug(cex) || hasKnownBug(design)) {
            // The failure is expected, so it is not worth keeping as a test.
            lines.add(replay(cex, design, file));
        } else if (isBuiltIn(design)) {
            lines.add(replay(cex, design, file));
            lines.add("to keep it as a test: copy it to counterexamples/fixed");
        }
        return lines;
    }

    /** The line with the command that replays a file. */
    public static String replay(Counterexample cex, Design design, Path file) {
        return "to replay: "
                + replayCommand(cex, design, file.toAbsolutePath().normalize().toString());
    }

    /**
     * The command that replays a file.
     *
     * @param design the design that has failed, or null if it is not loaded
     */
    public static String replayCommand(Counterexample cex, @Nullable Design design, String file) {
        String subcommand = design == null ? "replay" : design.replayCommand();
        String command = launcher() + " " + subcommand + " " + shellQuoted(file);
        List<String> arguments = design == null ? List.of() : loadArguments(design);
        if (!arguments.isEmpty()) {
            String options = arguments.stream().map(FailureAdvice::shellQuoted).collect(Collectors.joining(" "));
            return command + (needsStrictOption(cex) ? " --strict " : " ") + options;
        }
        boolean fileIdentifiesDesign = isSeededBug(cex) || (design != null && isBuiltIn(design));
        return fileIdentifiesDesign ? command : command + "  # add the options that choose " + cex.design();
    }

    /**
     * Like {@link #replayCommand}, for a {@code .steps} file. A {@code .steps} file names no design, so the command has
     * to name it. If the steps came from standard input ({@code -}), the command has a placeholder for the file.
     */
    public static String replayCommandOfSteps(Counterexample cex, Design design, String file) {
        String command = replayCommand(cex, design, file.equals("-") ? "FILE.steps" : file);
        // A user's design is already in the command, and the reference is the default.
        if (!isBuiltIn(design) || design == Designs.reference()) {
            return command;
        }
        return command + (needsStrictOption(cex) ? " --strict" : "") + " --design " + shellQuoted(design.name());
    }

    /**
     * The arguments with which a replay loads the design. A built-in design needs none, since the counterexample names
     * it.
     */
    private static List<String> loadArguments(Design design) {
        return isBuiltIn(design) ? List.of() : design.origin().loadArguments();
    }

    /**
     * The lines to print above the steps, which name the places in the source that have to do with the failure. There
     * are none for a seeded bug, whose place is known, or for a design in C, which reports such places itself.
     */
    public static List<String> evidence(Counterexample cex, RecordedRun recording, Design design) {
        Divergence failure = cex.divergence();
        List<String> lines = new ArrayList<>();
        // The evidence for a user's design comes from the recorded calls of its hooks (the methods that the kernel
        // calls). The design's probe says whether these calls can be recorded.
        boolean isTraceableUserDesign = design.probe().tracesCalls() && !isBuiltIn(design);
        if (isTraceableUserDesign) {
            if (CrashPlace.isInDesign(failure)) {
                return thrownAt(failure);
            }
            if (failure.failure() == FailureClass.CRASH) {
                lines.add("no line of the design has thrown: also check what its hooks return");
            }
            lines.addAll(new DesignEvidence(failure, recording, design.probe()).lines());
        } else if (isBugInBuiltInDesign(cex, design)) {
            lines.addAll(thrownAt(failure));
            lines.add("step " + cex.ops().size() + " starts in " + implementationOf(lastOperation(cex)));
        }
        return lines;
    }

    private static boolean isSeededBug(Counterexample cex) {
        return cex.bug() != null;
    }

    /** Whether the failure was found by comparing whole states, which a replay must ask for with {@code --strict}. */
    private static boolean needsStrictOption(Counterexample cex) {
        return cex.compare() == Compare.STATE;
    }

    /** Whether a built-in design has failed without a seeded bug. */
    private static boolean isBugInBuiltInDesign(Counterexample cex, Design design) {
        return !isSeededBug(cex) && isBuiltIn(design);
    }

    /** The class of the failing operation. If the operation is wrapped in a race, this is the class inside. */
    private static Class<?> lastOperation(Counterexample cex) {
        Op last = cex.ops().get(cex.ops().size() - 1);
        return Raced.without(last).getClass();
    }

    /** For a built-in design, names the file that specifies the failing step and the files of the arch code. */
    public static List<String> relatedFiles(Counterexample cex, Design design) {
        if (!isBugInBuiltInDesign(cex, design)) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add("the rule of step " + cex.ops().size() + ": " + ruleOf(lastOperation(cex)));
        archCode(design, cex.bounds()).forEach(file -> lines.add("arch code: " + file));
        if (hasKnownBug(design)) {
            lines.add(design.name() + " models a published design with known bugs; see pagetwin list bugs");
        } else if (SuiteDesigns.contains(design)) {
            lines.add(design.name() + " is a design with which pagetwin tests impl, so look there first");
        }
        return lines;
    }

    /** A line with the place of the exception that has ended a run, without its message; none if nothing was thrown. */
    private static List<String> thrownAt(Divergence divergence) {
        Thrown.Place place = CrashPlace.of(divergence);
        if (place == null) {
            return List.of();
        }
        return List.of((place.isEndlessLoop() ? "stopped at " : "thrown at ") + place.location());
    }

    /** Whether the design ships with pagetwin, either for users to choose or for pagetwin's own test suite. */
    private static boolean isBuiltIn(Design design) {
        return Designs.ALL.contains(design) || SuiteDesigns.contains(design);
    }

    /**
     * Whether the design models a published design with known bugs. The list of seeded bugs includes those bugs.
     */
    private static boolean hasKnownBug(Design design) {
        return Designs.ALL.contains(design) && SeededBugs.ALL.stream().anyMatch(bug -> bug.design() == design);
    }

    /** The source files of the architecture code that a built-in design runs, relative to the top of a checkout. */
    public static List<String> archCode(Design design, Bounds bounds) {
        Set<Class<?>> classes = new LinkedHashSet<>(design.origin().classes());
        // Boot a kernel to learn which classes it uses. A nested class is in the file of its top-level class (nest
        // host).
        design.boot(bounds).archClasses().forEach(type -> classes.add(type.getNestHost()));
        return classes.stream().map(FailureAdvice::sourceOf).toList();
    }

    /** The source file of a top-level class, relative to the top of a checkout. */
    private static String sourceOf(Class<?> type) {
        String module = type.getName().startsWith(Kernel.class.getPackageName()) ? "impl" : "checker/model";
        return module + "/src/main/java/" + type.getName().replace('.', '/') + ".java";
    }

    /** The file that implements an operation, relative to the top of a checkout. */
    public static String implementationOf(Class<?> operation) {
        // The kernel saves and restores its state itself, so this operation has no file of its own.
        if (operation == Bulk.Snapshot.class) {
            return sourceOf(Kernel.class);
        }
        // A bulk operation is a whole system call on a range of pages. These have a directory of their own.
        boolean isBulk = Bulk.class.isAssignableFrom(operation);
        String directory = isBulk ? "bulk/" : "path/" + subpackageOf(operation) + "/";
        return "impl/src/main/java/dev/pagetwin/impl/" + directory + fileOf(operation);
    }

    /** The file of the specification that defines an operation, relative to the top of a checkout. */
    public static String ruleOf(Class<?> operation) {
        return "spec/src/main/java/" + operation.getNestHost().getName().replace('.', '/') + ".java";
    }

    /** The last part of the operation's package, which has the same name in {@code spec/op} and {@code impl/path}. */
    private static String subpackageOf(Class<?> operation) {
        String packageName = operation.getPackageName();
        return packageName.substring(packageName.lastIndexOf('.') + 1);
    }

    private static String fileOf(Class<?> type) {
        return type.getNestHost().getSimpleName() + ".java";
    }

    /**
     * Searches upwards from pagetwin's directory for the {@link #LAUNCHER}, and returns its quoted path. The bare
     * command {@code pagetwin} is only a fallback, because it may be missing from the PATH, or may be another build.
     */
    private static String launcher() {
        Path start = Path.of(System.getProperty("pagetwin.root", "")).toAbsolutePath();
        for (Path directory = start.normalize(); directory != null; directory = directory.getParent()) {
            if (Files.isRegularFile(directory.resolve(LAUNCHER))) {
                return shellQuoted(directory.resolve(LAUNCHER));
            }
        }
        return "pagetwin";
    }

    /** Quotes an argument for a POSIX shell, unless it has only harmless characters. */
    private static String shellQuoted(Object argument) {
        String word = argument.toString();
        boolean isHarmless = word.matches("[\\w./:@-]+");
        // A quote within the word closes the quoting, is escaped, and opens the quoting again.
        return isHarmless ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
