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
 * The user's own tests, as given to {@code linux run} or {@code linux check --run}. There are two kinds: litmus tests
 * (short lists of system calls, run by {@link LitmusRun}) and programs, in C or as arm64 binaries. The tests are
 * {@link #read} before the kernel is built, so that mistakes in them show early. Then the programs are compiled, and
 * all tests run on a booted kernel.
 *
 * @param exhaustive whether a racing call that a litmus test marks with {@code delay=*} is preempted at every
 *     instruction, and not only at a sample of them
 * @param programs the programs as the user has named them
 * @param compiled the compiled programs; empty until {@code compile} has been called
 * @param unrun the files that were refused or skipped
 */
public record UserTests(
        List<Litmus> litmus,
        boolean exhaustive,
        List<UserProgram> programs,
        List<CompiledProgram> compiled,
        UnrunFiles unrun) {
    public static final UserTests NONE =
            new UserTests(List.of(), /* exhaustive= */ false, List.of(), List.of(), new UnrunFiles());

    /** The message of {@code linux run} if all tests pass. */
    public static final String PASSED = "no new failure";

    /** The share of the remaining progress bar that the tests take if a search for further failures follows them. */
    private static final double SHARE_BEFORE_SEARCH = 0.2;

    /**
     * Extra information for the tests, which exists only if the kernel was built from a source tree ({@code --tree}).
     *
     * @param coverage maps the lines that the patch series changes to instructions; null without a series
     * @param ranOnBase the run's own {@link KernelRun#ranOnBase}. The tests add to it the instructions that their
     *     programs run on the base, the kernel without the series
     */
    public record TreeContext(BuiltTree kernels, @Nullable PatchCoverage coverage, BitSet ranOnBase) {}

    /**
     * Reads the tests that the arguments name. Each argument is a program, a litmus file, a directory of litmus files,
     * or {@code -} for standard input.
     *
     * @param kernelTree the directory of {@code --tree}, or null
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
     * A copy with {@code exhaustive} replaced. {@link #read} rejects {@code --exhaustive} if no test has a use for it.
     * {@code --watch} avoids that check with this method, since it reads only the files that the user has just saved.
     */
    public UserTests withExhaustive(boolean everyInstruction) {
        return new UserTests(litmus, everyInstruction, programs, compiled, unrun);
    }

    /**
     * Returns a copy with the programs compiled, for testing a ready-made kernel image.
     *
     * @throws BadInput with the compiler's error
     */
    public UserTests compile(ProgramBuilder builder) {
        return compile(builder, /* changes= */ List.of(), /* selftests= */ List.of());
    }

    /** Returns a copy with the programs compiled, and with the kernel selftests that a patch series changes added. */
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
        return files;
    }

    public boolean isEmpty() {
        return litmus.isEmpty() && compiled.isEmpty();
    }

    /**
     * Runs the litmus tests, and then the programs.
     *
     * @param treeContext null for a ready-made kernel image
     * @param progressShare the share of the remaining progress bar that the tests take
     */
    public void run(KernelRun run, @Nullable TreeContext treeContext, double progressShare) {
        Debugger debugger = new Debugger(run, DebugRequest.NONE, treeContext == null ? null : treeContext.kernels());
        for (int i = 0; i < litmus.size() && !run.context().stop().shouldStop(); i++) {
            int testsLeft = litmus.size() - i;
            new LitmusRun(run, treeContext, debugger, litmus.get(i))
                    .runAndReport(exhaustive, progressShare / testsLeft);
        }
        if (treeContext != null && !compiled.isEmpty()) {
            // Tell the user if the kernel's config limits the address space that the programs can use.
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
