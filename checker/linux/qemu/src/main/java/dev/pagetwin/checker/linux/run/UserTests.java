package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.report.AddressSpaceNote;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.UnrunFiles;
import dev.pagetwin.checker.model.script.steps.StepFile;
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
 * The user's litmus tests and programs. They are {@link #read} before the kernel is built, so that mistakes show early.
 *
 * @param exhaustive whether {@code delay=*} preempts at every instruction, and not only at a sample
 * @param compiled empty until {@code compile} has been called
 */
public record UserTests(
        List<Litmus> litmus,
        boolean exhaustive,
        List<UserProgram> programs,
        List<CompiledProgram> compiled,
        UnrunFiles unrun) {
    public static final UserTests NONE =
            new UserTests(List.of(), /* exhaustive= */ false, List.of(), List.of(), new UnrunFiles());

    public static final String PASSED = "no new failure";

    private static final double SHARE_BEFORE_SEARCH = 0.2;

    /**
     * Exists only for {@code --tree}. {@code coverage} is null without a series. The tests add to {@code ranOnBase}.
     */
    public record TreeContext(BuiltTree kernels, @Nullable PatchCoverage coverage, BitSet ranOnBase) {}

    /**
     * Each argument is a program, a litmus file, a directory of them, or {@code -} for standard input.
     *
     * @throws BadInput if all tests are refused
     */
    public static UserTests read(List<Path> arguments, boolean exhaustive, @Nullable Path kernelTree) {
        List<UserProgram> programs = new ArrayList<>();
        Set<Path> litmusFiles = new LinkedHashSet<>();
        UnrunFiles unrun = new UnrunFiles();
        for (Path argument : new LinkedHashSet<>(arguments)) {
            unrun.attempt(argument.toString(), argument, () -> {
                rejectOtherFormats(argument);
                Optional<UserProgram> program = UserProgram.parse(argument.toString(), kernelTree);
                if (program.isPresent()) {
                    programs.add(program.get());
                } else {
                    litmusFiles.addAll(litmusFiles(CexFiles.resolveArgument(argument), unrun));
                }
            });
        }
        List<Litmus> litmus = new ArrayList<>();
        litmusFiles.forEach(file -> unrun.attempt(file.toString(), file, () -> litmus.add(LitmusFiles.read(file))));
        unrun.rejectIfNothingRuns(litmus.size() + programs.size());
        if (exhaustive && litmus.stream().noneMatch(Litmus::sweepsDelay)) {
            throw new BadInput("--exhaustive: has no effect without a litmus test that has delay=*");
        }
        return new UserTests(litmus, exhaustive, programs, /* compiled= */ List.of(), unrun);
    }

    /**
     * Lets {@code --watch}, which reads only the files just saved, avoid {@link #read}'s check that a test needs the
     * option.
     */
    public UserTests withExhaustive(boolean everyInstruction) {
        return new UserTests(litmus, everyInstruction, programs, compiled, unrun);
    }

    /** @throws BadInput with the compiler's error */
    public UserTests compile(ProgramBuilder builder) {
        return compile(builder, /* changes= */ List.of(), /* selftests= */ List.of());
    }

    public UserTests compile(ProgramBuilder builder, List<Series.FileChange> changes, List<CompiledProgram> selftests) {
        List<CompiledProgram> ready = new ArrayList<>();
        for (UserProgram program : programs) {
            ready.add(
                    new CompiledProgram(program.name(), builder.build(program), Selftests.isInBase(program, changes)));
        }
        ready.addAll(selftests);
        return new UserTests(litmus, exhaustive, programs, ready, unrun);
    }

    private static void rejectOtherFormats(Path file) {
        if (CexFiles.hasSuffix(file.toString(), StepFile.EXTENSION)) {
            throw new BadInput(file + ": found model steps, expected a litmus test; pagetwin replay runs steps");
        }
        if (file.toString().matches("\\S*\\.(patch|diff|mbox)")) {
            throw new BadInput(file + ": found a patch, expected a litmus test or a program; give it to --patch");
        }
    }

    private static List<Path> litmusFiles(Path path, UnrunFiles unrun) {
        if (!Files.isDirectory(path)) {
            return List.of(path);
        }
        List<Path> files = new ArrayList<>();
        for (Path file : CexFiles.listTestsBelow(path, CexFiles.LITMUS)) {
            if (CexFiles.hasSuffix(file, CexFiles.REPLAYED)
                    || (!CexFiles.hasSuffix(file, CexFiles.LITMUS) && CexFiles.holdsCounterexample(file))) {
                unrun.skip(file.toString(), "a counterexample or step file needs replay");
            } else {
                files.add(file);
            }
        }
        unrun.addLeftOut(List.of(path));
        return files;
    }

    public boolean isEmpty() {
        return litmus.isEmpty() && compiled.isEmpty();
    }

    /** {@code treeContext} is null for a kernel image. */
    public void run(KernelRun run, @Nullable TreeContext treeContext, double progressShare) {
        Debugger debugger = new Debugger(run, DebugRequest.NONE, treeContext == null ? null : treeContext.kernels());
        for (int i = 0; i < litmus.size() && !run.context().stop().shouldStop(); i++) {
            int testsLeft = litmus.size() - i;
            new LitmusRun(run, treeContext, debugger, litmus.get(i))
                    .runAndReport(exhaustive, progressShare / testsLeft);
        }
        if (treeContext != null && !compiled.isEmpty()) {
            String config =
                    Directories.readLatin1(treeContext.kernels().patched().config());
            AddressSpaceNote.forConfig(config).ifPresent(note -> run.summary().note(Topic.NOTE, note));
        }
        BitSet ranOnBase = treeContext == null ? new BitSet() : treeContext.ranOnBase();
        for (int i = 0; i < compiled.size() && !run.context().stop().shouldStop(); i++) {
            BitSet baseInstructions = compiled.get(i).runAndReport(run);
            ranOnBase.or(baseInstructions);
        }
    }

    /** With {@code --fail-fast}, the search is skipped if a test has failed. */
    public void runThenSearch(KernelRun run, @Nullable TreeContext treeContext, Runnable search) {
        run(run, treeContext, SHARE_BEFORE_SEARCH);
        if (run.target().failFast() && run.summary().tests().stream().anyMatch(run.context()::failsRun)) {
            run.summary().note(Topic.SKIPPED, "the search, because of --fail-fast");
        } else {
            search.run();
        }
    }
}
