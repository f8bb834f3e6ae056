package dev.pagetwin.checker.run;

import com.google.gson.JsonObject;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.html.PatchPage;
import dev.pagetwin.checker.kernel.build.Build;
import dev.pagetwin.checker.kernel.build.KernelBuilder;
import dev.pagetwin.checker.kernel.coverage.CoverageReport;
import dev.pagetwin.checker.kernel.coverage.HunkCoverage;
import dev.pagetwin.checker.kernel.coverage.PatchCoverage;
import dev.pagetwin.checker.kernel.fuzz.Capabilities;
import dev.pagetwin.checker.kernel.fuzz.Finding;
import dev.pagetwin.checker.kernel.fuzz.Runner;
import dev.pagetwin.checker.kernel.patch.Series;
import dev.pagetwin.checker.kernel.patch.SeriesReader;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.Setting;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link LinuxTarget}. */
final class LinuxRun {
    /** With an empty line and a wrapped verdict, the output has 25 lines. */
    private static final int SUMMARY_LINES = 22;

    private final LinuxTarget target;
    private final LinuxTarget.Request request;
    private final RunContext context;
    private final KernelSummary heading = new KernelSummary(false);
    private final Series series;
    private final LinuxKernels kernels;
    private final @Nullable Build baseBuild;
    private final Build patched;

    /** A base kernel that boots. */
    private record Base(Build build, VmConfig vm, Capabilities kernel) {}

    /** Applies and builds the series, so that bad input is reported before anything boots. */
    LinuxRun(LinuxTarget target, RunContext context) {
        this.target = target;
        this.request = target.request();
        this.context = context;
        series = SeriesReader.read(request.tree(), request.patch(), System.in);
        kernels = new LinuxKernels(target, series, context);
        int patches = series.patches().size();
        heading.line(
                "series",
                patches == 0
                        ? "none: testing the tree itself"
                        : series.description() + ", " + patches + (patches == 1 ? " patch" : " patches"));
        series.notes().forEach(note -> heading.line("series", note));
        if (patches > 0) {
            kernels.compileChanged();
        }
        Build base = null;
        BadInput broken = null;
        try {
            base = patches == 0 ? null : kernels.build(series.base());
        } catch (BadInput e) {
            broken = e;
            heading.line("base", "does not build, so failures cannot be blamed on the series");
        }
        baseBuild = base;
        try {
            patched = kernels.build(series.patched());
        } catch (BadInput e) {
            if (broken != null && KernelBuilder.isCompileError(broken)) {
                throw new Unsupported(
                        "INCONCLUSIVE: the tree does not build without the series either\n" + broken.getMessage());
            }
            throw e;
        }
        int compiled = patched.compiled() + (base == null ? 0 : base.compiled());
        heading.line(
                "build",
                compiled == 0 ? "nothing compiled" : compiled + (compiled == 1 ? " file" : " files") + " compiled");
        Path config = request.config();
        heading.line(
                "config",
                (config == null ? "default" : config.toString())
                        + (request.debug() ? ", debug" : "")
                        + patched.notes().stream().map(note -> "; " + note).collect(Collectors.joining()));
    }

    RunResult check() {
        if (series.patches().isEmpty()) {
            budget();
            return alone(run -> run.check(ran -> false));
        }
        PatchCoverage coverage = coverage();
        CoverageReport unrun = coverage.measure(new BitSet());
        if (!coverage.changesCode()) {
            return unsearched(unrun, "no code changed; the series builds, and no search was needed");
        }
        if (!unrun.untested().isEmpty() && !neverRan(unrun) && coverage.marks().isEmpty() && !request.allowUntested()) {
            return unsearched(unrun, "the changed code is not built, so nothing ran; see --config");
        }
        budget();
        Base base = bootBase();
        return compare(base, coverage, run -> {
            run.check(ran -> neverRan(coverage.measure(ran)));
            if (base != null) {
                run.findFixed(() -> failuresOf(base));
            }
        });
    }

    RunResult replay(List<KernelInput> inputs) {
        return series.patches().isEmpty()
                ? alone(run -> run.replay(inputs))
                : compare(bootBase(), coverage(), run -> run.replay(inputs));
    }

    RunResult shrink(KernelInput.Calls input, Path file) {
        return headed(KernelRun.run(kernel(kernels.vm(patched), bootBase()), context, run -> run.shrink(input, file))
                .result());
    }

    private void budget() {
        Duration time = context.budget().time();
        Long steps = context.budget().steps();
        heading.line(
                "budget",
                time != null
                        ? time.toSeconds() + " s"
                        : String.format(Locale.ROOT, "%,d calls", steps == null ? KernelRun.DEFAULT_CALLS : steps));
    }

    private PatchCoverage coverage() {
        context.progress().at("reading line numbers", 0, 0);
        return PatchCoverage.of(request.tree(), series, patched, target.setup().toolchain());
    }

    private static boolean neverRan(CoverageReport report) {
        return report.hunks().stream().anyMatch(hunk -> hunk.status() == HunkCoverage.Status.NEVER_RAN);
    }

    private @Nullable Base bootBase() {
        Build build = baseBuild;
        if (build == null) {
            return null;
        }
        VmConfig vm = kernels.vm(build);
        context.progress().at("booting the base", 0, 0);
        try (Runner runner = new Runner(vm)) {
            Map<Setting, String> refused = runner.refusedSettings();
            refused.forEach((setting, error) -> heading.line("base", "runs without --set " + setting + ": " + error));
            List<Setting> taken = vm.settings().stream()
                    .filter(setting -> !refused.containsKey(setting))
                    .toList();
            return new Base(build, vm.withSettings(taken), Capabilities.probe(runner));
        } catch (GuestException | Runner.Crash e) {
            heading.line("base", "does not boot: " + e.getMessage());
            return null;
        }
    }

