package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.Budget;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.TestResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The failures of an unpatched kernel, cached beside its build. Only the owner can read them. */
final class BaseFailures {

    private static final String SEPARATOR = "\f\n";

    /** Raised when the same programs no longer give the same failures. */
    private static final int FORMAT = 2;

    private BaseFailures() {}

    /** Returns null if the base could not be searched. */
    static @Nullable List<KernelCex> of(Build build, KernelTarget base, RunContext context) {
        Path directory = build.directory().resolve("failures");
        Path file = directory.resolve(Integer.toHexString(
                Objects.hash(FORMAT, base.vm().command(), base.vm().settings().toString(), base.regressions())));
        try {
            return Stream.of(Files.readString(file).split(SEPARATOR))
                    .filter(text -> !text.isEmpty())
                    .map(text -> KernelCex.parse(file.toString(), text))
                    .toList();
        } catch (IOException | BadInput absentOrOutdated) {
            KernelFailures.createPrivate(directory);
        }
        OverallProgress.stage(context, 0.9);
        RunContext own = new RunContext(
                Budget.DEFAULT,
                context.seed(),
                context.threads(),
                directory,
                (what, done, all) -> context.progress().at("base, once: " + what, done, all),
                context.stop(),
                Baseline.NONE,
                context.errors());
        List<KernelCex> found = new ArrayList<>();
        List<TestResult> problems = KernelRun.run(
                        base, own, new KernelSummary(false), run -> found.addAll(run.survey()))
                .result()
                .tests();
        if (!problems.isEmpty() || context.stop().requested()) {
            return null;
        }
        context.tryWrite(
                () -> Output.write(file, found.stream().map(KernelCex::print).collect(Collectors.joining(SEPARATOR))));
        return found;
    }
}
