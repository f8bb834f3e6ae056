package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.Progress;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Shows progress on stderr: as a bar on a terminal, as occasional lines in a log, or not at all. */
public abstract class ProgressReporter implements Progress, AutoCloseable {
    public enum Style {
        AUTO,
        PLAIN,
        BAR,
        NONE
    }

    /** Erases the bar until the next update, so that a line can be printed. */
    public void clear() {}

    /** A total of 0 is unknown. */
    @Override
    public abstract void at(String activity, long done, long total);

    @Override
    public void close() {}

    private static long percent(long done, long total) {
        return total == 0 ? 0 : Math.min(100, 100 * done / total);
    }

    public static ProgressReporter of(Style style, String label, PrintWriter err) {
        return switch (style) {
            case AUTO -> of(Terminal.present() ? Style.BAR : Style.PLAIN, label, err);
            case PLAIN -> new Plain(label, err);
            case BAR -> new Bar(label, err);
            case NONE -> new None();
        };
    }

    private static final class None extends ProgressReporter {
        @Override
        public void at(String activity, long done, long total) {}
    }

    private static final class Plain extends ProgressReporter {
        private static final long FIRST_LINE_DELAY_MS = 1_000;
        private static final long LINE_INTERVAL_MS = 4_000;

        private final String label;
        private final PrintWriter err;
        private volatile @Nullable Update latest;
        private @Nullable Thread printerThread;

        private record Update(String activity, long done, long total) {}

        Plain(String label, PrintWriter err) {
            this.label = label;
            this.err = err;
        }

        @Override
        public void at(String activity, long done, long total) {
            latest = new Update(activity, done, total);
            if (printerThread == null) {
                Thread thread = new Thread(this::printPeriodically, "progress");
                thread.setDaemon(true);
                thread.start();
                printerThread = thread;
            }
        }

        @Override
        public void line(String text) {
            err.println(text);
            err.flush();
        }

        private void printPeriodically() {
            long startNanos = System.nanoTime();
            try {
                for (long delayMs = FIRST_LINE_DELAY_MS; ; delayMs = LINE_INTERVAL_MS) {
                    Thread.sleep(delayMs);
                    Update update = latest;
                    if (update != null) {
                        boolean isTotalUnknown = update.total() == 0;
                        String amount = isTotalUnknown
                                ? TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " s, "
                                : percent(update.done(), update.total()) + "%, ";
                        err.println(label + ": " + amount + update.activity());
                        err.flush();
                    }
                }
            } catch (InterruptedException _) {
                // close() has stopped this thread.
                return;
            }
        }

        @Override
        public void close() {
            if (printerThread != null) {
                printerThread.interrupt();
            }
        }
    }

    private static final class Bar extends ProgressReporter {
        /** As the maximum of a bar, says that the total is unknown. */
        private static final int INDEFINITE = -1;

        private final String label;
        private final PrintWriter err;
        private @Nullable ProgressBar bar;

        Bar(String label, PrintWriter err) {
            this.label = label;
            this.err = err;
        }

        @Override
        public void line(String text) {
            clear();
            err.println(text);
            err.flush();
        }

        @Override
        public void at(String activity, long done, long total) {
            ProgressBar shown = bar;
            if (shown == null) {
                shown = startBar();
                bar = shown;
            }
            boolean isTotalUnknown = total == 0;
            if (isTotalUnknown) {
                shown.maxHint(INDEFINITE);
            } else {
                shown.maxHint(100);
                shown.stepTo(percent(done, total));
            }
            shown.setExtraMessage(" " + activity);
        }

        @Override
        public void clear() {
            close();
            bar = null;
        }

        private ProgressBar startBar() {
            return new ProgressBarBuilder()
                    .setTaskName(label)
                    .setInitialMax(100)
                    .setUnit("", 1)
                    .setStyle(ProgressBarStyle.ASCII)
                    .setUpdateIntervalMillis(250)
                    .setConsumer(new ConsoleProgressBarConsumer(System.err))
                    .clearDisplayOnFinish()
                    .hideEta()
                    .build();
        }

        @Override
        public void close() {
            if (bar != null) {
                bar.close();
            }
        }
    }
}
