package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.kbuild.UserProgram;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Compiles the selftests that a series adds or changes. */
final class Selftests {
    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("/(x86|powerpc|riscv|s390|sparc|loongarch)\\w*/");

    /** A library, a tool or a generated file that our build lacks. */
    private static final Pattern OUR_LIMIT =
            Pattern.compile("No such file|not found|cannot find|No rule to make|(?i)Error 127");

    private Selftests() {}

    /** Whether the base has this selftest too. */
    static boolean isOld(UserProgram program, List<Series.FileChange> changes) {
        return program.tree() != null
                && changes.stream()
                        .noneMatch(file ->
                                file.before().isEmpty() && program.file().equals(Path.of(file.path())));
    }

    /**
     * The summary names each changed file of the selftests that does not run.
     *
     * @param named the programs that run anyway, maybe with arguments
     * @param build compiles a program in one version of the tree
     * @throws BadInput if the series is why one does not compile
     */
    static List<CompiledProgram> of(
            Path tree,
            Series series,
            List<UserProgram> named,
            BiFunction<Overlay, UserProgram, byte[]> build,
            KernelSummary summary) {
        List<CompiledProgram> programs = new ArrayList<>();
        for (Series.FileChange file : series.changes()) {
            if (!file.path().matches(UserProgram.SELFTESTS + ".*\\.([chS]|sh|py)")
                    || file.after().isEmpty()
                    || named.stream().anyMatch(one -> one.file().equals(Path.of(file.path())))) {
                continue;
            }
            UserProgram program = new UserProgram(Path.of(file.path()), List.of(), tree);
            Consumer<String> skip = reason -> summary.line(Topic.SKIPPED, program.name() + ": " + reason);
            if (OTHER_ARCHITECTURE.matcher(file.path()).find()) {
                skip.accept("for another architecture");
            } else if (!UserProgram.hasMain(file.path(), file.after())) {
                skip.accept("not a C program; --run takes the programs that it affects");
            } else {
                boolean old = isOld(program, series.changes());
                try {
                    programs.add(new CompiledProgram(program.name(), build.apply(series.patched(), program), old));
                } catch (BadInput e) {
                    boolean ours = e.lines().stream().anyMatch(OUR_LIMIT.asPredicate());
                    if (!ours && (!old || compiles(() -> build.apply(series.base(), program)))) {
                        throw e;
                    }
                    skip.accept("pagetwin cannot build it: "
                            + e.lines().get(Math.min(1, e.lines().size() - 1)));
                    summary.caveat(program.name() + " was not built");
                }
            }
        }
        return programs;
    }

    private static boolean compiles(Runnable build) {
        try {
            build.run();
            return true;
        } catch (BadInput e) {
            return false;
        }
    }
}
