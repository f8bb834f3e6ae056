package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.CompiledProgram;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.OpenKernel;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.run.Selftests;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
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
 * The kernels and guests of a {@link LinuxTarget}. Once the series has been built, the tree is not read for it again.
 */
final class OpenSeries implements OpenKernel {
    private final LinuxTarget target;
    private final Guests guests = new Guests();
    /** The notes of the build, which each report repeats. */
    private KernelSummary buildNotes = new KernelSummary();
    /**
     * The built kernels, or null until a build has succeeded. Their builder stays open, so that they are not evicted
     * from the cache.
     */
    private @Nullable BuiltSeries kernels;

    OpenSeries(LinuxTarget target) {
        this.target = target;
    }

    /**
     * @throws BadInput if the series cannot be read or built, or {@code --no-functional-change} has no patch
     * @throws Unsupported if setup is interrupted
     */
    @Override
    public RunResult run(UserTests tests, RunContext context) {
        return run(tests, context, (run, compiled) -> run.run(compiled).brief());
    }

    /** Applies and builds the series, so that bad input is reported before anything boots. */
    RunResult run(UserTests named, RunContext given, BiFunction<LinuxRun, UserTests, RunResult> command) {
        RunContext context = OverallProgress.in(given);
        KernelSummary summary = new KernelSummary();
        try {
            BuiltSeries built = kernels;
            Series series = built == null ? readSeries() : built.series();
            describe(series, summary);
            UserTests tests = named.compile(programs(series.patched(), context), series.changes(), List.of());
            return command.apply(start(series, List.of(), context, summary), tests);
        } catch (SetupException e) {
            throw explained(e, context);
        } finally {
            guests.release();
        }
    }

    /** Begins with the model, before anything is fetched or built. The series' selftests join the tests. */
    RunResult check(UserTests named, RunContext given) {
        RunContext context = OverallProgress.in(given);
        LinuxTarget.Request request = target.request();
        KernelSummary summary = new KernelSummary();
        try {
            Series series = readSeries();
            describe(series, summary);
            List<TestResult> ofModel = new ModelStage(target.model(), summary).run(request.tree(), series, context);
            return checkKernels(series, named, ofModel, context, summary).written(given, request.verbose());
        } catch (SetupException e) {
            throw explained(e, context);
        } finally {
            guests.release();
        }
    }

    private KernelReport checkKernels(
            Series series, UserTests named, List<TestResult> ofModel, RunContext context, KernelSummary summary) {
        List<TestResult> failures = ofModel.stream().filter(context::fails).toList();
        if (!failures.isEmpty() && target.request().failFast()) {
            summary.line(Topic.KERNEL, "not built, because of --fail-fast");
            return summary.report(ofModel, context, "");
        }
        failures.forEach(failure -> context.progress().decided(earlyVerdict(failure)));
        UserTests tests;
        LinuxRun run;
        try {
            BiFunction<Overlay, UserProgram, byte[]> compile =
                    (version, program) -> programs(version, context).build(program);
            List<CompiledProgram> selftests =
                    Selftests.of(target.request().tree(), series, named.programs(), compile, summary);
            tests = named.compile(programs(series.patched(), context), series.changes(), selftests);
            run = start(series, ofModel, context, summary);
        } catch (SetupException | Unsupported e) {
            if (failures.isEmpty()) {
                throw e;
            }
            // Neither Ctrl-C nor a limit of this host takes back what the model has found.
            String.valueOf(e.getMessage()).lines().forEach(line -> summary.line(Topic.KERNEL, "not built: " + line));
            return summary.report(ofModel, context, "");
        }
        return run.check(tests);
    }

    private static String earlyVerdict(TestResult failure) {
        Path file = failure.counterexample();
        return "FAIL: " + failure.name() + ": " + failure.message() + (file == null ? "" : "; see " + file)
                + "; the kernel check goes on";
    }

    private LinuxRun start(Series series, List<TestResult> ofModel, RunContext context, KernelSummary summary) {
        BuiltSeries built = kernels;
        if (built == null) {
            built = build(series, context);
        }
        summary.addNotes(buildNotes);
        return new LinuxRun(Session.first(built, context, summary), guests, ofModel);
    }

    private static RuntimeException explained(SetupException e, RunContext context) {
        return context.stop().requested()
                ? new Unsupported("INCONCLUSIVE: interrupted during setup")
                : new BadInput(String.valueOf(e.getMessage()));
    }

    private Series readSeries() {
        target.setup().checkHost();
        LinuxTarget.Request request = target.request();
        Series series = SeriesReader.read(request.tree(), request.patch(), System.in);
        if (series.patches().isEmpty() && request.noFunctionalChange()) {
            throw new BadInput("--no-functional-change: needs --patch or uncommitted changes");
        }
        return series;
    }

    private static void describe(Series series, KernelSummary summary) {
        summary.namePatch(series.title());
        int patches = series.patches().size();
        String size = patches + (patches == 1 ? " patch" : " patches");
        summary.line(Topic.SERIES, patches == 0 ? "none: testing the tree itself" : series.description() + ", " + size);
        series.notes().forEach(note -> summary.line(Topic.SERIES, note));
    }

    private ProgramBuilder programs(Overlay version, RunContext context) {
        return new ProgramBuilder(target.setup(), target.request().tree(), version, context.progress());
    }

    private BuiltSeries build(Series series, RunContext context) {
        KernelBuilder builder = target.builder(context);
        buildNotes = new KernelSummary();
        try {
            BuiltSeries built = BuiltSeries.of(target, series, builder, context, buildNotes);
            kernels = built;
            return built;
        } catch (RuntimeException e) {
            builder.close();
            throw e;
        }
    }

    @Override
    public void close() {
        guests.close();
        if (kernels != null) {
            kernels.builder().close();
        }
    }
}
