package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Suppresses what a user's design (the implementation under test) prints, since a search calls its methods millions of
 * times. To report a failure, {@link #rerunAndPrint} repeats the failing steps and lets their output through.
 *
 * <p>The class replaces {@code System.out} and {@code System.err}. A write counts as the design's if one of the
 * design's methods is on the stack, so output through a logger or {@code printStackTrace} is covered too.
 */
public final class DesignOutput {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /** The limit on the collected output, so that printing in an endless loop does not flood the terminal. */
    private static final int MAX_BYTES = 1 << 20;

    /** Collects the design's output while this thread is in {@link #rerunAndPrint}; null otherwise. */
    private static final ThreadLocal<@Nullable ByteArrayOutputStream> RECORDING = new ThreadLocal<>();

    /** Whether any design has tried to print so far. If not, {@link #rerunAndPrint} need not repeat the steps. */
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
        return STACK.walk(frames -> frames.anyMatch(frame -> ClassOrigin.isInDesign(frame.getDeclaringClass())));
    }

    /**
     * Drops or collects the design's output, and passes all other output on. Overriding the two {@code write} methods
     * is enough, since a {@code PrintStream} sends all text through them.
     */
    private static final class Filtered extends PrintStream {
        /** The hang detector allows each step a limited number of loop iterations. A write counts as this many. */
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
