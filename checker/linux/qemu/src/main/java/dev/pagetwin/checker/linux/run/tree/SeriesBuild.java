package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.CompileError;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.kbuild.MiddlePatch;
import dev.pagetwin.checker.linux.series.kbuild.Warning;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Builds the two kernels of a series. Its notes, as on new warnings, do not change the verdict. */
record SeriesBuild(LinuxTarget target, Series series, KernelBuilder builder, KernelSummary summary) {
    private static final double FIRST_BUILD_PROGRESS = 0.3;

    private static final double SECOND_BUILD_PROGRESS = 0.2;

    /**
     * @throws BadInput if the patched kernel does not build, except as below
     * @throws Unsupported if the compiler rejects both kernels, or a build is stopped or fails because of the host
     */
    BuiltSeries build(RunContext context) {
        OverallProgress.beginStage(context, FIRST_BUILD_PROGRESS);
        if (series.patches().isEmpty()) {
            return finish(/* base= */ null, builder.build(series, series.patched()));
        }
        // Compile the changed files first, so that an error in them shows before the long build of the base.
        builder.compileChanged(series);
        Build base;
        try {
            base = builder.build(series, series.base());
            OverallProgress.beginStage(context, SECOND_BUILD_PROGRESS);
        } catch (BadInput baseError) {
            reportBrokenBase(baseError);
            return finish(/* base= */ null, buildDespiteBrokenBase(baseError));
        }
        return finish(base, builder.build(series, series.patched()));
    }

    private void reportBrokenBase(BadInput baseError) {
        summary.note(Topic.BASE, "does not build, so failures cannot be blamed on the series");
        baseError.lines().forEach(line -> summary.note(Topic.BASE, line));
        summary.addCaveat("the base does not build");
        summary.note(Topic.BASE, "without a base, warnings and the patches before the last are not checked");
    }

    /** The series may repair the base's error. The files that failed are compiled first, so a repeat takes seconds. */
    private Build buildDespiteBrokenBase(BadInput baseError) {
        try {
            return builder.build(series, series.patched());
        } catch (CompileError e) {
            if (!(baseError instanceof CompileError baseCompileError)) {
                throw e;
            }
            // The compiler has rejected both kernels, so the series is not to blame.
            throw new Unsupported("INCONCLUSIVE: the tree does not build without the series either\n"
                    + baseCompileError.getMessage()
                    + (e.output().equals(baseCompileError.output()) ? "" : "\nwith the series, " + e.getMessage()));
        }
    }

    private BuiltSeries finish(@Nullable Build base, Build patched) {
        if (base != null) {
            builder.middlePatches(series, base, patched).forEach(this::reportMiddlePatch);
            List<Warning> warnings = builder.newWarnings(series, base, patched);
            warnings.forEach(warning -> summary.note(Topic.WARNING, warning.text()));
            if (!warnings.isEmpty()) {
                summary.addCaveat(Phrases.count(warnings.size(), "new compiler warning"));
            }
        }
        summary.detailNote(Topic.BUILD, "Image " + Digest.of(patched.imageBytes()));
        if (base != null) {
            summary.detailNote(Topic.BUILD, "Image " + Digest.of(base.imageBytes()) + " of the base");
        }
        summary.detailNote(Topic.TOOLS, "kernel: " + target.setup().toolchain().version());
        summary.note(Topic.CONFIG, describeConfig(patched));
        return new BuiltSeries(target, series, builder, base, patched);
    }

    private void reportMiddlePatch(MiddlePatch patch) {
        String number = "patch " + patch.number() + "/" + series.patches().size();
        String name = number + " " + series.patches().get(patch.number() - 1).subject();
        if (patch.status() == MiddlePatch.Status.COMPILES) {
            // Only the files that this patch may have broken are compiled, and there may be none.
            String tested = patch.files() == 0
                    ? "no file needed a test of its own"
                    : "no error in " + Phrases.count(patch.files(), "file") + " with -fsyntax-only";
            summary.detailNote(Topic.BUILD, name + ": " + tested + "; not linked");
        } else if (patch.status() == MiddlePatch.Status.BROKEN) {
            summary.addCaveat(number + " does not compile");
            summary.note(Topic.BROKEN, name + ": does not compile");
            reportCompilerOutput(Topic.BROKEN, patch.output());
        } else {
            summary.note(Topic.SKIPPED, name + ": not compiled");
            reportCompilerOutput(Topic.SKIPPED, patch.output());
        }
    }

    /** The terminal gets only the first error, or all output if no line has an error. */
    private void reportCompilerOutput(Topic topic, List<String> output) {
        String firstError = output.stream()
                .filter(line -> line.contains("error: "))
                .findFirst()
                .orElse(null);
        for (String line : output) {
            if (firstError == null || line.equals(firstError)) {
                summary.note(topic, line);
            } else {
                summary.detailNote(topic, line);
            }
        }
    }

    private String describeConfig(Build patched) {
        LinuxTarget.Request request = target.request();
        StringBuilder config = new StringBuilder(Objects.toString(request.config(), "default"));
        if (request.debug() != DebugOptions.NONE) {
            config.append(", ").append(request.debug().label());
        }
        if (target.setup().toolchain().llvm() != null) {
            config.append(", built with clang");
        }
        patched.notes().forEach(note -> config.append("; ").append(note));
        return config.toString();
    }
}
