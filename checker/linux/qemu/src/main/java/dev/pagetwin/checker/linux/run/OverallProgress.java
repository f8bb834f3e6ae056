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
    /** The display takes whole numbers, so a position of 0.25 is passed to it as 2,500 of 10,000. */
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

    /** Returns the context with its progress wrapped in an {@code OverallProgress}, unless it is wrapped already. */
    public static RunContext addedTo(RunContext context) {
        return context.progress() instanceof OverallProgress
                ? context
                : context.withProgress(new OverallProgress(context.progress()));
    }

    /**
     * Returns a new progress bar that starts again at 0, for a separate part of a run, such as a further search. Its
     * activities are prefixed with {@code name}.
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
        return (activity, _, _) -> display.at(name + ", " + activity, /* steps= */ 0, /* max= */ 0);
    }

    /** Returns the context's progress, unwrapped if it is an {@code OverallProgress}. */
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
        // A total of 0 or 1 means that the length of this work is unknown. The percentage could then be far off, so
        // hide it by passing a total of 0 to the display.
        boolean hasKnownLength = total > 1;
        display.at(activity, (long) (SCALE * position), hasKnownLength ? SCALE : 0);
    }
}
