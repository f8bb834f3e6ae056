package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Suppresses what a design prints, since a search calls it millions of times. A write is the design's if one of its
 * methods is on the stack, which covers loggers and {@code printStackTrace} too.
 */
public final class DesignOutput {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /** The limit on the collected output, so that printing in an endless loop does not flood the terminal. */
    private static final int MAX_BYTES = 1 << 20;

    private static final ThreadLocal<@Nullable ByteArrayOutputStream> RECORDING = new ThreadLocal<>();

    /** If not, {@link #rerunAndPrint} need not repeat the steps. */
    private static volatile boolean anyDesignPrints;

    private DesignOutput() {}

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

    /** Overriding the two {@code write} methods is enough, since a {@code PrintStream} sends all text through them. */
    private static final class Filtered extends PrintStream {
        /** A write counts as this many loop iterations for the hang detector. */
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
