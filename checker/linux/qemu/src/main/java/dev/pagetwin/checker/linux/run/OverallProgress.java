package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;

/**
 * One measure of progress for all stages of a run on a kernel, which never goes backwards. Which stages will run is not
 * known in advance, so each gets a share of what is left.
 */
public final class OverallProgress implements Progress {
    private static final long SCALE = 10_000;

    private final Progress shown;

    /** How far the run is, from 0 to 1. */
    private double position;

    /** The position at which the present stage began. */
    private double from;

    /** The part of the run that the present stage takes. */
    private double length;

    OverallProgress(Progress shown) {
        this.shown = shown;
    }

    /** The same context, with its progress measured this way. */
    public static RunContext in(RunContext context) {
        return context.progress() instanceof OverallProgress
                ? context
                : context.withProgress(new OverallProgress(context.progress()));
    }

    /**
     * The progress of a search that was not planned. It has a name and a measure of its own, since the run's is used
     * up.
     */
    public static Progress further(RunContext context, String name) {
        return new OverallProgress(new Named(shownIn(context), name));
    }

    private record Named(Progress shown, String name) implements Progress {
        @Override
        public void at(String activity, long done, long total) {
            shown.at(name + ", " + activity, done, total);
        }

        @Override
        public void line(String text) {
            shown.line(text);
        }
    }

    /** The progress of work whose length is not known. It shows no percentage. */
    public static Progress unmeasured(RunContext context, String name) {
        Progress shown = shownIn(context);
        return (activity, done, total) -> shown.at(name + ", " + activity, 0, 0);
    }

    private static Progress shownIn(RunContext context) {
        return context.progress() instanceof OverallProgress overall ? overall.shown : context.progress();
    }

    @Override
    public void line(String text) {
        shown.line(text);
    }

    @Override
    public void decided(String verdict) {
        shown.decided(verdict);
    }

    /** Begins a stage that takes about this share of the remaining time. */
    public static void stage(RunContext context, double share) {
        if (context.progress() instanceof OverallProgress overall) {
            overall.stage(share);
        }
    }

    synchronized void stage(double share) {
        from = position;
        length = share * (1 - position);
    }

    @Override
    public synchronized void at(String activity, long done, long total) {
        position = Math.max(position, from + (total == 0 ? 0 : length * Math.min(done, total) / total));
        // Work of unknown length may be the run's last, as after a failure, so any percentage could be far off.
        shown.at(activity, (long) (SCALE * position), total > 1 ? SCALE : 0);
    }
}
