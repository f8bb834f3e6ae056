package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.run.OpenKernel;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kernel of {@code run}. It is opened at its first use, and after each {@link #close}. */
final class KeptKernel implements AutoCloseable {
    private final Function<RunContext, OpenKernel> opener;
    private @Nullable OpenKernel kernel;
    /**
     * The progress of the present run. The kernel's tools outlive the run that opened it, and so its progress reporter.
     */
    private volatile Progress progress = Progress.NONE;

    KeptKernel(Function<RunContext, OpenKernel> opener) {
        this.opener = opener;
    }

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
