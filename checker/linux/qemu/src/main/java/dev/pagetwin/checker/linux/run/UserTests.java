package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.report.ProgramReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The user's own tests, as given to {@code linux run} or {@code linux check --run}. They are litmus tests (short lists
 * of system calls, run by {@link LitmusRun}) and programs in C. They are first {@link #read}, so that mistakes show
 * before anything is built, then compiled, and then run on a booted kernel.
 *
 * @param exhaustive whether {@code delay=*} preempts at every instruction
 * @param programs the programs as the user has named them
 * @param compiled the programs, once they are ready to run
 */
public record UserTests(
        List<Litmus> litmus, boolean exhaustive, List<UserProgram> programs, List<CompiledProgram> compiled) {
    public static final UserTests NONE = new UserTests(List.of(), /* exhaustive= */ false, List.of(), List.of());

    /** The message of {@code linux run} if all tests pass. */
    public static final String PASSED = "no new failure";

    /** The part of the progress that the tests take if a search follows. */
    private static final double SHARE_BEFORE_SEARCH = 0.2;

    /**
     * What the tests can use if the kernel was built from {@code --tree}.
     *
     * @param coverage maps the changed lines to instructions; null without a series
     * @param ranOnBase receives the instructions that programs run on the kernel without the series
     */
    public record TreeContext(BuiltTree kernels, @Nullable PatchCoverage coverage, BitSet ranOnBase) {}

    /**
     * Reads files, directories of litmus tests, or standard input for {@code -}.
     *
     * @param linux the tree of {@code --tree}, or null
     * @throws BadInput at the first mistake
     */
    public static UserTests read(List<Path> arguments, boolean exhaustive, @Nullable Path linux) {
        List<UserProgram> programs = new ArrayList<>();
        Set<Path> litmusFiles = new LinkedHashSet<>();
        for (Path argument : new LinkedHashSet<>(arguments)) {
            Optional<UserProgram> program = UserProgram.parse(argument.toString(), linux);
            if (program.isPresent()) {
                programs.add(program.get());
            } else {
                litmusFiles.addAll(litmusFiles(CexFiles.resolveArgument(argument)));
            }
        }
        List<Litmus> litmus = litmusFiles.stream().map(LitmusFiles::read).toList();
        if (exhaustive && litmus.stream().noneMatch(Litmus::sweepsDelay)) {
            throw new BadInput("--exhaustive: has no effect without a litmus test that has delay=*");
        }
        return new UserTests(litmus, exhaustive, programs, /* compiled= */ List.of());
    }

    /** These tests with {@code --exhaustive} as given, even if it has no effect on them. */
    public UserTests withExhaustive(boolean everyInstruction) {
        return new UserTests(litmus, everyInstruction, programs, compiled);
    }

    /**
     * Compiles the programs for a kernel image.
     *
     * @throws BadInput with the compiler's error
     */
    public UserTests compile(ProgramBuilder builder) {
        return compile(builder, /* changes= */ List.of(), /* selftests= */ List.of());
    }

    /** Compiles the programs for a series, and adds its selftests. */
    public UserTests compile(ProgramBuilder builder, List<Series.FileChange> changes, List<CompiledProgram> selftests) {
        List<CompiledProgram> ready = new ArrayList<>();
        for (UserProgram program : programs) {
            ready.add(
                    new CompiledProgram(program.name(), builder.build(program), Selftests.isInBase(program, changes)));
        }
        ready.addAll(selftests);
        return new UserTests(litmus, exhaustive, programs, ready);
    }

    private static List<Path> litmusFiles(Path path) {
        return Files.isDirectory(path) ? CexFiles.listFilesBelow(path, Litmus.EXTENSION) : List.of(path);
    }

    public boolean isEmpty() {
        return litmus.isEmpty() && compiled.isEmpty();
    }

    /**
     * Runs the litmus tests, and then the programs. {@code treeContext} is null for a kernel image. The tests take
     * {@code progressShare} of the remaining progress.
     */
    public void run(KernelRun run, @Nullable TreeContext treeContext, double progressShare) {
        Debugger debugger = new Debugger(run, DebugRequest.NONE, treeContext == null ? null : treeContext.kernels());
        for (int i = 0; i < litmus.size() && !run.context().stop().shouldStop(); i++) {
            int testsLeft = litmus.size() - i;
            new LitmusRun(run, treeContext, debugger, litmus.get(i)).run(exhaustive, progressShare / testsLeft);
        }
        if (treeContext != null && !compiled.isEmpty()) {
            String config =
                    Directories.readLatin1(treeContext.kernels().patched().config());
            ProgramReport.addressSpaceLimit(config)
                    .ifPresent(note -> run.summary().note(Topic.NOTE, note));
        }
        BitSet ranOnBase = treeContext == null ? new BitSet() : treeContext.ranOnBase();
        for (int i = 0; i < compiled.size() && !run.context().stop().shouldStop(); i++) {
            BitSet baseInstructions = compiled.get(i).run(run);
            ranOnBase.or(baseInstructions);
        }
    }

    /**
     * Runs these tests, and then {@code search}. With {@code --fail-fast}, the search is skipped if a test has failed.
     */
    public void runThenSearch(KernelRun run, @Nullable TreeContext treeContext, Runnable search) {
        run(run, treeContext, SHARE_BEFORE_SEARCH);
        if (run.target().failFast() && run.summary().tests().stream().anyMatch(run.context()::failsRun)) {
            run.summary().note(Topic.SKIPPED, "the search, because of --fail-fast");
        } else {
            search.run();
        }
    }
}
