package dev.pagetwin.checker.cli.options;

import java.io.Console;

public final class Terminal {
    private static final boolean PRESENT = isPresent();

    private Terminal() {}

    public static boolean present() {
        return PRESENT;
    }

    public static boolean usesColours() {
        String noColor = System.getenv("NO_COLOR");
        return PRESENT && (noColor == null || noColor.isEmpty()) && !"dumb".equals(System.getenv("TERM"));
    }

    /** A console may exist without a terminal. */
    private static boolean isPresent() {
        Console console = System.console();
        return console != null && console.isTerminal();
    }
}
