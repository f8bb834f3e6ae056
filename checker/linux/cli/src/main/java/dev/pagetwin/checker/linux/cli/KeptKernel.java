package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.run.OpenKernel;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps the kernel of {@code linux run} booted between the runs of {@code --watch}. It opens on use, also after
 * {@link #close}.
 */
final class KeptKernel implements AutoCloseable {
    private final Function<RunContext, OpenKernel> opener;
    private @Nullable OpenKernel kernel;

    /** The kernel keeps its first context, but each run has a new display, so that context forwards to this field. */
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
