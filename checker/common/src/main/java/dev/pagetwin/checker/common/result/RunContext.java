package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The settings and services for one run of a command, whichever kind of code it tests: a Java class, a C file or a
 * kernel.
 *
 * @param budget how long to search, as a time or a number of steps
 * @param threads the number of threads, or null for the default
 * @param out the directory for counterexamples; it may not exist yet
 * @param html whether an HTML report will be written. If not, the run can skip work that only that report needs
 * @param progress receives updates on how much of the work is done
 * @param stop is set when the user presses Ctrl-C. The run should then return the results that it has so far
 * @param baseline the known failures. A search should neither shrink such a failure nor stop because of it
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

    /** Whether a test has failed, and its failure is neither marked as known nor listed in the baseline. */
    public boolean failsRun(TestResult test) {
        return test.isNewFailure() && !baseline.accepts(test.signature());
    }

    /**
     * Runs an action that writes a file, and returns whether it succeeded. An error goes to {@link #errors} and is not
     * thrown, so that a full disk does not cost the user the results of the run.
     */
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
