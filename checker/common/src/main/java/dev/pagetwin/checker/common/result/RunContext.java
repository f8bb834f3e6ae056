package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The settings and services that every target gets.
 *
 * @param threads the number of threads, or null for the target's default
 * @param out the directory for counterexamples; it may not exist yet
 * @param html whether an HTML report will be written, so that work for it alone is worth doing
 * @param progress receives the activity, the work done and the total, which is 0 if unknown
 * @param stop set by Ctrl-C: return the results so far
 * @param baseline known failures, which need no shrinking and should not end the search
 * @param errors receives input and output errors that do not end the run; they are printed last, with exit code 2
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

    /** Whether a result fails the run: it is a new failure that the baseline does not accept. */
    public boolean failsRun(TestResult test) {
        return test.isNewFailure() && !baseline.accepts(test.signature());
    }

    /** Runs an action that writes a file, and returns whether it succeeded. A full disk must not lose the results. */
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
