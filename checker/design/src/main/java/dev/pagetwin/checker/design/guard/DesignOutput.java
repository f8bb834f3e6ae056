package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import dev.pagetwin.checker.model.guard.HangDetector;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Suppresses what a design prints, since a search runs each hook millions of times. For a report,
 * {@link #rerunAndPrint} repeats the failing steps and lets their output through.
 *
 * <p>The class replaces {@code System.out} and {@code System.err}. A write counts as the design's if one of the
 * design's methods is on the stack, so output through a logger or {@code printStackTrace} is covered too.
 */
public final class DesignOutput {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /** A hook that prints in an endless loop must not flood the terminal. */
    private static final int MAX_BYTES = 1 << 20;

    /** Collects the design's output while this thread is in {@link #rerunAndPrint}; null otherwise. */
    private static final ThreadLocal<@Nullable ByteArrayOutputStream> RECORDING = new ThreadLocal<>();

    private static volatile boolean anyDesignPrints;

    private DesignOutput() {}

    /** Filters {@code System.out} and {@code System.err} from now on. The output of other code passes unchanged. */
    public static synchronized void intercept() {
        if (!(System.out instanceof Filtered)) {
            System.setOut(new Filtered(System.out));
        }
        if (!(System.err instanceof Filtered)) {
            System.setErr(new Filtered(System.err));
        }
    }

    /** Repeats steps that have run in this process, and writes what the design prints in them to standard error. */
    public static void rerunAndPrint(Runnable steps) {
        if (!anyDesignPrints) {
            return;
        }
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        RECORDING.set(printed);
        try {
            steps.run();
        } finally {
            RECORDING.remove();
        }
        printed.toString(Charset.defaultCharset()).lines().forEach(System.err::println);
        if (printed.size() >= MAX_BYTES) {
            System.err.println("pagetwin: the rest of the design's output is left out");
        }
    }

    private static boolean isDesignRunning() {
        return STACK.walk(frames -> frames.anyMatch(frame -> CodeOrigin.isInDesign(frame.getDeclaringClass())));
    }

    /** A {@code PrintStream} sends all text through its two {@code write} methods. */
    private static final class Filtered extends PrintStream {
        /** What a write takes from the hang detector's budget, counted in loop iterations. */
        private static final int COST = 20;

        Filtered(PrintStream original) {
            super(original);
        }

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
            if (!isDesignRunning()) {
                super.write(bytes, from, length);
                return;
            }
            anyDesignPrints = true;
            HangDetector.charge(COST);
            ByteArrayOutputStream printed = RECORDING.get();
            if (printed != null && printed.size() < MAX_BYTES) {
                printed.write(bytes, from, length);
            }
        }

        @Override
        public void close() {
            if (!isDesignRunning()) {
                super.close();
            }
        }
    }
}
