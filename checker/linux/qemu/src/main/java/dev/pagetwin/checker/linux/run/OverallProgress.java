package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;

/**
 * One percentage for all stages, which never goes backwards. The stages are not known in advance, so each takes a share
 * of what is left.
 */
public final class OverallProgress implements Progress {
    /** The display takes whole numbers. */
    private static final long SCALE = 10_000;

    private final Progress display;

    /** How far the run is, from 0 to 1. */
    private double position;

    private double stageStart;

    private double stageLength;

    OverallProgress(Progress display) {
        this.display = display;
    }

    public static RunContext addedTo(RunContext context) {
        return context.progress() instanceof OverallProgress
                ? context
                : context.withProgress(new OverallProgress(context.progress()));
    }

    /** A new bar from 0 for a separate part of a run. Its activities are prefixed with {@code name}. */
    public static Progress restartedFor(RunContext context, String name) {
        return new OverallProgress(new Named(displayOf(context), name));
    }

    private record Named(Progress display, String name) implements Progress {
        @Override
        public void at(String activity, long done, long total) {
            display.at(name + ", " + activity, done, total);
        }

        @Override
        public void line(String text) {
            display.line(text);
        }
    }

    /** For work of unknown length. It shows no percentage. */
    public static Progress unmeasured(RunContext context, String name) {
        Progress display = displayOf(context);
        return (activity, _, _) -> display.at(name + ", " + activity, /* steps= */ 0, /* max= */ 0);
    }

    private static Progress displayOf(RunContext context) {
        return context.progress() instanceof OverallProgress overall ? overall.display : context.progress();
    }

    @Override
    public void line(String text) {
        display.line(text);
    }

    @Override
    public void decided(String verdict) {
        display.decided(verdict);
    }

    /** Begins a stage that takes about this share of the remaining time. */
    public static void beginStage(RunContext context, double share) {
        if (context.progress() instanceof OverallProgress overall) {
            overall.beginStage(share);
        }
    }

    synchronized void beginStage(double share) {
        stageStart = position;
        stageLength = share * (1 - position);
    }

    @Override
    public synchronized void at(String activity, long done, long total) {
        double advance = total == 0 ? 0 : stageLength * Math.min(done, total) / total;
        position = Math.max(position, stageStart + advance);
        // A total of 0 or 1 means an unknown length. The percentage could then be far off, so hide it.
        boolean hasKnownLength = total > 1;
        display.at(activity, (long) (SCALE * position), hasKnownLength ? SCALE : 0);
    }
}
