package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import dev.pagetwin.checker.linux.report.ProgramReport;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Shows the progress of a user's program on one kernel, and perhaps the output of a long first run. */
final class RunningProgram {
    /** The output of a run that is shorter than this is shown only in the report. */
    private static final Duration DELAY_BEFORE_OUTPUT = Duration.ofSeconds(1);

    private final String name;
    private final RunContext context;
    private final boolean showsOutput;
    private final LongSupplier nanoTime;
    private final StringBuilder output = new StringBuilder();
    private int charactersShown;

    RunningProgram(String name, RunContext context, boolean showsOutput, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.name = name;
        this.context = context;
        this.showsOutput = showsOutput;
    }

    /** One character for each byte of the first run. Empty unless {@code showsOutput} is set. */
    String output() {
        return output.toString();
    }

    /** {@code runIndex} counts from 0. */
    ProgramMonitor.Watcher watcherOfRun(int runIndex) {
        long startNanos = nanoTime.getAsLong();
        return new ProgramMonitor.Watcher() {
            @Override
            public boolean shouldContinue(long instructions) {
                String activity = name + ", start time " + (runIndex + 1) + ", " + instructions / 1_000_000
                        + " million instructions";
                context.progress().at(activity, /* steps= */ 0, /* max= */ 0);
                return !context.stop().shouldStop();
            }

            @Override
            public void onOutput(String text) {
                if (runIndex == 0 && showsOutput) {
                    output.append(text);
                    if (nanoTime.getAsLong() - startNanos >= DELAY_BEFORE_OUTPUT.toNanos()) {
                        showWholeLines();
                    }
                }
            }
        };
    }

    private void showWholeLines() {
        int end = output.lastIndexOf("\n") + 1;
        ProgramReport.quoted(output.substring(charactersShown, end)).forEach(context.progress()::line);
        charactersShown = end;
    }
}
