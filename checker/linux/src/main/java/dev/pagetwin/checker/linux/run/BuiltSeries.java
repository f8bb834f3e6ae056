package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.linux.build.CompileError;
import dev.pagetwin.checker.linux.build.KernelBuilder;
import dev.pagetwin.checker.linux.build.MiddlePatch;
import dev.pagetwin.checker.linux.build.Warning;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.text.Phrases;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Both ends of a series, and what the compiler has to say about it. That changes no verdict.
 *
 * @param base null if there is no patch, or the base does not build
 */
record BuiltSeries(@Nullable Build base, Build patched) {
    /**
     * @throws BadInput if only the series does not build
     * @throws Unsupported if neither it nor the base does
     */
    static BuiltSeries of(KernelBuilder builder, Series series, RunContext context, KernelSummary summary) {
        OverallProgress.stage(context, 0.3);
        if (series.patches().isEmpty()) {
            return new BuiltSeries(null, builder.build(series, series.base()));
        }
        builder.compileChanged(series);
        Build base;
        try {
            base = builder.build(series, series.base());
        } catch (BadInput broken) {
            summary.line(Topic.BASE, "does not build, so failures cannot be blamed on the series");
            broken.lines().forEach(line -> summary.line(Topic.BASE, line));
            summary.caveat("the base does not build");
            summary.line(Topic.BASE, "without a base, warnings and the patches before the last are not checked");
            return new BuiltSeries(null, repaired(builder, series, broken));
        }
        OverallProgress.stage(context, 0.2);
        Build patched = builder.build(series, series.patched());
        List<MiddlePatch> middle = builder.middlePatches(series, base, patched);
        middle.forEach(patch -> report(patch, series, summary));
        List<Warning> warnings = builder.newWarnings(series, base, patched);
        warnings.forEach(warning -> summary.line(Topic.WARNING, warning.text()));
        if (!warnings.isEmpty()) {
            summary.caveat(Phrases.count(warnings.size(), "new compiler warning"));
        }
        return new BuiltSeries(base, patched);
    }

    /** The files that broke the base are compiled first, so this fails within seconds unless the series repairs them. */
    private static Build repaired(KernelBuilder builder, Series series, BadInput broken) {
        try {
            return builder.build(series, series.patched());
        } catch (CompileError e) {
            if (!(broken instanceof CompileError base)) {
                throw e;
            }
            throw new Unsupported("INCONCLUSIVE: the tree does not build without the series either\n"
                    + base.getMessage()
                    + (e.output().equals(base.output()) ? "" : "\nwith the series, " + e.getMessage()));
        }
    }

    private static void report(MiddlePatch patch, Series series, KernelSummary summary) {
        String number = "patch " + patch.number() + "/" + series.patches().size();
        String name = number + " " + series.patches().get(patch.number() - 1).subject();
        if (patch.status() == MiddlePatch.Status.COMPILES) {
            summary.detail(
                    Topic.BUILD,
                    name + ": no error in " + Phrases.count(patch.files(), "file") + " with -fsyntax-only; not linked");
            return;
        }
        boolean broken = patch.status() == MiddlePatch.Status.BROKEN;
        Topic topic = broken ? Topic.BROKEN : Topic.SKIPPED;
        if (broken) {
            summary.caveat(number + " does not compile");
        }
        summary.line(topic, name + (broken ? ": does not compile" : ": not compiled"));
        List<String> errors = patch.output().stream()
                .filter(line -> line.contains("error: "))
                .limit(1)
                .toList();
        for (String line : patch.output()) {
            if (errors.isEmpty() || errors.contains(line)) {
                summary.line(topic, line);
            } else {
                summary.detail(topic, line);
            }
        }
    }
}
