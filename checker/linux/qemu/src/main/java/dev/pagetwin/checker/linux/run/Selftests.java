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
 * Compiles the selftests that a series adds or changes. One that cannot run or compile here is skipped with a note,
 * unless the series has caused the compile error.
 */
public final class Selftests {
    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("/(x86|powerpc|riscv|s390|sparc|loongarch)\\w*/");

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

    static boolean isInBase(UserProgram program, List<Series.FileChange> changes) {
        // Only a selftest belongs to a kernel tree.
        boolean isSelftest = program.tree() != null;
        return isSelftest && changes.stream().noneMatch(change -> createsFileOf(program, change));
    }

    /**
     * Leaves out the {@code named} programs, which run anyway.
     *
     * @param build compiles a program with or without the series, and returns its archive for the initramfs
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
