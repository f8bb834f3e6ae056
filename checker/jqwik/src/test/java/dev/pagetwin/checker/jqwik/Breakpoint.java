package dev.pagetwin.checker.jqwik;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Stands in for a debugger: it keeps the stack of the first hit. */
public final class Breakpoint {
    private static final AtomicReference<List<String>> FIRST = new AtomicReference<>();

    private Breakpoint() {}

    public static void hit() {
        if (FIRST.get() == null) {
            FIRST.set(StackWalker.getInstance()
                    .walk(frames -> frames.map(frame -> frame.getClassName().replaceFirst(".*\\.", ""))
                            .toList()));
        }
    }

    /** Runs some code, and returns the simple names of the classes on the stack of its first hit. */
    public static List<String> firstStackIn(Runnable code) {
        FIRST.set(null);
        code.run();
        return FIRST.get();
    }
}
