package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.kbuild.ProgramBuilder;
import dev.pagetwin.checker.linux.series.kbuild.UserProgram;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.series.patch.SeriesReader;
import java.util.List;
import java.util.function.BiFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kernels and guests of a {@link LinuxTarget}. Once the series has been built, the tree is not read for it again. */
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
        return run(tests, false, context, (run, compiled) -> run.run(compiled).brief());
    }

    /**
     * Applies and builds the series, so that bad input is reported before anything boots. With {@code selftests}, those of
     * the series join the tests.
     */
    RunResult run(
            UserTests named, boolean selftests, RunContext given, BiFunction<LinuxRun, UserTests, RunResult> command) {
        RunContext context = OverallProgress.in(given);
        KernelSummary summary = new KernelSummary();
        try {
            BuiltSeries built = kernels;
            Series series = built == null ? readSeries() : built.series();
            describe(series, summary);
            BiFunction<Overlay, UserProgram, byte[]> compile =
                    (version, program) -> programs(version, context).build(program);
            List<CompiledProgram> more = selftests
                    ? Selftests.of(target.request().tree(), series, named.programs(), compile, summary)
                    : List.of();
            UserTests tests = named.compile(programs(series.patched(), context), series.changes(), more);
            if (built == null) {
                built = build(series, context);
            }
            summary.addNotes(buildNotes);
            return command.apply(new LinuxRun(Session.first(built, context, summary), guests), tests);
        } catch (SetupException e) {
            throw context.stop().requested()
                    ? new Unsupported("INCONCLUSIVE: interrupted during setup")
                    : new BadInput(String.valueOf(e.getMessage()));
        } finally {
            guests.release();
        }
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
