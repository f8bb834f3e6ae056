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
 * Applies a series to a tree, and builds its kernels and the user's programs. Kernels and guests are kept until
 * {@link #close}, so that {@code run --watch} is quick. Later changes of the tree are ignored.
 */
final class SeriesUnderTest implements OpenKernel {
    /** A report that has a failure never prints its message for a PASS. */
    private static final String UNUSED_PASS_MESSAGE = "";

    private final LinuxTarget target;
    private final Guests guests = new Guests();
    /** The notes of the build, which each report repeats. */
    private KernelSummary buildNotes = new KernelSummary();

    /** Null until a build has succeeded. Their open {@link KernelBuilder} protects them in the build cache. */
    private @Nullable BuiltSeries kernels;

    SeriesUnderTest(LinuxTarget target) {
        this.target = target;
    }

    /**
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

    /** Reports build errors before anything boots. Serves every command but {@link #check}. */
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

    /** Tests on the Java model first, before anything is fetched or built. */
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
            // The series is not to blame for the missing build, but the failures on the model are reported anyway.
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

    private UserTests compileWithSelftests(
            UserTests userTests, Series series, RunContext context, KernelSummary summary) {
        BiFunction<Overlay, UserProgram, byte[]> compiler =
                (sources, program) -> programBuilder(sources, context).build(program);
        List<CompiledProgram> selftests =
                Selftests.of(target.request().tree(), series, userTests.programs(), compiler, summary);
        return userTests.compile(programBuilder(series.patched(), context), series.changes(), selftests);
    }

    /** The patches may come from standard input. */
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

    private ProgramBuilder programBuilder(Overlay sources, RunContext context) {
        return new ProgramBuilder(target.setup(), target.request().tree(), sources, context.progress());
    }

    private LinuxRun prepareRun(
            Series series, List<TestResult> modelFailures, RunContext context, KernelSummary summary) {
        BuiltSeries built = buildUnlessBuilt(series, context);
        summary.addNotesAndCaveats(buildNotes);
        return new LinuxRun(Session.first(built, context, summary), guests, modelFailures);
    }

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
