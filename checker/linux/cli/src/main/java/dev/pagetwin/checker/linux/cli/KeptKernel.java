package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.run.OpenKernel;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps the kernel of {@code linux run} built and booted between the runs of {@code --watch}. It is opened at the first
 * run, and again at the first run after each {@link #close}.
 */
final class KeptKernel implements AutoCloseable {
    private final Function<RunContext, OpenKernel> opener;
    private @Nullable OpenKernel kernel;

    /**
     * The progress display of the current run. The kernel keeps the context with which it was opened, but each run has
     * a new display. So the kernel gets a context that forwards to this field.
     */
    private volatile Progress progress = Progress.NONE;

    KeptKernel(Function<RunContext, OpenKernel> opener) {
        this.opener = opener;
    }

    /** Returns the kernel, opened if need be, with its progress going to this run's display. */
    OpenKernel forRun(RunContext context) {
        progress = context.progress();
        if (kernel == null) {
            kernel = opener.apply(context.withProgress((activity, done, total) -> progress.at(activity, done, total)));
        }
        return kernel;
    }

    @Override
    public void close() {
        if (kernel != null) {
            kernel.close();
            kernel = null;
        }
    }
}
