package dev.pagetwin.checker.cli.options;

import java.io.Console;

/** Terminal detection. */
public final class Terminal {
    private static final boolean PRESENT = isPresent();

    private Terminal() {}

    /** Whether the program talks to a terminal. */
    public static boolean present() {
        return PRESENT;
    }

    /** Whether to use colours; honours NO_COLOR. */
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
