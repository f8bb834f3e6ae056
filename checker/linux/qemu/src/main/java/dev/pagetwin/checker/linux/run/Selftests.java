package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Compiles the kernel selftests (in {@code tools/testing/selftests}) that a patch series adds or changes, so that
 * {@code linux check} can run them. A test that cannot run here is skipped with a note. A test that does not compile
 * is skipped too, unless the series has caused the compile error.
 */
public final class Selftests {
    /** Matches a directory of another architecture in a path, such as {@code /x86_64/}. */
    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("/(x86|powerpc|riscv|s390|sparc|loongarch)\\w*/");

    /** A source file or script among the selftests, such as {@code tools/testing/selftests/mm/cow.c}. */
    private static final String TEST_SOURCE = UserProgram.SELFTESTS + ".*\\.([chS]|sh|py)";

    /** Matches a compile error about a library, tool or generated file that pagetwin's build lacks. */
    private static final Pattern MISSING_DEPENDENCY =
            Pattern.compile("No such file|not found|cannot find|No rule to make|(?i)Error 127");

    private final Series series;
    private final BiFunction<Overlay, UserProgram, byte[]> build;
    private final KernelSummary summary;
    private final List<CompiledProgram> programs = new ArrayList<>();

    private Selftests(Series series, BiFunction<Overlay, UserProgram, byte[]> build, KernelSummary summary) {
        this.series = series;
        this.build = build;
        this.summary = summary;
    }

    /** Whether a program is a selftest that also exists in the base, which is the tree without the series. */
    static boolean isInBase(UserProgram program, List<Series.FileChange> changes) {
        // Only a selftest belongs to a kernel tree.
        boolean isSelftest = program.tree() != null;
        return isSelftest && changes.stream().noneMatch(change -> createsFileOf(program, change));
    }

    /**
     * Compiles the changed selftests. For each changed source file that will not run, adds a note to the summary.
     *
     * @param named the programs on the user's command line. They run anyway, so this method leaves them out
     * @param build compiles a program in one version of the tree, with or without the series, and returns its archive
     *     for the initramfs
     * @throws BadInput if a selftest does not compile, and the series is the cause
     */
    public static List<CompiledProgram> of(
            Path tree,
            Series series,
            List<UserProgram> named,
            BiFunction<Overlay, UserProgram, byte[]> build,
            KernelSummary summary) {
        Selftests selftests = new Selftests(series, build, summary);
        Set<Path> namedFiles = named.stream().map(UserProgram::file).collect(Collectors.toSet());
        for (Series.FileChange change : series.changes()) {
            // A file that the series deletes has no text afterwards.
            boolean isTestCode =
                    change.path().matches(TEST_SOURCE) && !change.after().isEmpty();
            if (isTestCode && !namedFiles.contains(Path.of(change.path()))) {
                selftests.add(new UserProgram(Path.of(change.path()), /* arguments= */ List.of(), tree), change);
            }
        }
        return selftests.programs;
    }

    /** Whether a change creates the source file of a program. A new file has no earlier text. */
    private static boolean createsFileOf(UserProgram program, Series.FileChange change) {
        return change.before().isEmpty() && program.file().equals(Path.of(change.path()));
    }

    private void add(UserProgram program, Series.FileChange change) {
        if (OTHER_ARCHITECTURE.matcher(change.path()).find()) {
            skip(program, "for another architecture");
        } else if (!UserProgram.hasMain(change.path(), change.after())) {
            skip(program, "not a C program; --run takes the programs that it affects");
        } else {
            compile(program);
        }
    }

    private void compile(UserProgram program) {
        boolean inBase = isInBase(program, series.changes());
        try {
            programs.add(new CompiledProgram(program.name(), build.apply(series.patched(), program), inBase));
        } catch (BadInput error) {
            List<String> lines = error.lines();
            boolean lacksDependency = lines.stream().anyMatch(MISSING_DEPENDENCY.asPredicate());
            // Unless a dependency is missing, the series is to blame if it has added the test, or if the test compiled
            // without the series.
            boolean causedBySeries = !lacksDependency && (!inBase || compilesInBase(program));
            if (causedBySeries) {
                throw error;
            }
            // The compiler's output starts on the second line.
            skip(program, "pagetwin cannot build it: " + lines.get(Math.min(1, lines.size() - 1)));
            summary.addCaveat(program.name() + " was not built");
        }
    }

    private void skip(UserProgram program, String reason) {
        summary.note(Topic.SKIPPED, program.name() + ": " + reason);
    }

    private boolean compilesInBase(UserProgram program) {
        try {
            build.apply(series.base(), program);
            return true;
        } catch (BadInput _) {
            return false;
        }
    }
}