    private List<KernelCex> failuresOf(Base base) {
        List<KernelCex> failures = BaseFailures.of(base.build(), kernel(base.vm(), null), context);
        if (failures == null) {
            heading.line("fixed", "unknown: the search of the base did not finish");
            return List.of();
        }
        List<KernelCex> repeatable = failures.stream()
                .filter(cex -> PatchVerdict.canShowFix(cex.finding()))
                .toList();
        if (repeatable.size() < failures.size()) {
            heading.line("base", "races not checked for a fix: " + (failures.size() - repeatable.size()));
        }
        return repeatable;
    }

    private KernelTarget kernel(VmConfig vm, @Nullable Base base) {
        List<Path> known = series.patches().isEmpty()
                ? KernelTarget.knownIn(LinuxKernels.release(patched))
                : Directories.files(Counterexamples.directory().resolve("known"));
        // The search of the base is cached, so it must be complete.
        boolean failFast = request.failFast() && vm.image().equals(patched.image());
        return new KernelTarget(
                vm,
                base == null ? null : base.vm(),
                request.words(),
                known,
                target.search(),
                target.regressions(),
                request.verbose(),
                failFast);
    }

    private RunResult alone(Consumer<KernelRun> command) {
        writeLcov(new CoverageReport(List.of()));
        return headed(KernelRun.run(kernel(kernels.vm(patched), null), context, command)
                .result());
    }

    private RunResult compare(@Nullable Base base, PatchCoverage coverage, Consumer<KernelRun> command) {
        KernelTarget kernel = kernel(kernels.vm(patched).withMarks(coverage.marks()), base);
        KernelRun.Done done = KernelRun.run(kernel, context, command);
        CoverageReport report = coverage.measure(done.coverage());
        Capabilities features = done.kernel();
        List<TestResult> found =
                new ArrayList<>(context.baseline().apply(done.result()).tests());
        if (base != null && features != null) {
            found.addAll(
                    0,
                    PatchVerdict.lostFeatures(base.kernel(), features).stream()
                            .map(lost -> blameAtBoot(lost, base))
                            .toList());
        } else if (base != null) {
            found.replaceAll(test -> test.isNewFailure() ? blameAtBoot(test, base) : test);
        }
        List<TestResult> tests = new ArrayList<>();
        Set<String> explained = new HashSet<>();
        for (TestResult test : found) {
            Finding finding = done.regressions().get(test.name());
            if (base == null) {
                tests.add(PatchVerdict.withoutBase(test));
            } else if (finding != null
                    && features != null
                    && (explained.add(finding.failure().title()) || test.counterexample() != null)) {
                tests.add(
                        new PatchReport(series, kernels, coverage, new KernelFailures(kernel, features, context, true))
                                .explain(test, finding));
            } else {
                tests.add(test.isNewFailure() ? PatchReport.atHunk(test, "Divergence", report, any -> true) : test);
            }
        }
        if (tests.stream().allMatch(test -> test.verdict() == Verdict.SKIP)) {
            tests.add(TestResult.of("run", Verdict.INCONCLUSIVE, "no test ran"));
        }
        return covered(headed(new RunResult(tests, done.result().summary())), report, "");
    }

    private TestResult blameAtBoot(TestResult failure, Base base) {
        PatchVerdict.Culprit patch = PatchVerdict.firstFailing(series.patches(), one -> {
            try (Runner runner = new Runner(kernels.vm(kernels.build(one.after())))) {
                return PatchVerdict.atBoot(failure, base.kernel(), Capabilities.probe(runner));
            } catch (Runner.Crash crash) {
                return PatchVerdict.atBoot(failure, base.kernel(), null);
            } catch (BadInput | Unsupported | GuestException e) {
                return Verdict.SKIP;
            }
        });
        return failure.withDetail((failure.detail().stripTrailing() + "\n"
                        + String.join("\n", PatchReport.wrap("First failing patch: " + patch.text())))
                .strip());
    }

    private RunResult unsearched(CoverageReport report, String conclusion) {
        heading.line("kernel", "Linux " + LinuxKernels.release(patched) + ", not booted");
        return covered(heading.result(), report, conclusion);
    }

    private RunResult headed(RunResult result) {
        return new RunResult(
                result.tests(),
                Stream.concat(heading.result().summary().stream(), result.summary().stream())
                        .toList());
    }

    private RunResult covered(RunResult result, CoverageReport report, String conclusion) {
        writeLcov(report);
        List<TestResult> tests = new ArrayList<>(result.tests());
        tests.add(PatchVerdict.coverage(
                report.untested().stream()
                        .map(hunk -> hunk.location() + " " + hunk.text())
                        .toList(),
                request.allowUntested()));
        List<String> lines = new ArrayList<>(result.summary());
        lines.add("coverage  " + report.summary()
                + (request.allowUntested() && !report.untested().isEmpty() ? "; the rest is accepted" : ""));
        lines.addAll(
                report.terminal(request.verbose() ? Integer.MAX_VALUE : Math.max(0, SUMMARY_LINES - lines.size())));
        JsonObject json = new JsonObject();
        json.add("summary", Json.strings(lines));
        json.add("coverage", report.json());
        List<String> failures = tests.stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.name() + "\n" + test.text() + "\n" + test.detail())
                .toList();
        return new RunResult(
                tests, lines, conclusion, json, verdict -> PatchPage.html(verdict, result.summary(), failures, report));
    }

    private void writeLcov(CoverageReport report) {
        Path file = request.lcov();
        if (file != null) {
            context.tryWrite(() -> Output.write(file, report.lcov()));
        }
    }
}
