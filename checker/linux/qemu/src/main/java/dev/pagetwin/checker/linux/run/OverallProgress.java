package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;

/**
 * Combines the progress of all stages of a run into one percentage, which never goes backwards.
 *
 * <p>Which stages will run is not known in advance. So each stage calls {@link #beginStage} to take a share of what is
 * left. For example, a stage that takes 0.5 when the run is at 40 % moves the bar from 40 % to 70 % as it reports its
 * own progress.
 */
public final class OverallProgress implements Progress {
    /** The total against which the position is passed on to the display. */
    private static final long SCALE = 10_000;

    private final Progress display;

    /** How far the run is, from 0 to 1. */
    private double position;

    /** The position at which the present stage began. */
    private double stageStart;

    /** The part of the run that the present stage takes. */
    private double stageLength;

    OverallProgress(Progress display) {
        this.display = display;
    }

    /** Returns the context with an overall measure of progress, unless it has one already. */
    public static RunContext addedTo(RunContext context) {
        return context.progress() instanceof OverallProgress
                ? context
                : context.withProgress(new OverallProgress(context.progress()));
    }

    /**
     * Returns the progress for a further search. Its activities are prefixed with {@code name}, and its percentage
     * starts again at 0, since the first search has used up the bar.
     */
    public static Progress restartedFor(RunContext context, String name) {
        return new OverallProgress(new Named(displayOf(context), name));
    }

    /** Puts a name before each activity. */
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

    /** The progress of work whose length is not known. It shows no percentage. */
    public static Progress unmeasured(RunContext context, String name) {
        Progress display = displayOf(context);
        return (activity, done, total) -> display.at(name + ", " + activity, /* steps= */ 0, /* max= */ 0);
    }

    /** The display behind a context's progress, without any overall measure in between. */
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
        // During work of unknown length the percentage could be far off, since that work may be the last of the run.
        // Passing a total of 0 hides the percentage.
        boolean hasKnownLength = total > 1;
        display.at(activity, (long) (SCALE * position), hasKnownLength ? SCALE : 0);
    }
}
