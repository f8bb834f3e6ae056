package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The settings and services for one run of a command.
 *
 * @param threads the number of threads, or null for the default
 * @param out the directory for counterexamples; it may not exist yet
 * @param html whether an HTML report will be written; if not, the run can skip the work for it
 * @param stop is set at Ctrl-C; the run should then return its results so far
 * @param baseline the known failures, which a search should neither shrink nor stop at
 * @param errors receives the messages of errors that do not end the run, such as an unwritable or malformed file. They
 *     are printed last, and make the exit code 2 (125 with {@code --bisect})
 */
public record RunContext(
        Budget budget,
        long seed,
        @Nullable Integer threads,
        Path out,
        boolean html,
        Progress progress,
        Stop stop,
        Baseline baseline,
        Consumer<String> errors) {
    public RunContext withProgress(Progress other) {
        return new RunContext(budget, seed, threads, out, html, other, stop, baseline, errors);
    }

    public RunContext withStop(Stop other) {
        return new RunContext(budget, seed, threads, out, html, progress, other, baseline, errors);
    }

    public RunContext withThreads(int other) {
        return new RunContext(budget, seed, other, out, html, progress, stop, baseline, errors);
    }

    public RunContext withBudget(Budget other) {
        return new RunContext(other, seed, threads, out, html, progress, stop, baseline, errors);
    }

    public boolean failsRun(TestResult test) {
        return test.isNewFailure() && !baseline.accepts(test.signature());
    }

    /** Returns whether the write succeeded. An error goes to {@link #errors}, so that a full disk loses no results. */
    public boolean tryWrite(Runnable writer) {
        try {
            writer.run();
            return true;
        } catch (BadInput e) {
            e.lines().forEach(errors);
            return false;
        }
    }
}
