package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.CompiledProgram;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.OpenKernel;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.run.Selftests;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.series.patch.SeriesReader;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Prepares a kernel source tree for testing. It reads and applies the patch series, compiles the user's test programs,
 * and builds the kernel with and without the series. Then it hands the kernels to a {@link LinuxRun}, which tests them.
 *
 * <p>The kernels and their QEMU guests are kept until {@link #close}, so that {@code run --watch} can run tests again
 * quickly. Once the series has been built, later changes of the tree are ignored.
 */
final class SeriesUnderTest implements OpenKernel {
    /** A report that has a failure never prints its message for a PASS. */
    private static final String UNUSED_PASS_MESSAGE = "";

    private final LinuxTarget target;
    private final Guests guests = new Guests();
    /** The notes of the build, which each report repeats. */
    private KernelSummary buildNotes = new KernelSummary();

    /**
     * The built kernels, or null until a build has succeeded. Their {@link KernelBuilder} stays open until
     * {@link #close}, which protects them from being deleted from the build cache.
     */
    private @Nullable BuiltSeries kernels;

    SeriesUnderTest(LinuxTarget target) {
        this.target = target;
    }

    /**
     * Runs the user's tests, and no others. If there is a series, they may also run on the base, for comparison.
     *
     * @throws BadInput if the series cannot be read or built, or {@code --no-functional-change} has no patch
     * @throws Unsupported if setup is interrupted, or the build fails through no fault of the series
     */
    @Override
    public RunResult run(UserTests tests, RunContext context) {
        return prepareAndRun(
                tests,
                context,
                (linuxRun, compiledTests) -> linuxRun.run(compiledTests).resultWithBriefNotes());
    }

    /**
     * Prepares the kernels and the tests, and passes them to a command. Build errors are reported before anything
     * boots. This serves every command but {@link #check}, which has more to do before the build.
     */
    RunResult prepareAndRun(
            UserTests userTests, RunContext plainContext, BiFunction<LinuxRun, UserTests, RunResult> command) {
        RunContext context = OverallProgress.addedTo(plainContext);
        KernelSummary summary = new KernelSummary();
        try {
            Series series = kernels == null ? readSeries() : kernels.series();
            describeSeries(series, summary);
            UserTests tests = userTests.compile(
                    programBuilder(series.patched(), context), series.changes(), /* selftests= */ List.of());
            return command.apply(prepareRun(series, /* modelFailures= */ List.of(), context, summary), tests);
        } catch (SetupException e) {
            throw asCommandError(e, context);
        } finally {
            guests.release();
        }
    }

    /**
     * Runs {@code linux check}. Some changed C files can run inside pagetwin's Java model of memory management. These
     * are tested first, before anything is fetched or built. The kernel selftests that the series changes are added to
     * the user's tests.
     */
    RunResult check(UserTests userTests, RunContext plainContext) {
        RunContext context = OverallProgress.addedTo(plainContext);
        LinuxTarget.Request request = target.request();
        KernelSummary summary = new KernelSummary();
        try {
            Series series = readSeries();
            describeSeries(series, summary);
            List<TestResult> modelFailures =
                    new ModelStage(target.model(), summary).run(request.tree(), series, context);
            return checkKernels(series, userTests, modelFailures, context, summary)
                    .writeFileAndSummarise(plainContext, request.verbose());
        } catch (SetupException e) {
            throw asCommandError(e, context);
        } finally {
            guests.release();
        }
    }

    /** Builds and checks the kernels, unless the model has found a failure and {@code --fail-fast} is given. */
    private KernelReport checkKernels(
            Series series,
            UserTests userTests,
            List<TestResult> modelFailures,
            RunContext context,
            KernelSummary summary) {
        // A failure is not fatal if the user's --baseline file accepts it.
        List<TestResult> fatalModelFailures =
                modelFailures.stream().filter(context::failsRun).toList();
        if (!fatalModelFailures.isEmpty() && target.request().failFast()) {
            summary.note(Topic.KERNEL, "not built, because of --fail-fast");
            return summary.report(modelFailures, context, UNUSED_PASS_MESSAGE);
        }
        fatalModelFailures.forEach(failure -> announceBeforeBuild(failure, context));
        UserTests tests;
        LinuxRun run;
        try {
            tests = compileWithSelftests(userTests, series, context, summary);
            run = prepareRun(series, modelFailures, context, summary);
        } catch (SetupException | Unsupported e) {
            if (fatalModelFailures.isEmpty()) {
                throw e;
            }
            // The series is not to blame for the missing build. The failures on the model are reported anyway.
            String.valueOf(e.getMessage()).lines().forEach(line -> summary.note(Topic.KERNEL, "not built: " + line));
            return summary.report(modelFailures, context, UNUSED_PASS_MESSAGE);
        }
        return run.check(tests);
    }

    /** Tells the user at once about a failure on the model, since the build takes long. */
    private static void announceBeforeBuild(TestResult failure, RunContext context) {
        Path file = failure.counterexample();
        String verdict = "FAIL: " + failure.name() + ": " + failure.message() + (file == null ? "" : "; see " + file)
                + "; the kernel check goes on";
        context.progress().decided(verdict);
    }

    /** Compiles the user's tests, and adds the kernel selftests that the series changes. */
    private UserTests compileWithSelftests(
            UserTests userTests, Series series, RunContext context, KernelSummary summary) {
        BiFunction<Overlay, UserProgram, byte[]> compiler =
                (sources, program) -> programBuilder(sources, context).build(program);
        List<CompiledProgram> selftests =
                Selftests.of(target.request().tree(), series, userTests.programs(), compiler, summary);
        return userTests.compile(programBuilder(series.patched(), context), series.changes(), selftests);
    }

    /** Checks that the host is suitable, and reads the patches. They may come from standard input. */
    private Series readSeries() {
        target.setup().checkHost();
        LinuxTarget.Request request = target.request();
        Series series = SeriesReader.read(request.tree(), request.patch(), System.in);
        if (series.patches().isEmpty() && request.noFunctionalChange()) {
            throw new BadInput("--no-functional-change: needs --patch or uncommitted changes");
        }
        return series;
    }

    private static void describeSeries(Series series, KernelSummary summary) {
        summary.setPatchTitle(series.title());
        int patches = series.patches().size();
        String size = patches + (patches == 1 ? " patch" : " patches");
        summary.note(Topic.SERIES, patches == 0 ? "none: testing the tree itself" : series.description() + ", " + size);
        series.notes().forEach(note -> summary.note(Topic.SERIES, note));
    }

    /**
     * The compiler of user programs and selftests.
     *
     * @param sources {@link Series#base} or {@link Series#patched}
     */
    private ProgramBuilder programBuilder(Overlay sources, RunContext context) {
        return new ProgramBuilder(target.setup(), target.request().tree(), sources, context.progress());
    }

    private LinuxRun prepareRun(
            Series series, List<TestResult> modelFailures, RunContext context, KernelSummary summary) {
        BuiltSeries built = buildUnlessBuilt(series, context);
        summary.addNotesAndCaveats(buildNotes);
        return new LinuxRun(Session.first(built, context, summary), guests, modelFailures);
    }

    /** Returns the {@link #kernels}. They are built first, unless an earlier command has built them. */
    private BuiltSeries buildUnlessBuilt(Series series, RunContext context) {
        if (kernels != null) {
            return kernels;
        }
        KernelBuilder builder = target.builder(context);
        buildNotes = new KernelSummary();
        try {
            kernels = new SeriesBuild(target, series, builder, buildNotes).build(context);
            return kernels;
        } catch (RuntimeException e) {
            // After a successful build, the builder stays open until close().
            builder.close();
            throw e;
        }
    }

    /** Turns a failure to fetch or set up the tools into the exception that ends the command. */
    private static RuntimeException asCommandError(SetupException e, RunContext context) {
        return context.stop().shouldStop()
                ? new Unsupported("INCONCLUSIVE: interrupted during setup")
                : new BadInput(String.valueOf(e.getMessage()));
    }

    @Override
    public void close() {
        guests.close();
        if (kernels != null) {
            kernels.builder().close();
        }
    }
}
