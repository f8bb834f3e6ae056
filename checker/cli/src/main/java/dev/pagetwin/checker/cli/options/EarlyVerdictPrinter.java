package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import java.io.PrintWriter;

/** Forwards progress, and prints a verdict that is known early: to stderr, since stdout may be JSON. */
final class EarlyVerdictPrinter implements Progress {
    private final ProgressReporter display;
    private final PrintWriter err;

    private boolean hasPrintedVerdict;

    EarlyVerdictPrinter(ProgressReporter display, PrintWriter err) {
        this.display = display;
        this.err = err;
    }

    @Override
    public void at(String activity, long done, long total) {
        display.at(activity, done, total);
    }

    @Override
    public void line(String text) {
        display.line(text);
    }

    @Override
    public void decided(String verdict) {
        hasPrintedVerdict = true;
        display.clear();
        err.println(Output.oneLine(verdict));
        err.flush();
    }

    /** If so, {@link Reports} does not report the run as interrupted. */
    boolean hasPrintedVerdict() {
        return hasPrintedVerdict;
    }
}
